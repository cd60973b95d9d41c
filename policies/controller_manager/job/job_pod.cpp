#include "policies/controller_manager/job/job_pod.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

using api::array_at, api::int_at, api::string_at;

std::optional<std::int64_t> number_in(const json::object& annotations, std::string_view key) noexcept {
  auto text = string_at(annotations, {key});
  std::int32_t number = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (text.empty() || error != std::errc{} || end != text.data() + text.size() || number < 0) return std::nullopt;
  return number;
}

/// Empty unless all containers have ended.
std::optional<api::time_point> end_of_containers(const api::object& pod) noexcept {
  std::optional<api::time_point> latest;
  auto* statuses = array_at(pod.status(), {"containerStatuses"});
  if (!statuses) return latest;
  for (auto& s : *statuses) {
    auto end = api::parse_time(string_at(s, {"state", "terminated", "finishedAt"}));
    if (!end) return std::nullopt;
    latest = std::max(latest.value_or(*end), *end);
  }
  return latest;
}

/// The program in the container learns its index from the label.
void add_index_variable(json::object& body, std::string_view list) {
  constexpr std::string_view variable = "JOB_COMPLETION_INDEX";
  auto* spec = body.if_contains("spec");
  auto* found = spec && spec->is_object() ? spec->get_object().if_contains(list) : nullptr;
  auto* containers = found ? found->if_array() : nullptr;
  if (!containers) return;
  for (auto& c : *containers) {
    if (!c.is_object()) continue;
    auto& env = c.get_object()["env"];
    if (!env.is_array()) env.emplace_array();
    auto& all = env.get_array();
    if (std::ranges::any_of(all, [&](auto& v) { return string_at(v, {"name"}) == variable; })) continue;
    json::object field{{"fieldPath", fmt::format("metadata.labels['{}']", completion_index_key)}};
    all.push_back(json::object{{"name", variable}, {"valueFrom", json::object{{"fieldRef", std::move(field)}}}});
  }
}

/// "<job>-<index>-", cut so that five random characters still make a label.
std::string indexed_prefix(std::string_view job, std::int64_t index) {
  constexpr std::size_t prefix_max = 58;
  auto end = fmt::format("-{}-", index);
  return std::string(job.substr(0, prefix_max - end.size())) + end;
}

} // namespace

bool is_tracked(const api::object& pod) noexcept {
  auto* all = array_at(pod.metadata(), {"finalizers"});
  return all && std::ranges::any_of(*all, [](auto& f) {
    return f.is_string() && std::string_view(f.get_string()) == job_tracking_finalizer;
  });
}

void begin_tracking(json::object& pod) {
  end_tracking(pod);
  auto& value = api::ensure_object(pod, {"metadata"})["finalizers"];
  if (!value.is_array()) value.emplace_array();
  value.get_array().emplace_back(job_tracking_finalizer);
}

void end_tracking(json::object& pod) {
  auto& metadata = api::ensure_object(pod, {"metadata"});
  auto* value = metadata.if_contains("finalizers");
  auto* all = value ? value->if_array() : nullptr;
  if (!all) return;
  json::array kept;
  for (auto& f : *all)
    if (!f.is_string() || std::string_view(f.get_string()) != job_tracking_finalizer) kept.push_back(f);
  if (kept.empty()) metadata.erase("finalizers");
  else *value = std::move(kept);
}

std::optional<std::int64_t> completion_index(const api::object& pod) noexcept {
  return number_in(pod.annotations(), completion_index_key);
}

index_failures index_failures_of(const api::object& pod) noexcept {
  return {number_in(pod.annotations(), index_failures_key).value_or(0),
          number_in(pod.annotations(), ignored_failures_key).value_or(0)};
}

api::time_point end_of(const api::object& pod) noexcept {
  if (auto end = end_of_containers(pod)) return *end;
  if (auto* ready = condition(pod.status(), "Ready"); ready && string_at(*ready, {"status"}) == "False")
    if (auto since = api::parse_time(string_at(*ready, {"lastTransitionTime"}))) return *since;
  // The time of deletion is when the grace period ends.
  if (auto deletion = api::parse_time(string_at(pod.metadata(), {"deletionTimestamp"})))
    return *deletion - std::chrono::seconds(int_at(pod.metadata(), {"deletionGracePeriodSeconds"}));
  return api::parse_time(string_at(pod.metadata(), {"creationTimestamp"})).value_or(api::time_point{});
}

json::object job_pod(const api::object& job, const job_pod_order& order) {
  static const json::object nothing;
  auto* pod_template = api::object_at(job.spec(), {"template"});
  auto body = pod_from_template(pod_template ? *pod_template : nothing, job, "batch/v1", "Job");
  begin_tracking(body);
  if (!order.index) return body;
  auto index = std::to_string(*order.index);
  api::set_at(body, {"metadata", "generateName"}, json::value(indexed_prefix(job.name(), *order.index)));
  api::set_at(body, {"metadata", "labels", completion_index_key}, json::value(index));
  api::set_at(body, {"metadata", "annotations", completion_index_key}, json::value(index));
  api::set_at(body, {"spec", "hostname"}, json::value(fmt::format("{}-{}", job.name(), index)));
  add_index_variable(body, "initContainers");
  add_index_variable(body, "containers");
  if (!order.failures) return body;
  auto& annotations = api::ensure_object(body, {"metadata", "annotations"});
  annotations[index_failures_key] = std::to_string(order.failures->counted);
  if (order.failures->ignored > 0) annotations[ignored_failures_key] = std::to_string(order.failures->ignored);
  return body;
}

} // namespace troupe::policies::controllers
