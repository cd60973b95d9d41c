#include "policies/controller_manager/stateful_set/stateful_set_claims.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/stateful_set/stateful_set_pod.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

using api::array_at, api::bool_at, api::object_at, api::string_at;

/// `persistentVolumeClaimRetentionPolicy`.
struct claim_retention {
  bool goes_with_set = false;
  bool goes_when_scaled = false;
  explicit claim_retention(const api::object& set) {
    auto* policy = object_at(set.spec(), {"persistentVolumeClaimRetentionPolicy"});
    if (!policy) return;
    goes_with_set = string_at(*policy, {"whenDeleted"}) == "Delete";
    goes_when_scaled = string_at(*policy, {"whenScaled"}) == "Delete";
  }
};

template <class Visit> void for_each_claim(const claim_user& user, Visit visit) {
  if (auto* templates = array_at(user.set->spec(), {"volumeClaimTemplates"}))
    for (auto& t : *templates)
      if (auto* claim_template = t.if_object())
        visit(*claim_template, stateful_claim_name(*user.set, string_at(t, {"metadata", "name"}), user.ordinal));
}

/// The owner references of one claim, seen from one pod of a set.
class references {
public:
  references(const claim_user& user, const api::object& claim)
    : set_{"apps/v1", "StatefulSet", std::string(user.set->name()), std::string(user.set->uid())},
      pod_{"v1", "Pod", stateful_pod_name(*user.set, user.ordinal), user.pod ? std::string(user.pod->uid()) : ""},
      list_(array_at(claim.metadata(), {"ownerReferences"})) {}

  [[nodiscard]] bool to_set() const { return any([&](auto& r) { return string_at(r, {"uid"}) == set_.uid; }); }
  [[nodiscard]] bool to_pod() const {
    return !pod_.uid.empty() && any([&](auto& r) { return string_at(r, {"uid"}) == pod_.uid; });
  }
  /// To a set or pod of the same name that was there before.
  [[nodiscard]] bool stale() const { return stale_set() || stale_pod(); }
  [[nodiscard]] bool stale_pod() const { return any([&](auto& r) { return pod_.is_namesake(r); }); }
  [[nodiscard]] bool to_other_controller() const {
    return stale() || any([&](auto& r) { return !own(r) && bool_at(r, {"controller"}); });
  }
  /// To the set or the pod, which do not control the claim though.
  [[nodiscard]] bool without_control() const {
    return any([&](auto& r) { return own(r) && !bool_at(r, {"controller"}); });
  }
  [[nodiscard]] bool own(const json::value& r) const { return set_.is_named(r) || pod_.is_named(r); }

private:
  struct owner {
    std::string api_version, kind, name, uid;
    bool is_named(const json::value& r) const {
      return string_at(r, {"apiVersion"}) == api_version && string_at(r, {"kind"}) == kind &&
             string_at(r, {"name"}) == name;
    }
    bool is_namesake(const json::value& r) const { return is_named(r) && string_at(r, {"uid"}) != uid; }
  };
  template <class Test> bool any(Test test) const { return list_ && std::ranges::any_of(*list_, test); }
  [[nodiscard]] bool stale_set() const { return any([&](auto& r) { return set_.is_namesake(r); }); }

  owner set_, pod_;
  const json::array* list_;
};

enum class claim_owner { nobody, set, pod };

claim_owner wanted_owner(const claim_user& user) {
  claim_retention policy(*user.set);
  bool leaves = !ordinals_of(*user.set).contains(user.ordinal);
  if (leaves && policy.goes_when_scaled) return claim_owner::pod;
  return policy.goes_with_set ? claim_owner::set : claim_owner::nobody;
}

/// With a policy of keeping everything, it does not matter who controls the claim.
bool is_contested(const claim_user& user, const references& has) {
  claim_retention policy(*user.set);
  return (policy.goes_with_set || policy.goes_when_scaled) && has.to_other_controller();
}

bool is_owned_as_wanted(const claim_user& user, const references& has) {
  // References to predecessors are the garbage collector's business: it deletes the claim or has a reason not to.
  if (has.stale()) return true;
  if (is_contested(user, has)) return !has.to_set() && !has.to_pod();
  auto wanted = wanted_owner(user);
  return !has.without_control() && has.to_set() == (wanted == claim_owner::set) &&
         has.to_pod() == (wanted == claim_owner::pod);
}

void add_wanted_owner(const claim_user& user, json::object& claim) {
  auto wanted = wanted_owner(user);
  if (wanted == claim_owner::set) add_owner(claim, controller_reference(*user.set, "apps/v1", "StatefulSet"));
  if (wanted == claim_owner::pod && user.pod) add_owner(claim, controller_reference(*user.pod, "v1", "Pod"));
}

void drop_own(json::object& claim, const references& has) {
  auto& metadata = api::ensure_object(claim, {"metadata"});
  auto* value = metadata.if_contains("ownerReferences");
  auto* list = value ? value->if_array() : nullptr;
  if (!list) return;
  list->erase(std::remove_if(list->begin(), list->end(), [&](auto& r) { return has.own(r); }), list->end());
  if (list->empty()) metadata.erase("ownerReferences");
}

json::object new_claim(const claim_user& user, const json::object& claim_template, const std::string& name) {
  json::object body(claim_template, json::storage_ptr());
  body["apiVersion"] = "v1";
  body["kind"] = "PersistentVolumeClaim";
  body.erase("status");
  api::set_at(body, {"metadata", "name"}, json::value(name));
  api::set_at(body, {"metadata", "namespace"}, json::value(user.set->ns()));
  if (auto* selected = object_at(user.set->spec(), {"selector", "matchLabels"}))
    for (auto& label : *selected) api::set_at(body, {"metadata", "labels", label.key()}, label.value());
  add_wanted_owner(user, body);
  return body;
}

} // namespace

bool is_claim_of(const api::object& set, std::string_view claim_name) {
  auto identity = stateful_identity_of(claim_name);
  auto* templates = array_at(set.spec(), {"volumeClaimTemplates"});
  return identity && templates && std::ranges::any_of(*templates, [&](auto& t) {
    return stateful_claim_name(set, string_at(t, {"metadata", "name"}), identity->ordinal) == claim_name;
  });
}

batch missing_claims(const claim_user& user, const api::object_table& claims) {
  batch out;
  auto pod = stateful_pod_name(*user.set, user.ordinal);
  for_each_claim(user, [&](const json::object& claim_template, const std::string& name) {
    if (claims.find({std::string(user.set->ns()), name})) return;
    auto s = create(claims_type, new_claim(user, claim_template, name));
    s.on_success = event{user.set, false, "SuccessfulCreate",
                         fmt::format("create Claim {} Pod {} in StatefulSet {} success", name, pod, user.set->name())};
    s.on_failure = event{user.set, true, "FailedCreate",
                         fmt::format("create Claim {} for Pod {} in StatefulSet {} failed error: {{error}}", name, pod,
                                     user.set->name())};
    out.push_back(std::move(s));
  });
  return out;
}

claim_obstacle obstacle_of(const claim_user& user, const api::object_table& claims) {
  claim_obstacle out;
  bool goes_when_scaled = claim_retention(*user.set).goes_when_scaled;
  for_each_claim(user, [&](const json::object&, const std::string& name) {
    auto claim = claims.find({std::string(user.set->ns()), name});
    if (!claim || !out.reason.empty()) return;
    if (goes_when_scaled && references(user, *claim).stale_pod())
      out = {fmt::format("pvc {} is being deleted with its previous pod", name), false};
    else if (claim->deleting())
      out = {fmt::format("pvc {} is being deleted", name), true};
  });
  return out;
}

claim_ownership own_claims(const claim_user& user, const api::object_table& claims) {
  claim_ownership out;
  for_each_claim(user, [&](const json::object&, const std::string& name) {
    auto claim = claims.find({std::string(user.set->ns()), name});
    if (!claim) return;
    references has(user, *claim);
    bool contested = is_contested(user, has), as_wanted = is_owned_as_wanted(user, has);
    // Of a pod that runs, this was said when it began.
    bool begins = !user.pod || string_at(user.pod->status(), {"phase"}) == "Pending";
    if (contested && (begins || !as_wanted))
      out.events.push_back({user.set, true, "ConflictingController",
                            fmt::format("PersistentVolumeClaim {} has a conflicting OwnerReference that acts as a "
                                        "managing controller, the retention policy is ignored for this claim", name)});
    if (as_wanted) return;
    auto body = editable(*claim);
    drop_own(body, has);
    if (!contested) add_wanted_owner(user, body);
    auto s = update(claims_type, std::move(body));
    s.on_failure = event{user.set, true, "FailedUpdate",
                         fmt::format("update Pod {} in StatefulSet {} failed error: could not update claim {} for "
                                     "delete policy ownerRefs: {{error}}",
                                     stateful_pod_name(*user.set, user.ordinal), user.set->name(), name)};
    out.changes.push_back(std::move(s));
  });
  return out;
}

} // namespace troupe::policies::controllers
