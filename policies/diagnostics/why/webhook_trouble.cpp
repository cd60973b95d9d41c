#include "policies/api/selector.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/diagnostics/why/why.hpp"
#include "policies/framework/events/causes.hpp"
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

std::string_view webhook_in(std::string_view message) {
  const auto before = fmt::format("{} \"", causes::webhook_call.text);
  const auto at = message.find(before);
  if (at == message.npos) return {};
  message.remove_prefix(at + before.size());
  return message.substr(0, message.find('"'));
}

} // namespace

std::string failed_webhook(const api::json::object& object, const std::vector<api::json::object>& events) {
  if (settled(object)) return {};
  for (const auto condition : conditions_of(object))
    if (auto name = webhook_in(condition.message()); !name.empty()) return std::string(name);
  for (const corev1::event event : events)
    if (auto name = webhook_in(event.message()); !name.empty()) return std::string(name);
  return {};
}

bool runs_pods_of(const api::json::object& workload, const api::json::object& service) {
  // Every built-in workload has its pod template in the same field as a Deployment.
  const auto labels = appsv1::deployment(workload).spec().template_().labels();
  const auto selector = corev1::service(service).spec().selector();
  return labels && selector && api::label_selector::from_labels(selector).matches(labels) &&
         api::object_view(workload).ns() == api::object_view(service).ns();
}

reason webhook_reason(const api::json::object& object, const webhook_evidence& webhook) {
  if (runs_pods_of(object, webhook.service))
    return {webhook.configuration, codes::webhook_blocks_itself,
            fmt::format("the webhook {} must admit its own pods; exclude the namespace {} with its namespaceSelector, "
                        "or set its failurePolicy to Ignore until they run",
                        webhook.name, api::object_view(object).ns())};
  const auto behind = webhook.service.empty()
                          ? std::string()
                          : fmt::format("; run 'troupe inspect why' for {} in the namespace {}",
                                        name_of(webhook.service), api::object_view(webhook.service).ns());
  return {webhook.configuration, codes::webhook_fails,
          fmt::format("the webhook {} does not respond{}", webhook.name, behind)};
}

} // namespace troupe::policies::inspection
