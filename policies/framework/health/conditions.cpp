#include "policies/framework/health/conditions.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::health {

namespace {

// Suffixes of condition types
constexpr std::array bad_states{"Failed",   "Failure",    "Failing", "Error",     "Degraded",    "Stalled",
                                "Denied",   "Conflicted", "Invalid", "Unhealthy", "Unavailable", "Unreachable",
                                "Pressure", "Problem",    "Expired", "Corrupted"};
constexpr std::array good_states{"Ready",      "Available",   "Healthy",   "Synced", "Accepted",     "Programmed",
                                 "Reconciled", "Established", "Succeeded", "Valid",  "ResolvedRefs", "Installed"};
/// These describe a Node's role or progress, so neither status is bad. k3s and RKE2 set EtcdIsVoter.
constexpr std::array neutral_node_states{"IsVoter", "Enabled", "Supported", "Completed", "Initialized", "Registered"};

template <class Suffixes> bool ends_with_any(std::string_view name, const Suffixes& suffixes) {
  return std::ranges::any_of(suffixes, [name](std::string_view suffix) { return name.ends_with(suffix); });
}

/// "NoErrors" and "NotReady" invert the meaning of their suffix.
bool is_negated(std::string_view name) {
  return name.size() > 2 && name.starts_with("No") && (text::is_upper(name[2]) || name[2] == 't');
}

} // namespace

bool reports_failure(metav1::condition condition) {
  const auto type = condition.type(), reason = condition.reason();
  if (is_negated(type)) return false;
  if (condition.status() == "True") return ends_with_any(type, bad_states);
  if (condition.status() != "False") return type == "Ready";
  if (ends_with_any(type, bad_states)) return false;
  // The reason decides for a type with an unknown meaning, as in {type: Backup, reason: UploadFailed}.
  constexpr std::array failures{"Failed", "Failing", "Failure", "Error"};
  return ends_with_any(type, good_states) || (ends_with_any(reason, failures) && !is_negated(reason));
}

bool reports_node_failure(metav1::condition condition) {
  const auto type = condition.type();
  if (ends_with_any(type, neutral_node_states)) return false;
  // NoDiskErrors and KernelHasNoDeadlock name good states, but NoSpaceLeft does not.
  const auto is_in_type = [type](std::string_view word) { return type.find(word) != std::string_view::npos; };
  if (is_in_type("HasNo") || (is_negated(type) && std::ranges::any_of(bad_states, is_in_type))) return false;
  if (ends_with_any(type, good_states) && !type.ends_with("NotReady")) return reports_failure(condition);
  return condition.status() == "True";
}

std::vector<metav1::condition> failing_node_conditions(const api::json::object& node) {
  std::vector<metav1::condition> out;
  for (const auto each : api::list_view<metav1::condition>(api::find(node, {"status", "conditions"})))
    if (reports_node_failure(each)) out.push_back(each);
  return out;
}

std::string node_conditions_cause(const api::json::object& node, const std::vector<listed_problem>& known,
                                  api::time_point now) {
  std::vector<std::string> parts;
  for (const auto each : failing_node_conditions(node)) {
    const auto since = api::parse_time(api::string_at(each.document(), {"lastTransitionTime"})).value_or(now);
    if (each.status() == "Unknown" || (each.type() == "Ready" && now - since < std::chrono::minutes(1))) continue;
    if (std::ranges::any_of(known, [&](const auto& other) { return other.ongoing && other.cause == each.message(); }))
      continue;
    parts.push_back(fmt::format("{}={} ({}): {}", each.type(), each.status(), each.reason(), each.message()));
  }
  return text::join(parts, "; ");
}

} // namespace troupe::policies::health
