#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/api/editors/apps_v1.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/deployment/deployment_state.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <tuple>
#include <vector>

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

/// A strategic merge patch that brings the pod template back; `kubectl rollout undo` sends it as it is.
json::value revision_data(const json::object& pod_template) {
  json::object replaced(pod_template, json::storage_ptr());
  replaced["$patch"] = "replace";
  // kubectl compares revisions byte by byte with the output of Go's encoder, which sorts the keys.
  return api::sorted_by_key(json::object{{"spec", json::object{{"template", std::move(replaced)}}}});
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

namespace {

namespace json = boost::json;

class fnv1a {
public:
  void add(std::string_view bytes) noexcept {
    for (unsigned char c : bytes)
      value_ = (value_ ^ c) * 1099511628211u;
  }
  [[nodiscard]] std::uint64_t value() const noexcept { return value_; }

private:
  std::uint64_t value_ = 14695981039346656037u;
};

bool empty(const json::value& v) {
  if (v.is_null()) return true;
  if (auto* list = v.if_array()) return list->empty();
  auto* object = v.if_object();
  return object && std::ranges::all_of(*object, [](auto& m) { return empty(m.value()); });
}

void add(fnv1a& hash, const json::value& v) {
  if (auto* object = v.if_object()) {
    hash.add("{");
    for (auto* m : api::members_by_key(*object)) {
      if (empty(m->value())) continue;
      hash.add(json::serialize(json::value(m->key())));
      hash.add(":");
      add(hash, m->value());
      hash.add(",");
    }
    hash.add("}");
  } else if (auto* list = v.if_array()) {
    hash.add("[");
    for (auto& item : *list) {
      add(hash, item);
      hash.add(",");
    }
    hash.add("]");
  } else {
    hash.add(json::serialize(v));
  }
}

json::object without_hash(const json::object& pod_template) {
  json::object out(pod_template, json::storage_ptr());
  corev1::pod_template_spec_editor(out).metadata().erase_from_labels(template_hash_label);
  return out;
}

std::string ten_digits(std::uint64_t number, std::string_view alphabet) {
  std::string out;
  for (int i = 0; i < 10; ++i, number /= alphabet.size())
    out += alphabet[number % alphabet.size()];
  return out;
}

} // namespace

std::string template_hash(const json::object& pod_template, std::optional<std::int64_t> collisions,
                          std::span<const api::object_ptr> pods) {
  fnv1a hash;
  add(hash, json::value(without_hash(pod_template)));
  if (collisions) hash.add(fmt::format("#{}", *collisions));
  auto legacy = ten_digits(hash.value(), "bcdfghjklmnpqrstvwxz2456789");
  for (const auto& pod : pods)
    if (label_of(*pod, template_hash_label) == legacy || label_of(*pod, revision_hash_label).ends_with(legacy))
      return legacy;
  // The number always has ten digits, because some collectors do not recognize a short hash.
  constexpr std::uint64_t lowest = 1'000'000'000, limit = std::uint64_t{1} << 32;
  auto out = ten_digits(lowest + hash.value() % (limit - lowest), "456789bcdf");
  std::ranges::reverse(out);
  return out;
}

std::string name_with_hash(std::string_view owner, std::string_view hash) {
  constexpr std::size_t name_max = 253;
  owner = owner.substr(0, name_max - 1 - hash.size());
  if (owner.ends_with('.')) owner.remove_suffix(1);
  return fmt::format("{}-{}", owner, hash);
}

bool same_template(const json::object& a, const json::object& b) {
  return schema::equal(schema::builtin_type("core.v1.PodTemplateSpec"), without_hash(a), without_hash(b));
}

namespace {

const schema::type_info& template_type() {
  static const auto& type = schema::builtin_type("core.v1.PodTemplateSpec");
  return type;
}

/// Sums the hashes of the paths of all pointer fields that are set. The sum is stored, so it must not depend on the
/// order of members, or on fields that a later schema adds.
std::uint64_t hash_pointers(const json::value& value, const schema::value_info& shape, std::uint64_t path) {
  std::uint64_t sum = 0;
  if (value.is_array() && shape.element)
    for (const auto& item : value.get_array()) {
      path = schema::fingerprint(",", path);
      sum += hash_pointers(item, *shape.element, path);
    }
  if (!value.is_object() || !shape.type) return sum;
  for (const auto& member : value.get_object()) {
    const auto* field = shape.type->find(member.key());
    if (!field || member.value().is_null()) continue;
    const auto below = schema::fingerprint(member.key(), path);
    sum += (field->pointer ? below : 0) + hash_pointers(member.value(), field->value, below);
  }
  return sum;
}

/// Unlike `template_hash` alone, the digest depends on pointers to empty structs.
std::string template_digest(const json::object& pod_template) {
  schema::value_info shape;
  shape.type = &template_type();
  return fmt::format("{}-{:x}", template_hash(pod_template, std::nullopt), hash_pointers(pod_template, shape, 1));
}

std::int64_t revision_number(const api::object& revision) {
  if (!data_of_revision(revision).is_null()) return number_of_revision(revision);
  return troupe::text::parse_integer<std::int64_t>(annotation_of(revision, revision_annotation)).value_or(0);
}

const json::object& stored_template(const api::object& revision) {
  const auto& data = data_of_revision(revision);
  return (data.is_null() ? appsv1::replica_set(revision) : appsv1::replica_set(data)).spec().template_().document();
}

bool same_spec(const api::object& revision, const json::object& pod_template) {
  return schema::equal_at(template_type(), stored_template(revision), pod_template, {"spec"}, schema::equality::stored);
}

bool same_metadata(const api::object& revision, const json::object& pod_template) {
  const auto metadata_in = [&](corev1::pod_template_spec from) {
    json::object out{{"metadata", from.metadata().document()}};
    // The hash label of a ReplicaSet's template is not part of the Deployment's template.
    if (data_of_revision(revision).is_null())
      corev1::pod_template_spec_editor(out).metadata().erase_from_labels(template_hash_label);
    return out;
  };
  return schema::equal(template_type(), metadata_in(stored_template(revision)), metadata_in(pod_template));
}

bool differs_only_in_empty_objects(const api::object& revision, const json::object& pod_template) {
  const auto *own = stored_template(revision).if_contains("spec"), *wanted = pod_template.if_contains("spec");
  return own && wanted && api::semantically_equal(*own, *wanted) && !same_spec(revision, pod_template) &&
         same_metadata(revision, pod_template);
}

} // namespace

json::object pod_template_of(const api::object& revision) {
  json::object out(stored_template(revision), json::storage_ptr());
  out.erase("$patch");
  return out;
}

bool matches_template(const api::object& revision, const json::object& pod_template) {
  if (same_spec(revision, pod_template) && same_metadata(revision, pod_template)) return true;
  const auto digest = annotation_of(revision, equivalent_template_annotation);
  return !digest.empty() && digest == template_digest(pod_template);
}

batch record_equivalent_templates(const api::object_ptr& workload, const api::group_resource& type,
                                  const std::vector<api::object_ptr>& revisions) {
  // All workload kinds have the template and the observed generation in the same place.
  const appsv1::deployment view = *workload;
  const auto& wanted = view.spec().template_().document();
  const bool observed = view.status().observed_generation() >= workload->generation();
  batch out;
  for (const auto& revision : revisions) {
    if (!annotation_of(*revision, equivalent_template_annotation).empty()) continue;
    if (!differs_only_in_empty_objects(*revision, wanted)) continue;
    const auto is_later = [&](const auto& each) { return revision_number(*each) > revision_number(*revision); };
    const bool keeps_pods = observed && std::ranges::none_of(revisions, is_later);
    auto body = editable(*revision);
    edit_metadata(body).set_in_annotations(equivalent_template_annotation,
                                           keeps_pods ? template_digest(wanted) : "none");
    out.push_back(update(type, std::move(body)));
    if (keeps_pods)
      out.back().on_success = event{workload, true, "TemplateNotRolledOut",
                                    "An earlier release did not roll out a change to an empty field of the pod "
                                    "template. To apply it, run 'kubectl rollout restart'."};
  }
  return out;
}

} // namespace troupe::policies::controllers
