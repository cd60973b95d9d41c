#pragma once
#include "net/nftables/rule.hpp"

/// Changes of nftables, as values. `commit` sends them to the kernel, and `to_text` prints them.
namespace troupe::net::nftables {

enum class table_family : std::uint8_t { inet = 1, ip = 2, ip6 = 10 };
[[nodiscard]] constexpr table_family table_family_of(ip_family family) {
  return static_cast<table_family>(nfproto_of(family));
}

struct table_id {
  table_family family = table_family::inet;
  std::string name;
  auto operator<=>(const table_id&) const = default;
};

enum class hook : std::uint8_t { prerouting, input, forward, output, postrouting };
inline constexpr int priority_raw = -300, priority_dnat = -100, priority_filter = 0, priority_snat = 100;

struct attachment {
  hook at = hook::input;
  int priority = priority_filter;
  bool is_nat = false;
  bool operator==(const attachment&) const = default;
};

struct value {
  data_type type = data_type::integer;
  uint128 number = 0;

  [[nodiscard]] static value of(const ip_address& address);
  [[nodiscard]] static value port(std::uint16_t number) { return {data_type::inet_service, number}; }
  [[nodiscard]] ip_address address() const;
  auto operator<=>(const value&) const = default;
};
using values = std::vector<value>;

struct element {
  values key;
  values data{};
  std::optional<verdict> result{}; ///< In a verdict map
  values last{};                   ///< The end of the key's range. All elements of an interval set need it.
  std::chrono::milliseconds timeout{}, expires{};

  /// Returns an element of an interval set of addresses.
  [[nodiscard]] static element range(ip_family family, interval addresses);
  bool operator==(const element&) const = default;
};

struct add_table {
  bool operator==(const add_table&) const = default;
};
struct delete_table {
  bool operator==(const delete_table&) const = default;
};
struct add_chain {
  std::string name;
  std::optional<attachment> base{};
  bool operator==(const add_chain&) const = default;
};
struct flush_chain {
  std::string name;
  bool operator==(const flush_chain&) const = default;
};
struct delete_chain {
  std::string name;
  bool operator==(const delete_chain&) const = default;
};
/// With `data` or `has_verdicts`, the set is a map.
struct add_set {
  std::string name;
  operands key;
  operands data{};
  bool has_verdicts = false, has_intervals = false, has_timeouts = false, is_dynamic = false;
  std::uint32_t size = 0; ///< 0 means no limit.
  std::chrono::milliseconds timeout{};

  /// Whether `nft` can declare the set only with `typeof`, because a random number has no named type.
  [[nodiscard]] bool needs_typeof() const;
  bool operator==(const add_set&) const = default;
};
struct delete_set {
  std::string name;
  bool operator==(const delete_set&) const = default;
};
struct add_rule {
  std::string chain;
  statements body;
  std::string comment{};
  std::optional<std::uint64_t> before{}; ///< The handle of a rule, or 0 for the first one. By default, it is appended.
  bool operator==(const add_rule&) const = default;
};
struct delete_rule {
  std::string chain;
  std::uint64_t handle = 0;
  bool operator==(const delete_rule&) const = default;
};
struct add_elements {
  std::string set;
  std::vector<element> elements;
  bool operator==(const add_elements&) const = default;
};
/// Uses only the keys.
struct delete_elements {
  std::string set;
  std::vector<element> elements;
  bool operator==(const delete_elements&) const = default;
};

using action = std::variant<add_table, delete_table, add_chain, flush_chain, delete_chain, add_set, delete_set,
                            add_rule, delete_rule, add_elements, delete_elements>;

struct command {
  table_id table;
  action change;
  bool operator==(const command&) const = default;
};

struct transaction {
  std::vector<command> commands;

  [[nodiscard]] bool empty() const { return commands.empty(); }
  [[nodiscard]] std::size_t count_rules() const;
  transaction& operator+=(transaction more);
  friend transaction operator+(transaction first, transaction second) { return std::move(first += std::move(second)); }
  bool operator==(const transaction&) const = default;
};

/// Removes a table, and succeeds if there is none.
[[nodiscard]] transaction no_table(const table_id& table);

/// Collects the commands for one table.
class table_writer {
public:
  explicit table_writer(table_id table) : table_(std::move(table)) {}

  /// Creates the table in place of any that has its name.
  void recreate();
  void add(action change);
  void rule(std::string chain, statements body);
  /// Adds a chain and its rules.
  void chain(const std::string& name, std::optional<attachment> base = {}, std::vector<statements> rules = {});
  [[nodiscard]] transaction take() { return std::move(written_); }

private:
  table_id table_;
  transaction written_;
};

} // namespace troupe::net::nftables
