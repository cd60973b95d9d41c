#pragma once
#include "actors/framework/informer/interface.hpp"
#include "policies/apiserver/admission_policy/policy.hpp"
#include "policies/apiserver/webhooks/webhook.hpp"
#include <map>

namespace troupe::actors::apiserver {

/// What a cluster has added to admission: a webhook, or else a policy with its binding.
struct admitter {
  policies::webhooks::webhook_ptr hook;
  policies::admission_policy::bound_policy_ptr policy;
  bool is_static = false; ///< It comes from a manifest, and also applies to admission policies and webhooks.

  /// As those of `request_match`.
  [[nodiscard]] const policies::schema::descriptor* wanted_version(const policies::webhooks::subject& of,
                                                                   const policies::schema::registry& types) const;
  [[nodiscard]] bool selects(const policies::webhooks::subject& of, const api::object* object, const api::object* old,
                             const api::object* home) const;
  /// It runs once more if the object changes after it.
  [[nodiscard]] bool reinvoked() const;
};

/// A worker's copy of them, kept by the informers of their objects.
struct admitter_view {
  /// The types whose informers feed it.
  [[nodiscard]] static const std::vector<api::group_resource>& types();
  [[nodiscard]] static bool takes(const api::group_resource& type) { return type.group == types().front().group; }

  /// Call this once, before the first update.
  void add_static(const std::vector<api::object_ptr>& manifests);
  void apply(const informer::update& update);
  /// Before, a write could pass one by.
  [[nodiscard]] bool complete() const { return brought.size() == types().size(); }
  [[nodiscard]] bool empty() const noexcept { return mutating.empty() && validating.empty(); }

  std::vector<admitter> mutating, validating; ///< Policies come before webhooks, and static ones first among each.
  std::map<api::group_resource, api::object_table> brought;
};

} // namespace troupe::actors::apiserver
