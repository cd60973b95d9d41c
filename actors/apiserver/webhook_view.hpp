#pragma once
#include "actors/informer/apply.hpp"
#include "policies/webhooks/webhook.hpp"
#include <map>

namespace troupe::actors::apiserver {

/// A worker's copy of the admission webhooks, kept by the informers of their configurations.
struct webhook_view {
  /// The types whose informers feed it.
  [[nodiscard]] static const std::vector<api::group_resource>& types() {
    static const std::vector<api::group_resource> all{policies::webhooks::mutating_type,
                                                      policies::webhooks::validating_type};
    return all;
  }
  [[nodiscard]] static bool takes(const api::group_resource& type) { return type.group == types().front().group; }

  void apply(const informer::update& update) {
    auto& table = tables[update.type];
    informer::apply(table, update);
    (update.type == policies::webhooks::mutating_type ? mutating : validating) = policies::webhooks::webhooks_of(table);
  }
  /// Before, a write could pass a webhook by.
  [[nodiscard]] bool complete() const { return tables.size() == types().size(); }
  [[nodiscard]] bool empty() const noexcept { return mutating.empty() && validating.empty(); }

  std::vector<policies::webhooks::webhook_ptr> mutating, validating;
  std::map<api::group_resource, api::object_table> tables;
};

} // namespace troupe::actors::apiserver
