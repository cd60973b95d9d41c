#pragma once
#include "policies/apiserver/authorization/attributes.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What is written down of requests to the API: the policies and events of the API group audit.k8s.io.
namespace troupe::policies::audit {

/// How much is written down; each level has what the one before has.
enum class level : std::uint8_t { none, metadata, request, request_response };
/// When it is written down.
enum class stage : std::uint8_t { request_received, response_started, response_complete, panic };
/// "Metadata", "ResponseComplete", as in documents.
[[nodiscard]] std::string_view text(level l) noexcept;
[[nodiscard]] std::string_view text(stage s) noexcept;

/// A set of stages.
class stages {
public:
  void add(stage s) noexcept { bits_ |= bit(s); }
  void add(stages all) noexcept { bits_ |= all.bits_; }
  [[nodiscard]] bool has(stage s) const noexcept { return (bits_ & bit(s)) != 0; }
  bool operator==(const stages&) const = default;

private:
  static std::uint8_t bit(stage s) noexcept { return static_cast<std::uint8_t>(1U << static_cast<unsigned>(s)); }
  std::uint8_t bits_ = 0;
};

/// Resources of one API group. Without `resources` all of the group; without `names` all objects.
struct group_resources {
  std::string group;
  std::vector<std::string> resources; ///< "pods", "pods/log", "pods/*", "*/scale", "*"
  std::vector<std::string> names;
};

/// Matches a request that fits every member that is not empty.
struct rule {
  level at = level::none;
  std::vector<std::string> users, groups, verbs;
  std::vector<group_resources> resources;
  std::vector<std::string> namespaces; ///< the empty one stands for what is in none
  std::vector<std::string> paths;      ///< of requests for no resource; `*` may end one
  stages omitted;
  std::optional<bool> omit_managed_fields;
};

struct policy {
  std::vector<rule> rules; ///< the first one that matches counts
  stages omitted;          ///< at every rule
  bool omit_managed_fields = false;
};

/// What is written down of one request.
struct verdict {
  level at = level::none;
  stages omitted;
  bool omit_managed_fields = false;
};
/// What no rule matches is not written down.
[[nodiscard]] verdict judge(const policy& p, const authorization::attributes& request);

/// Reads a document of kind Policy, YAML or JSON. Each error is a line that says where, which field, and what is wrong
/// there.
[[nodiscard]] error_or<policy> read_policy(std::string_view text);

} // namespace troupe::policies::audit
