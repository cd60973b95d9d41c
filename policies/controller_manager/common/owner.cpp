#include "policies/controller_manager/common/owner.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/text/formats.hpp"
#include <algorithm>
#include <iterator>

namespace troupe::policies::controllers {

using mutations::bug;

json::object controller_reference(const api::object& owner, std::string_view api_version, std::string_view kind) {
  return {{"apiVersion", api_version}, {"kind", kind},      {"name", owner.name()},
          {"uid", owner.uid()},        {"controller", true}, {"blockOwnerDeletion", true}};
}

bool controlled_by(const api::object& object, std::string_view uid) noexcept {
  const auto owner = controller_of(object);
  return owner && owner.uid() == uid;
}

void add_owner(json::object& body, metav1::owner_reference reference) {
  edit_metadata(body).add_to_owner_references(reference);
}

void drop_owner(json::object& body, std::string_view uid) {
  remove_owners(body, [uid](auto owner) { return owner.uid() == uid; });
}

json::object pod_from_template(corev1::pod_template_spec pod_template, const api::object& owner,
                               std::string_view api_version, std::string_view kind) {
  std::string prefix(owner.name());
  // The dash must not make the prefix of a long name invalid.
  if (validation::is_dns_subdomain(prefix + "-0").empty()) prefix += '-';
  json::object body;
  const corev1::pod_editor pod(body);
  pod.set_api_version("v1").set_kind("Pod").metadata().set_generate_name(prefix).set_namespace(owner.ns());
  copy_labels_and_annotations(pod_template.metadata(), body);
  if (const auto finalizers = pod_template.metadata().finalizers(); !finalizers.empty())
    pod.metadata().set_finalizers(finalizers);
  if (pod_template.spec()) pod.set_spec(pod_template.spec());
  add_owner(body, controller_reference(owner, api_version, kind));
  return body;
}

std::vector<api::object_ptr> owned_and_orphans(const api::object_table& table, const api::object& owner) {
  auto out = table.controlled_by(owner.ns(), owner.uid());
  std::ranges::move(table.without_controller(owner.ns()), std::back_inserter(out));
  return out;
}

bool is_new_orphan(const api::object* before, const api::object* after) {
  if (!after || after->controller_owner()) return false;
  return !before || before->controller_owner() || before->uid() != after->uid() ||
         !text::equal_json(before->labels(), after->labels());
}

bool may_select(const api::object& owner, const api::object& dependent) {
  for (const auto [key, value] : appsv1::replica_set(owner).spec().selector().match_labels())
    if (label_of(dependent, key) != value) return false;
  return true;
}

api::object_key uid_key(const api::object& owner) { return {std::string(owner.ns()), std::string(owner.uid())}; }

api::object_key controller_uid_key(const api::object& dependent) {
  return {std::string(dependent.ns()), std::string(controller_of(dependent).uid())};
}

claims claim(const claimant& who, const api::group_resource& type, const api::label_selector& selector,
             const std::vector<api::object_ptr>& candidates) {
  claims out;
  bool leaving = who.owner.deleting();
  std::size_t changes_max = steps_together_max;
  const auto change = [&](json::object body) {
    changes_max = copies_per_plan(body, changes_max);
    out.changes.push_back(update(type, std::move(body)));
  };
  for (auto& candidate : candidates) {
    const bool has_room = out.changes.size() < changes_max;
    bool selected = selector.matches(candidate->labels());
    const auto controller = controller_of(*candidate);
    bool own = controller && controller.uid() == who.owner.uid();
    if (controller && !own && !active(bug::foreign_adoption)) continue;
    if (own) {
      if (selected) {
        out.owned.push_back(candidate);
      } else if (!leaving && has_room) {
        auto body = editable(*candidate);
        drop_owner(body, who.owner.uid());
        change(std::move(body));
      }
    } else if (selected && !leaving && !candidate->deleting()) {
      out.owned.push_back(candidate);
      if (!has_room) continue;
      auto body = editable(*candidate);
      if (controller) drop_owner(body, controller.uid());
      add_owner(body, controller_reference(who.owner, who.api_version, who.kind));
      change(std::move(body));
    }
  }
  return out;
}

} // namespace troupe::policies::controllers
