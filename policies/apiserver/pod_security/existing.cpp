#include "policies/apiserver/pod_security/existing.hpp"
#include "policies/apiserver/pod_security/evaluate.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>

namespace troupe::policies::pod_security {

namespace {

constexpr std::size_t checked_max = 3000;

/// One pod of each controller goes first: the others are like it.
std::vector<const api::object*> by_importance(const std::vector<api::object_ptr>& pods) {
  std::vector<const api::object*> out, alike;
  std::set<std::string_view> controllers;
  for (auto& pod : pods) {
    auto* owner = pod->controller_owner();
    bool first = !owner || controllers.insert(api::string_at(*owner, {"uid"})).second;
    (first ? out : alike).push_back(pod.get());
  }
  out.insert(out.end(), alike.begin(), alike.end());
  return out;
}

struct offenders {
  std::string_view first; ///< by name
  std::size_t count = 0;

  std::string text(std::string_view reasons) const {
    if (count == 1) return fmt::format("{}: {}", first, reasons);
    return fmt::format("{} (and {} other {}): {}", first, count - 1, count == 2 ? "pod" : "pods", reasons);
  }
};

} // namespace

std::optional<standard> newly_enforced(const json::object& before, const json::object& after) {
  auto was = read_labels(before).asked.enforce, now = read_labels(after).asked.enforce;
  if (now == was || now.what == level::privileged) return {};
  if (now.version == was.version && now.what <= was.what) return {};
  return now;
}

std::vector<std::string> warn_of_existing(std::string_view ns, const standard& enforced,
                                          const std::vector<api::object_ptr>& pods) {
  auto ordered = by_importance(pods);
  std::vector<std::string> out;
  if (ordered.size() > checked_max) {
    out.push_back(fmt::format("new PodSecurity enforce level only checked against the first {} of {} existing pods",
                              checked_max, ordered.size()));
    ordered.resize(checked_max);
  }
  std::map<std::string, offenders> found;
  for (auto* pod : ordered) {
    auto violations = evaluate(enforced, {pod->metadata(), pod->spec()});
    if (violations.empty()) continue;
    auto& same = found[reasons_of(violations)];
    if (same.count++ == 0 || pod->name() < same.first) same.first = pod->name();
  }
  if (found.empty()) return out;
  out.push_back(fmt::format("existing pods in namespace \"{}\" violate the new PodSecurity enforce level \"{}\"", ns,
                            text_of(enforced)));
  std::vector<std::string> lines;
  for (auto& [reasons, who] : found)
    lines.push_back(who.text(reasons));
  std::sort(lines.begin(), lines.end());
  out.insert(out.end(), lines.begin(), lines.end());
  return out;
}

} // namespace troupe::policies::pod_security
