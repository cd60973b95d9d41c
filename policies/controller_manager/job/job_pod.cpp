#include "policies/controller_manager/job/job_pod.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

std::optional<std::int64_t> number_in(api::string_map annotations, std::string_view key) noexcept {
  const auto number = troupe::text::parse_integer<std::int32_t>(annotations[key]);
  return number >= 0 ? number : std::nullopt;
}

/// Empty unless all containers have ended.
std::optional<api::time_point> end_of_containers(corev1::pod pod) noexcept {
  std::optional<api::time_point> latest;
  for (const auto status : pod.status().container_statuses()) {
    auto end = status.state().terminated().finished_at();
    if (!end) return std::nullopt;
    latest = std::max(latest.value_or(*end), *end);
  }
  return latest;
}

/// Returns the containers with an environment variable that reads the index from the pod's label.
json::array with_index_variable(api::list_view<corev1::container> containers) {
  constexpr std::string_view name = "JOB_COMPLETION_INDEX";
  json::array out = containers.document();
  for (auto& each : out) {
    const corev1::container_editor container(each.as_object());
    if (container.view().env().find_if([&](auto variable) { return variable.name() == name; })) continue;
    const auto field = container.add_to_env().set_name(name).value_from().field_ref();
    field.set_field_path(fmt::format("metadata.labels['{}']", completion_index_key));
  }
  return out;
}

/// "<job>-<index>-", cut so that five random characters still make a label.
std::string indexed_prefix(std::string_view job, std::int64_t index) {
  constexpr std::size_t prefix_max = 58;
  auto end = fmt::format("-{}-", index);
  return std::string(job.substr(0, prefix_max - end.size())) + end;
}

} // namespace

bool is_tracked(const api::object& pod) noexcept {
  return metadata_of(pod).finalizers().contains(job_tracking_finalizer);
}

void begin_tracking(json::object& pod) {
  end_tracking(pod);
  edit_metadata(pod).add_to_finalizers(job_tracking_finalizer);
}

void end_tracking(json::object& pod) {
  remove_finalizer(pod, job_tracking_finalizer);
  if (corev1::pod(pod).metadata().finalizers().empty()) edit_metadata(pod).clear_finalizers();
}

std::optional<std::int64_t> completion_index(const api::object& pod) noexcept {
  return number_in(pod.annotations(), completion_index_key);
}

index_failures index_failures_of(const api::object& pod) noexcept {
  return {number_in(pod.annotations(), index_failures_key).value_or(0),
          number_in(pod.annotations(), ignored_failures_key).value_or(0)};
}

api::time_point end_of(corev1::pod pod) noexcept {
  if (auto end = end_of_containers(pod)) return *end;
  if (const auto ready = api::find_condition(pod.status().conditions(), "Ready"); ready.status() == "False")
    if (const auto since = ready.last_transition_time()) return *since;
  // The time of deletion is when the grace period ends.
  if (const auto deletion = pod.metadata().deletion_timestamp())
    return *deletion - std::chrono::seconds(pod.metadata().deletion_grace_period_seconds().value_or(0));
  return pod.metadata().creation_timestamp().value_or(api::time_point{});
}

json::object job_pod(const api::object& job, const job_pod_order& order) {
  auto body = pod_from_template(batchv1::job(job).spec().template_(), job, "batch/v1", "Job");
  begin_tracking(body);
  if (!order.index) return body;
  auto index = std::to_string(*order.index);
  edit_metadata(body)
      .set_generate_name(indexed_prefix(job.name(), *order.index))
      .set_in_labels(completion_index_key, index)
      .set_in_annotations(completion_index_key, index);
  const auto spec = corev1::pod_editor(body).spec();
  spec.set_hostname(fmt::format("{}-{}", job.name(), index));
  if (const auto list = spec.view().init_containers(); !list.empty())
    spec.set_init_containers(with_index_variable(list));
  if (const auto list = spec.view().containers(); !list.empty()) spec.set_containers(with_index_variable(list));
  if (!order.failures) return body;
  const auto metadata = edit_metadata(body);
  metadata.set_in_annotations(index_failures_key, std::to_string(order.failures->counted));
  if (order.failures->ignored > 0)
    metadata.set_in_annotations(ignored_failures_key, std::to_string(order.failures->ignored));
  return body;
}

namespace {

using verdict = failure_verdict::action;

/// The first container that ended in a way that the rule means, first among the main ones. Success is never meant.
corev1::container_status ended_container(batchv1::pod_failure_policy_on_exit_codes_requirement rule, corev1::pod pod) {
  for (const auto statuses : {pod.status().container_statuses(), pod.status().init_container_statuses()})
    for (const auto status : statuses) {
      if (rule.container_name() && rule.container_name() != status.name()) continue;
      const auto code = status.state().terminated().exit_code();
      if (code != 0 && rule.operator_() == (rule.values().contains(code) ? "In" : "NotIn")) return status;
    }
  return {};
}

std::string_view matching_condition(batchv1::pod_failure_policy_rule rule, corev1::pod pod) {
  for (const auto condition : pod.status().conditions())
    for (const auto pattern : rule.on_pod_conditions())
      if (condition.type() == pattern.type() &&
          condition.status() == (pattern.status().empty() ? "True" : pattern.status()))
        return condition.type();
  return {};
}

verdict action_of(std::string_view name) {
  if (name == "Ignore") return verdict::ignore;
  if (name == "Count") return verdict::count;
  if (name == "FailIndex") return verdict::fail_index;
  return name == "FailJob" ? verdict::fail_job : verdict::none;
}

} // namespace

failure_verdict judge_failure(batchv1::pod_failure_policy policy, corev1::pod pod) {
  for (std::size_t i = 0; i < policy.rules().size(); ++i) {
    const auto rule = policy.rules()[i];
    std::string cause;
    if (const auto codes = rule.on_exit_codes()) {
      if (const auto container = ended_container(codes, pod))
        cause = fmt::format("Container {} for pod {} failed with exit code {}", container.name(), pod.key().text(),
                            container.state().terminated().exit_code());
    } else if (const auto type = matching_condition(rule, pod); !type.empty()) {
      cause = fmt::format("Pod {} has condition {}", pod.key().text(), type);
    }
    auto what = action_of(rule.action());
    if (cause.empty() || what == verdict::none) continue;
    if (what != verdict::fail_job) return {what, {}};
    return {what, fmt::format("{} matching FailJob rule at index {}", cause, i)};
  }
  return {};
}

} // namespace troupe::policies::controllers
