#include "policies/diagnostics/why/failure_history.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;
using pod_failures::failure_kind;

/// The ages between which an address certainly belonged to the pod.
struct lease_ages {
  std::int64_t assigned = -1, released = 0;
};

const pod_failures::pod_report& report_of_pod(const pod_failures::failure_report& node, std::string_view uid) {
  static const pod_failures::pod_report none;
  const auto found = std::ranges::find_if(node.pods, [uid](const auto& each) { return each.first == uid; });
  return found == node.pods.end() ? none : found->second;
}

void merge_failure(failure_history& history, const pod_failures::reported_failure& entry, bool from_own_node,
                   lease_ages lease) {
  if (entry.kind < 0 || entry.kind > static_cast<int>(failure_kind::incoming)) return; // From a later version
  seen_failure found{static_cast<failure_kind>(entry.kind), entry.subject, entry.detail, entry.count,
                     std::chrono::milliseconds(entry.last_age_ms)};
  if (found.kind == failure_kind::ingress) {
    if (entry.last_age_ms >= lease.assigned || entry.last_age_ms < lease.released) return;
    // An earlier pod with this address has caused some of the repetitions.
    if (entry.first_age_ms >= lease.assigned) found.count = entry.previous_age_ms < lease.assigned ? 2 : 1;
  } else if (found.kind != failure_kind::request && !from_own_node) {
    return;
  }
  const auto same = std::ranges::find_if(history.failures, [&](const seen_failure& each) {
    return each.kind == found.kind && each.subject == found.subject && each.detail == found.detail;
  });
  if (same == history.failures.end()) return history.failures.push_back(std::move(found));
  same->count += found.count;
  same->age = std::min(same->age, found.age);
}

/// The first cause that is not empty explains why the check is incomplete.
void note_failure_check(failure_history& history, std::string_view check,
                        std::initializer_list<std::string_view> causes) {
  for (const auto cause : causes)
    if (!cause.empty()) return history.not_checked.push_back(fmt::format("{} ({})", check, cause));
  history.checked.emplace_back(check);
}

} // namespace

failure_history read_failure_history(corev1::pod pod, const node_results<pod_failures::failure_report>& nodes,
                                     std::chrono::milliseconds elapsed) {
  const node_result<pod_failures::failure_report> missing;
  const auto* home = &missing;
  for (const auto& node : nodes)
    if (node.name == pod.spec().node_name()) home = &node;
  const auto& own = report_of_pod(home->report, pod.uid());
  failure_history out;
  std::string node_error, drop_error;
  for (const auto& node : nodes) {
    if (!node.error.empty()) node_error = fmt::format("no data from node {}", node.name);
    if (!node.report.drop_error.empty())
      drop_error = fmt::format("node {} cannot log them: {}", node.name, node.report.drop_error);
    const auto margin = &node == home ? 0 : elapsed.count();
    const lease_ages lease{own.assigned_age_ms.value_or(-1) - margin, own.released_age_ms.value_or(-margin) + margin};
    for (const auto& entry : report_of_pod(node.report, pod.uid()).failures)
      merge_failure(out, entry, &node == home, lease);
  }
  const std::string_view untracked = pod.spec().host_network() ? "pods on the host's network"
                                     : own.assigned_age_ms     ? ""
                                                               : "pods without data from their node";
  note_failure_check(out, lookups_check,
                     {untracked, home->report.serves_dns ? "" : "nodes without the built-in DNS server",
                      pod.spec().dns_policy().starts_with("ClusterFirst") ? "" : "pods with another resolver"});
  note_failure_check(out, requests_check, {node_error});
  note_failure_check(out, drops_check, {untracked, node_error, drop_error});
  return out;
}

failure_history unread_failure_history(std::string_view cause) {
  failure_history out;
  for (const auto check : {lookups_check, requests_check, drops_check})
    note_failure_check(out, check, {cause, "no data"});
  return out;
}

json::object access_review_for(corev1::pod pod, const seen_failure& request) {
  auto attributes = api::parse_or_empty(request.subject);
  json::object spec{{"user", fmt::format("system:serviceaccount:{}:{}", pod.ns(), pod.spec().service_account_name())},
                    {"groups", json::array{"system:authenticated", "system:serviceaccounts",
                                           fmt::format("system:serviceaccounts:{}", pod.ns())}}};
  if (api::string_at(attributes, {"resource"}).empty()) {
    spec["nonResourceAttributes"] =
        json::object{{"verb", api::string_at(attributes, {"verb"})}, {"path", api::string_at(attributes, {"path"})}};
  } else {
    attributes.erase("path");
    spec["resourceAttributes"] = std::move(attributes);
  }
  return {{"apiVersion", "authorization.k8s.io/v1"}, {"kind", "SubjectAccessReview"}, {"spec", std::move(spec)}};
}

} // namespace troupe::policies::inspection
