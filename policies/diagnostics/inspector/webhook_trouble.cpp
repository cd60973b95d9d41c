#include "policies/diagnostics/inspector/webhook_trouble.hpp"
#include "policies/api/selector.hpp"
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

std::string_view webhook_in(std::string_view message) {
  constexpr std::string_view before = "failed calling webhook \"";
  const auto at = message.find(before);
  if (at == message.npos) return {};
  message.remove_prefix(at + before.size());
  return message.substr(0, message.find('"'));
}

} // namespace

std::string failed_webhook(const api::json::object& object, const std::vector<api::json::object>& events) {
  if (settled(object)) return {};
  if (auto* conditions = api::array_at(object, {"status", "conditions"}))
    for (auto& each : *conditions)
      if (auto name = webhook_in(api::string_at(each, {"message"})); !name.empty()) return std::string(name);
  for (auto& each : events)
    if (auto name = webhook_in(api::string_at(each, {"message"})); !name.empty()) return std::string(name);
  return {};
}

bool runs_pods_of(const api::json::object& workload, const api::json::object& service) {
  auto *labels = api::object_at(workload, {"spec", "template", "metadata", "labels"}),
       *selector = api::object_at(service, {"spec", "selector"});
  return labels && selector && api::label_selector::from_map(*selector).matches(*labels) &&
         api::string_at(workload, {"metadata", "namespace"}) == api::string_at(service, {"metadata", "namespace"});
}

reason webhook_reason(const api::json::object& object, const webhook_evidence& webhook) {
  if (runs_pods_of(object, webhook.service))
    return {webhook.configuration, "WebhookBlocksItself",
            fmt::format("the webhook {} must admit its own pods; exclude the namespace {} with its namespaceSelector, "
                        "or set its failurePolicy to Ignore until they run",
                        webhook.name, api::string_at(object, {"metadata", "namespace"}))};
  const auto behind = webhook.service.empty() ? std::string()
                                              : fmt::format("; run 'troupe inspect why' for {} in the namespace {}",
                                                            name_of(webhook.service),
                                                            api::string_at(webhook.service, {"metadata", "namespace"}));
  return {webhook.configuration, "WebhookFails",
          fmt::format("the webhook {} does not respond{}", webhook.name, behind)};
}

} // namespace troupe::policies::inspection
