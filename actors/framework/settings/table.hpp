#pragma once
#include "actors/framework/settings/fwd.hpp"
#include "actors/framework/settings/process_config.hpp"
#include "policies/api/json.hpp"
#include "policies/framework/units.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <deque>
#include <functional>
#include <string_view>
#include <variant>

namespace troupe::actors::settings {

enum class scope : std::uint8_t {
  host,    ///< Each host may have its own value.
  cluster, ///< The cluster stores the value. Unless it is fixed, a flag overrides it on one host.
};

enum class persistence : std::uint8_t {
  none,  ///< A start without the setting uses the default.
  saved, ///< A start without the setting keeps the previous value.
  fixed, ///< Only the first start applies the setting. Later starts reject or ignore another value.
};

/// The headings of the help, in their order.
enum class help_group : std::uint8_t {
  general,
  join,
  components,
  network,
  node,
  ports,
  pods,
  images,
  node_failures,
  cloud,
  testing,
  backups,
  audit,
  traces,
  admission,
  oidc,
  webhooks
};

using validator = std::function<error_or<>(const std::string&)>;
using normalizer = std::function<error_or<>(std::string&)>;

/// Fails with `message` unless `condition` is true.
[[nodiscard]] error_or<> require(bool condition, std::string message);

template <class T> [[nodiscard]] error_or<> without_value(const error_or<T>& result) {
  if (!result) return troupe::failure(result.error());
  return {};
}

/// A validator that accepts the same input as the function `Parse`.
template <auto Parse> error_or<> validate_with(const std::string& input) { return without_value(Parse(input)); }

/// A field whose type has its own syntax.
struct parsed_field {
  validator set;
  std::function<std::string()> get;
  bool repeats = false;                   ///< The flag can be repeated, and `set` gets the values separated by commas.
  std::optional<units::rule> unit_rule{}; ///< Set for a duration or a size.
};

/// The field determines the type of a setting, and its initial value is the default.
using field = std::variant<bool*, std::string*, std::uint16_t*, std::uint32_t*, std::uint64_t*, std::int64_t*, double*,
                           std::optional<std::uint16_t>*, std::optional<std::int64_t>*, joined_list*,
                           std::vector<std::string>*, parsed_field>;

/// One row of the table. The name "api-port" is the flag --api-port, the variable TROUPE_API_PORT and a key of the
/// configuration file. The string views must refer to literals.
struct setting {
  setting& check(validator function);
  template <class T> setting& accepted_by(error_or<T> (*parse)(std::string_view)) {
    return check([parse](const std::string& input) { return without_value(parse(input)); });
  }
  /// The function may rewrite each value before it is checked.
  setting& normalize(normalizer function);
  setting& range(double min, double max);
  setting& non_negative();
  setting& one_of(std::vector<std::string> words);
  setting& ignore_case();
  setting& existing_file();
  /// `other` must be an earlier row.
  setting& excludes(std::string_view other);
  /// Replaces the default that the help shows.
  setting& show_default(std::string shown);
  /// Sets `flag` if the user gives a value, even the default one.
  setting& note_given(bool& flag);
  /// With a `key`, the field must be a `joined_list` or an optional `int64_t`, and is saved under "options" in
  /// cluster.json. Without one, the node's `saved_identity` keeps the result.
  setting& persist(persistence mode, std::string_view key = "");
  /// Saves an empty list too.
  setting& save_empty();
  /// Replaces the section's list of the components that need a stored setting. If it is empty, the row is not stored.
  setting& stored_for(policies::cluster::component_set components);
  /// Marks a host setting on which the cluster depends. It takes effect on a host with all of these components, and
  /// they cannot be removed from the last host that has it.
  setting& bound_to(policies::cluster::component_set components);
  /// The value names a file, whose content the cluster stores.
  setting& file(const file_format& content);
  /// The value belongs in the Secret, and is never shown.
  setting& credential();
  /// Whether the value is a path that each host resolves itself, such as that of a log.
  [[nodiscard]] bool is_host_path() const { return !format && (value_name == "FILE" || value_name == "DIR"); }

  /// Returns the current value in the syntax of the flag.
  [[nodiscard]] std::string value() const;

  std::string_view name, value_name, help;
  field target;
  help_group group = help_group::general;
  scope applies_to = scope::host;
  persistence lifetime = persistence::none;
  std::string_view saved_key{}, excluded{};
  std::string default_text{};
  validator validation{};
  normalizer normalization{};
  std::optional<std::pair<double, double>> limits{};
  std::vector<std::string> choices{};
  bool ignores_case = false, file_must_exist = false, saves_empty = false;
  bool* given = nullptr;
  policies::cluster::component_set needed_by{}, bound_components{};
  const file_format* format = nullptr;
  bool is_credential = false;
};

/// Settings that are bound to the fields of one configuration, which must outlive the table.
class table {
public:
  explicit table(process_config& bound) : config_(&bound) {}

  [[nodiscard]] process_config& config() const { return *config_; }
  template <class T> [[nodiscard]] T& edit() const { return config_->options.edit<T>(); }

  /// Sets the group and the scope of the rows that follow. The cluster stores them for the components in `needed_by`.
  void section(help_group group, scope applies_to, policies::cluster::component_set needed_by = {});
  /// `value_name` names the argument in the help, such as "FILE". It is empty for a `bool`.
  setting& add(std::string_view name, std::string_view value_name, field target, std::string_view help);
  [[nodiscard]] const std::deque<setting>& rows() const { return rows_; }

  /// Adds a rule for a combination of stored settings. It must not read files.
  void constrain(std::function<error_or<>()> rule) { rules_.push_back(std::move(rule)); }
  /// Returns the first error of these rules.
  [[nodiscard]] error_or<> check_constraints() const;

  /// Returns the values of the rows that have a saved key, except those that come from the cluster.
  [[nodiscard]] api::json::object saved_values() const;
  /// Fills those of these rows that are unset.
  void restore(const api::json::object& saved) const;

private:
  process_config* config_;
  std::deque<setting> rows_;
  help_group group_ = help_group::general;
  scope scope_ = scope::host;
  policies::cluster::component_set needed_by_;
  std::vector<std::function<error_or<>()>> rules_;
};

/// Older releases reject stored durations outside of this range.
inline constexpr auto up_to_a_week = units::durations(units::millisecond, 0, 7 * units::day);
[[nodiscard]] parsed_field duration_field(std::chrono::microseconds& to, const units::rule& valid = up_to_a_week);
/// A duration or size that is kept as a number of the rule's steps. Its text is that number, which older releases need.
template <class Count> [[nodiscard]] parsed_field unit_count_field(Count& to, const units::rule& valid) {
  const auto set = [&to, valid](const std::string& input) {
    const auto parsed = units::parse(input, valid.or_number());
    if (parsed) to = static_cast<Count>(*parsed / valid.step);
    return without_value(parsed);
  };
  return {.set = set, .get = [&to] { return std::to_string(to); }, .unit_rule = valid.or_number()};
}
/// Accepts quantities such as 512Mi, and also 0.
[[nodiscard]] parsed_field size_field(std::uint64_t& bytes, std::int64_t least_mebibytes);
/// A normalizer for paths. An empty path stays empty.
[[nodiscard]] error_or<> make_absolute(std::string& path);
/// Fails if other hosts cannot connect to the address. An empty value is valid.
[[nodiscard]] error_or<> validate_unicast_address(const std::string& value);

} // namespace troupe::actors::settings
