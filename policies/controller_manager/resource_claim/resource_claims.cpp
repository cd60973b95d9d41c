#include "policies/controller_manager/resource_claim/resource_claims.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/editors/resource_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

constexpr std::string_view entry_annotation = "resource.kubernetes.io/pod-claim-name";

/// Whether the pod will never run again.
bool needs_no_devices(corev1::pod pod) {
  return api::is_terminal(pod) || (pod.deleting() && pod.spec().node_name().empty());
}

/// Both names are shortened alike where the server would cut the second one off.
std::string claim_name_prefix(std::string_view pod, std::string_view entry) {
  constexpr std::size_t room = 56;
  auto length = std::max(pod.size() + entry.size(), room);
  auto first = pod.substr(0, std::max<std::size_t>(1, pod.size() * room / length));
  if (first.ends_with('.')) first.remove_suffix(1);
  return fmt::format("{}-{}-", first, entry.substr(0, entry.size() * room / length));
}

json::object claim_from_template(const api::object& pod, const dra::pod_claim& entry, const api::object& pattern) {
  const auto from = resourcev1::resource_claim_template(pattern).spec();
  json::object body;
  const resourcev1::resource_claim_editor claim(body);
  claim.set_api_version("resource.k8s.io/v1").set_kind("ResourceClaim");
  claim.metadata().set_generate_name(claim_name_prefix(pod.name(), entry.name)).set_namespace(pod.ns());
  copy_labels_and_annotations(from.metadata(), body);
  claim.metadata().set_in_annotations(entry_annotation, entry.name);
  if (from.spec()) claim.set_spec(from.spec());
  add_owner(body, controller_reference(pod, "v1", "Pod"));
  return body;
}

api::object_ptr claim_made_for(const api::object& pod, std::string_view entry, const api::object_table& claims) {
  for (auto& claim : claims.controlled_by(pod.ns(), pod.uid()))
    if (annotation_of(*claim, entry_annotation) == entry) return claim;
  return nullptr;
}

void name_claim_in_status(json::object& pod, std::string_view entry, std::string_view claim) {
  json::array statuses;
  const auto status = corev1::pod_editor(pod).status();
  for (const auto each : status.view().resource_claim_statuses())
    if (each.name() != entry) statuses.push_back(each.document());
  status.set_resource_claim_statuses(statuses).add_to_resource_claim_statuses().set_name(entry).set_resource_claim_name(
      claim);
}

void reserve_for_bound_pod(batch& out, const api::object& pod, const dra::pod_claim& entry, const api::object& claim) {
  if (corev1::pod(pod).spec().node_name().empty() || !dra::allocation_of(claim) || claim.deleting() ||
      dra::is_reserved_for(claim, pod.uid()) || !dra::check_claim_owner(pod, entry, claim))
    return;
  auto body = editable(claim);
  resourcev1::resource_claim_editor(body).status().add_to_reserved_for(dra::user_reference(pod));
  out.push_back(update(dra::claims_type, std::move(body), "status"));
}

/// Whether the pod that a reference names is done. Of one that is not seen the API is asked first, by a step in `ask`.
bool is_done_with_claim(const api::object_table& pods, const std::string& ns, std::string_view name,
                        std::string_view uid, batch& ask) {
  step question;
  question.what = action::confirm_gone;
  question.type = {"", "pods"};
  question.key = {ns, std::string(name)};
  question.uid = uid;
  if (auto pod = pods.find(question.key); pod && pod->uid() == question.uid) return needs_no_devices(*pod);
  ask.push_back(std::move(question));
  return true;
}

} // namespace

plan plan_pod_resource_claims(const resource_claims_view& view, const api::object_key& key) {
  plan out;
  auto pod = view.pods.find(key);
  if (!pod || pod->deleting() || api::is_terminal(*pod)) return out;
  batch writes;
  std::optional<json::object> named;
  for (auto& entry : dra::claims_of(pod->body())) {
    auto claim = view.claims.find({key.ns, std::string(entry.claim)});
    if (claim) reserve_for_bound_pod(writes, *pod, entry, *claim);
    if (entry.from_template.empty() || (claim && controlled_by(*claim, pod->uid()))) continue;
    auto failed = [&](std::string_view why) {
      return event{pod, true, "FailedResourceClaimCreation", fmt::format("PodResourceClaim {}: {}", entry.name, why)};
    };
    if (auto made = claim_made_for(*pod, entry.name, view.claims)) {
      if (!named) named = editable(*pod);
      name_claim_in_status(*named, entry.name, made->name());
    } else if (auto pattern = view.templates.find({key.ns, std::string(entry.from_template)})) {
      if (!entry.claim.empty() && !claim) { // A new leader may see the pod's status before the claim.
        step question;
        question.what = action::confirm_gone;
        question.type = dra::claims_type;
        question.key = {key.ns, std::string(entry.claim)};
        out.then(std::move(question));
      }
      writes.push_back(create(dra::claims_type, claim_from_template(*pod, entry, *pattern)));
      writes.back().on_failure = failed("{error}");
    } else {
      out.events.push_back(failed(fmt::format("resource claim template \"{}\": not found", entry.from_template)));
    }
  }
  if (named) writes.push_back(update({"", "pods"}, std::move(*named), "status"));
  out.then(std::move(writes));
  return out;
}

plan plan_resource_claim(const resource_claims_view& view, const api::object_key& key) {
  plan out;
  auto claim = view.claims.find(key);
  if (!claim) return out;
  batch ask;
  json::array users;
  const auto reserved = resourcev1::resource_claim(*claim).status().reserved_for();
  for (auto& each : reserved.document()) {
    const resourcev1::resource_claim_consumer_reference user = each;
    const bool pod = user.api_group().empty() && user.resource() == "pods";
    if (!pod || !is_done_with_claim(view.pods, key.ns, user.name(), user.uid(), ask)) users.push_back(each);
  }
  // What somebody else has allocated is for that one to give back.
  const bool ours = metadata_of(*claim).finalizers().contains(dra::finalizer), unused = users.empty();
  const bool ends = ours && unused && claim->deleting();
  const auto owner = controller_of(*claim);
  if (users.size() < reserved.size() || (ends && dra::allocation_of(*claim))) {
    auto body = editable(*claim);
    const auto status = resourcev1::resource_claim_editor(body).status();
    unused ? status.clear_reserved_for() : status.set_reserved_for(users);
    if (unused && ours) status.clear_allocation();
    out.then(std::move(ask));
    out.then(update(dra::claims_type, std::move(body), "status"));
  } else if (ends) {
    auto body = editable(*claim);
    remove_finalizer(body, dra::finalizer);
    out.then(update(dra::claims_type, std::move(body)));
  } else if (unused && !claim->deleting() && owner.kind() == "Pod" &&
             (claim->annotations().contains(entry_annotation) || dra::is_extended_claim(*claim))) {
    // That of a pod that is gone is the garbage collector's.
    if (is_done_with_claim(view.pods, key.ns, owner.name(), owner.uid(), ask) && ask.empty())
      out.then(remove(dra::claims_type, *claim));
  }
  return out;
}

} // namespace troupe::policies::controllers
