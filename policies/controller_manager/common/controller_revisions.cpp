#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/api/editors/apps_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/template_hash.hpp"
#include "policies/controller_manager/common/template_match.hpp"
#include <algorithm>
#include <tuple>

namespace troupe::policies::controllers {

namespace {

json::object new_revision(const claimant& who, corev1::pod_template_spec pod_template, const json::value& data,
                          std::string_view hash_label, const std::string& hash, std::int64_t number) {
  json::object body;
  const appsv1::controller_revision_editor revision(body);
  const auto metadata = revision.set_api_version("apps/v1").set_kind("ControllerRevision").metadata();
  metadata.set_name(name_with_hash(who.owner.name(), hash)).set_namespace(who.owner.ns());
  // The annotations include the change cause, which `kubectl rollout history` shows.
  if (!who.owner.annotations().empty()) metadata.set_annotations(who.owner.annotations());
  metadata.set_labels(pod_template.metadata().labels()).set_in_labels(hash_label, hash);
  revision.set_data(data).set_revision(number);
  add_owner(body, controller_reference(who.owner, who.api_version, who.kind));
  return body;
}

} // namespace

revision_list revisions_of(const claimant& who, const api::label_selector& selector,
                           const api::object_table& revisions) {
  auto& owner = who.owner;
  revision_list out;
  out.all = owned_and_orphans(revisions, owner);
  std::erase_if(out.all, [&](auto& r) { return !selector.matches(r->labels()); });
  std::ranges::sort(out.all, {}, [](auto& r) {
    return std::tuple(number_of_revision(*r), metadata_of(*r).creation_timestamp(), r->name());
  });
  for (auto& r : out.all) {
    if (r->controller_owner() || r->deleting() || owner.deleting()) continue;
    auto body = editable(*r);
    add_owner(body, controller_reference(owner, who.api_version, who.kind));
    out.adoptions.push_back(update(revisions_type, std::move(body)));
  }
  return out;
}

std::int64_t number_of_revision(const api::object& revision) {
  return appsv1::controller_revision(revision).revision();
}

const json::value& data_of_revision(const api::object& revision) {
  static const json::value none;
  auto* found = appsv1::controller_revision(revision).data();
  return found ? *found : none;
}

json::value revision_data(const json::object& pod_template) {
  json::object replaced(pod_template, json::storage_ptr());
  replaced["$patch"] = "replace";
  // kubectl compares revisions byte by byte with the output of Go's encoder, which sorts the keys.
  return api::sorted_by_key(json::object{{"spec", json::object{{"template", std::move(replaced)}}}});
}

revision_draft draft_revision(const claimant& who, const json::object& pod_template, std::string_view hash_label,
                              std::int64_t number, std::int64_t collisions, const api::object_table& revisions,
                              const std::vector<api::object_ptr>& pods) {
  auto data = revision_data(pod_template);
  for (;; ++collisions) {
    auto hash = template_hash(pod_template, collisions, pods);
    revision_draft out{new_revision(who, pod_template, data, hash_label, hash, number), collisions};
    auto taken = revisions.find(api::object_view(out.body).key());
    out.is_there = taken && matches_template(*taken, pod_template);
    if (!taken || out.is_there) return out;
  }
}

} // namespace troupe::policies::controllers
