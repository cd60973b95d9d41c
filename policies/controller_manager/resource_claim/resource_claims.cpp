#include "policies/controller_manager/resource_claim/resource_claims.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/api/list_at.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

constexpr std::string_view entry_annotation = "resource.kubernetes.io/pod-claim-name";

/// Whether the pod will never run again.
bool needs_no_devices(const api::object& pod) {
  return is_finished(pod) || (pod.deleting() && api::string_at(pod.spec(), {"nodeName"}).empty());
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
  json::object body{{"apiVersion", "resource.k8s.io/v1"}, {"kind", "ResourceClaim"}};
  auto& metadata = api::ensure_object(body, {"metadata"});
  metadata["generateName"] = claim_name_prefix(pod.name(), entry.name);
  metadata["namespace"] = pod.ns();
  for (std::string_view member : {"labels", "annotations"})
    if (auto* value = api::find(pattern.spec(), {"metadata", member})) metadata[member] = *value;
  api::ensure_object(metadata, {"annotations"})[entry_annotation] = entry.name;
  if (auto* spec = api::find(pattern.spec(), {"spec"})) body["spec"] = *spec;
  add_owner(body, controller_reference(pod, "v1", "Pod"));
  return body;
}

api::object_ptr claim_made_for(const api::object& pod, std::string_view entry, const api::object_table& claims) {
  for (auto& claim : claims.controlled_by(pod.ns(), pod.uid()))
    if (api::string_at(claim->annotations(), {entry_annotation}) == entry) return claim;
  return nullptr;
}

void name_claim_in_status(json::object& pod, std::string_view entry, std::string_view claim) {
  json::array statuses;
  for (auto& each : dra::list_at(pod, {"status", "resourceClaimStatuses"}))
    if (api::string_at(each, {"name"}) != entry) statuses.push_back(each);
  statuses.push_back(json::object{{"name", entry}, {"resourceClaimName", claim}});
  api::set_at(pod, {"status", "resourceClaimStatuses"}, std::move(statuses));
}

void reserve_for_bound_pod(batch& out, const api::object& pod, const dra::pod_claim& entry, const api::object& claim) {
  if (api::string_at(pod.spec(), {"nodeName"}).empty() || !dra::allocation_of(claim) || claim.deleting() ||
      dra::is_reserved_for(claim, pod.uid()) || !dra::foreign_claim(pod, entry, claim).empty())
    return;
  json::array users(dra::users_of(claim), json::storage_ptr());
  users.push_back(dra::user_reference(pod));
  auto body = editable(claim);
  api::set_at(body, {"status", "reservedFor"}, std::move(users));
  out.push_back(update(dra::claims_type, std::move(body), "status"));
}

/// Whether the pod that a reference names is done. Of one that is not seen the API is asked first, by a step in `ask`.
bool is_done_with_claim(const api::object_table& pods, const std::string& ns, const json::object& reference,
                        batch& ask) {
  step question;
  question.what = action::confirm_gone;
  question.type = {"", "pods"};
  question.key = {ns, std::string(api::string_at(reference, {"name"}))};
  question.uid = api::string_at(reference, {"uid"});
  if (auto pod = pods.find(question.key); pod && pod->uid() == question.uid) return needs_no_devices(*pod);
  ask.push_back(std::move(question));
  return true;
}

} // namespace

plan plan_pod_resource_claims(const resource_claims_view& view, const api::object_key& key) {
  plan out;
  auto pod = view.pods.find(key);
  if (!pod || pod->deleting() || is_finished(*pod)) return out;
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
  for (auto& user : dra::users_of(*claim)) {
    bool pod = api::string_at(user, {"apiGroup"}).empty() && api::string_at(user, {"resource"}) == "pods";
    if (!pod || !is_done_with_claim(view.pods, key.ns, user.get_object(), ask)) users.push_back(user);
  }
  // What somebody else has allocated is for that one to give back.
  const bool ours = api::has_finalizer(claim->metadata(), dra::finalizer), unused = users.empty();
  const bool ends = ours && unused && claim->deleting();
  auto* owner = claim->controller_owner();
  if (users.size() < dra::users_of(*claim).size() || (ends && dra::allocation_of(*claim))) {
    auto body = editable(*claim);
    api::set_at(body, {"status", "reservedFor"}, std::move(users));
    if (unused) api::erase_at(body, {"status", "reservedFor"});
    if (unused && ours) api::erase_at(body, {"status", "allocation"});
    out.then(std::move(ask));
    out.then(update(dra::claims_type, std::move(body), "status"));
  } else if (ends) {
    auto body = editable(*claim);
    auto& names = api::ensure_object(body, {"metadata"})["finalizers"].as_array();
    names.erase(std::find(names.begin(), names.end(), json::value(dra::finalizer)));
    out.then(update(dra::claims_type, std::move(body)));
  } else if (unused && !claim->deleting() && owner && api::string_at(*owner, {"kind"}) == "Pod" &&
             claim->annotations().contains(entry_annotation)) {
    // That of a pod that is gone is the garbage collector's.
    if (is_done_with_claim(view.pods, key.ns, *owner, ask) && ask.empty()) out.then(remove(dra::claims_type, *claim));
  }
  return out;
}

} // namespace troupe::policies::controllers
