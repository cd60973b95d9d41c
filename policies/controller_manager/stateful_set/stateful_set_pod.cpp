#include "policies/controller_manager/stateful_set/stateful_set_pod.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <unordered_map>
#include <unordered_set>

namespace troupe::policies::controllers {

namespace {

void set_stateful_labels(json::object& pod, const std::string& name, std::int64_t ordinal) {
  edit_metadata(pod).set_in_labels(pod_name_label, name).set_in_labels(pod_index_label, std::to_string(ordinal));
}

/// Name of a pod's claim that is made from the template of this name.
std::string stateful_claim_name(const api::object& set, std::string_view claim_template, std::int64_t ordinal) {
  return fmt::format("{}-{}-{}", claim_template, set.name(), ordinal);
}

/// The claims take the place of volumes that the template calls the same.
void set_stateful_volumes(const api::object& set, json::object& pod, std::int64_t ordinal) {
  const auto claims = appsv1::stateful_set(set).spec().volume_claim_templates();
  if (claims.empty()) return;
  const auto spec = corev1::pod_editor(pod).spec();
  const json::array before = spec.view().volumes().document();
  spec.clear_volumes();
  std::unordered_set<std::string_view> replaced;
  for (const auto claim : claims) {
    replaced.insert(claim.name());
    const auto source = spec.add_to_volumes().set_name(claim.name()).persistent_volume_claim();
    source.set_claim_name(stateful_claim_name(set, claim.name(), ordinal));
  }
  for (const corev1::volume volume : before)
    if (!replaced.contains(volume.name())) spec.add_to_volumes(volume);
}

} // namespace

std::optional<stateful_identity> stateful_identity_of(std::string_view pod_name) noexcept {
  auto dash = pod_name.rfind('-');
  if (dash == pod_name.npos) return std::nullopt;
  auto digits = pod_name.substr(dash + 1);
  const auto ordinal = troupe::text::parse_integer<std::int32_t>(digits);
  if (!ordinal || (digits.size() > 1 && digits.front() == '0')) return std::nullopt;
  return stateful_identity{pod_name.substr(0, dash), *ordinal};
}

std::string stateful_pod_name(const api::object& set, std::int64_t ordinal) {
  return fmt::format("{}-{}", set.name(), ordinal);
}

ordinal_range ordinals_of(appsv1::stateful_set set) noexcept {
  return {set.spec().ordinals().start(), set.spec().replicas().value_or(1)};
}

json::object stateful_pod(const api::object& set, corev1::pod_template_spec pod_template, std::string_view revision,
                          std::int64_t ordinal) {
  auto name = stateful_pod_name(set, ordinal);
  auto body = pod_from_template(pod_template, set, "apps/v1", "StatefulSet");
  edit_metadata(body).set_name(name);
  set_stateful_labels(body, name, ordinal);
  edit_metadata(body).set_in_labels(revision_hash_label, revision);
  corev1::pod_editor(body).spec().set_hostname(name).set_subdomain(appsv1::stateful_set(set).spec().service_name());
  set_stateful_volumes(set, body, ordinal);
  return body;
}

bool has_stateful_labels(const api::object& pod) noexcept { return label_of(pod, pod_name_label) == pod.name(); }

bool has_stateful_volumes(const api::object& set, const api::object& pod) {
  auto identity = stateful_identity_of(pod.name());
  std::unordered_map<std::string_view, std::string_view> claim_by_volume;
  for (const auto volume : corev1::pod(pod).spec().volumes())
    claim_by_volume.emplace(volume.name(), volume.persistent_volume_claim().claim_name());
  return identity && std::ranges::all_of(appsv1::stateful_set(set).spec().volume_claim_templates(), [&](auto claim) {
           return claim_by_volume[claim.name()] == stateful_claim_name(set, claim.name(), identity->ordinal);
         });
}

json::object corrected_stateful_pod(const api::object& set, const api::object& pod) {
  auto body = editable(pod);
  auto identity = stateful_identity_of(pod.name());
  if (!identity) return body;
  set_stateful_labels(body, std::string(pod.name()), identity->ordinal);
  if (!has_stateful_volumes(set, pod)) set_stateful_volumes(set, body, identity->ordinal);
  return body;
}

namespace {

/// `persistentVolumeClaimRetentionPolicy`.
struct claim_retention {
  bool goes_with_set = false;
  bool goes_when_scaled = false;
  explicit claim_retention(appsv1::stateful_set set) {
    const auto policy = set.spec().persistent_volume_claim_retention_policy();
    goes_with_set = policy.when_deleted() == "Delete";
    goes_when_scaled = policy.when_scaled() == "Delete";
  }
};

template <class Visit> void for_each_claim(const claim_user& user, Visit visit) {
  for (const auto claim : appsv1::stateful_set(*user.set).spec().volume_claim_templates())
    visit(claim.document(), stateful_claim_name(*user.set, claim.name(), user.ordinal));
}

/// The owner references of one claim, seen from one pod of a set.
class references {
public:
  references(const claim_user& user, const api::object& claim)
      : set_{"apps/v1", "StatefulSet", std::string(user.set->name()), std::string(user.set->uid())},
        pod_{"v1", "Pod", stateful_pod_name(*user.set, user.ordinal), user.pod ? std::string(user.pod->uid()) : ""},
        list_(metadata_of(claim).owner_references()) {}

  [[nodiscard]] bool to_set() const {
    return any([&](auto r) { return r.uid() == set_.uid; });
  }
  [[nodiscard]] bool to_pod() const {
    return !pod_.uid.empty() && any([&](auto r) { return r.uid() == pod_.uid; });
  }
  /// To a set or pod of the same name that was there before.
  [[nodiscard]] bool stale() const { return stale_set() || stale_pod(); }
  [[nodiscard]] bool stale_pod() const {
    return any([&](auto r) { return pod_.is_namesake(r); });
  }
  [[nodiscard]] bool to_other_controller() const {
    return stale() || any([&](auto r) { return !own(r) && r.controller().value_or(false); });
  }
  /// To the set or the pod, which do not control the claim though.
  [[nodiscard]] bool without_control() const {
    return any([&](auto r) { return own(r) && !r.controller().value_or(false); });
  }
  [[nodiscard]] bool own(metav1::owner_reference r) const { return set_.is_named(r) || pod_.is_named(r); }

private:
  struct owner {
    std::string api_version, kind, name, uid;
    bool is_named(metav1::owner_reference r) const {
      return r.api_version() == api_version && r.kind() == kind && r.name() == name;
    }
    bool is_namesake(metav1::owner_reference r) const { return is_named(r) && r.uid() != uid; }
  };
  template <class Test> bool any(Test test) const { return std::ranges::any_of(list_, test); }
  [[nodiscard]] bool stale_set() const {
    return any([&](auto r) { return set_.is_namesake(r); });
  }

  owner set_, pod_;
  api::list_view<metav1::owner_reference> list_;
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

json::object new_claim(const claim_user& user, const json::object& claim_template, const std::string& name) {
  json::object body(claim_template, json::storage_ptr());
  const corev1::persistent_volume_claim_editor claim(body);
  const auto metadata = claim.set_api_version("v1").set_kind("PersistentVolumeClaim").clear_status().metadata();
  metadata.set_name(name).set_namespace(user.set->ns());
  for (const auto [key, value] : appsv1::stateful_set(*user.set).spec().selector().match_labels())
    metadata.set_in_labels(key, value);
  add_wanted_owner(user, body);
  return body;
}

} // namespace

bool is_claim_of(const api::object& set, std::string_view claim_name) {
  auto identity = stateful_identity_of(claim_name);
  return identity && std::ranges::any_of(appsv1::stateful_set(set).spec().volume_claim_templates(), [&](auto claim) {
           return stateful_claim_name(set, claim.name(), identity->ordinal) == claim_name;
         });
}

batch missing_claims(const claim_user& user, const api::object_table& claims) {
  batch out;
  auto pod = stateful_pod_name(*user.set, user.ordinal);
  for_each_claim(user, [&](const json::object& claim_template, const std::string& name) {
    if (claims.find({std::string(user.set->ns()), name})) return;
    auto s = create(claims_type, new_claim(user, claim_template, name));
    s.on_success = event{user.set, false, "SuccessfulCreate",
                         fmt::format("Create Claim {} Pod {} in StatefulSet {} success", name, pod, user.set->name())};
    s.on_failure = event{user.set, true, "FailedCreate",
                         fmt::format("Create Claim {} for Pod {} in StatefulSet {} failed error: {{error}}", name, pod,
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
    bool begins = !user.pod || corev1::pod(*user.pod).status().phase() == "Pending";
    if (contested && (begins || !as_wanted))
      out.events.push_back({user.set, true, "ConflictingController",
                            fmt::format("PersistentVolumeClaim {} has a conflicting OwnerReference that acts as a "
                                        "managing controller, the retention policy is ignored for this claim", name)});
    if (as_wanted) return;
    auto body = editable(*claim);
    remove_owners(body, [&](auto owner) { return has.own(owner); });
    if (!contested) add_wanted_owner(user, body);
    auto s = update(claims_type, std::move(body));
    s.on_failure = event{user.set, true, "FailedUpdate",
                         fmt::format("Update Pod {} in StatefulSet {} failed error: could not update claim {} for "
                                     "delete policy ownerRefs: {{error}}",
                                     stateful_pod_name(*user.set, user.ordinal), user.set->name(), name)};
    out.changes.push_back(std::move(s));
  });
  return out;
}

} // namespace troupe::policies::controllers
