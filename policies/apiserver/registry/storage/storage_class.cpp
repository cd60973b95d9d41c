#include "policies/api/views/storage_v1.hpp"
#include "policies/apiserver/fields/storage_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/storage/class_parameters.hpp"
#include <set>

namespace troupe::policies::kinds {

namespace {

void set_storage_class(json::object& body) {
  fill_absent(body, "reclaimPolicy", "Delete");
  fill_absent(body, "volumeBindingMode", "Immediate");
}

void check_storage_class(report& out, const json::object& body) {
  const auto root = storagev1::storage_class_field(body);
  check_driver(out, root.provisioner());
  check_parameters(out, root.parameters().if_object());
  check_optional_one_of(out, root.reclaim_policy(), {"Delete", "Retain"});
  check_one_of(out, root.volume_binding_mode(), {"Immediate", "WaitForFirstConsumer"});
  for (const auto& term : root.allowed_topologies())
    for (const auto& expression : term.match_label_expressions()) {
      if (expression.values().empty()) out.required(expression.values());
      std::set<std::string_view> seen;
      for (const auto& value : expression.values())
        if (!seen.insert(*value).second) out.duplicate(value);
      check_format(out, expression.key(), is_qualified_name);
    }
}

void check_storage_class_update(report& out, const json::object& body, const json::object& old) {
  for (std::string_view name : {"parameters", "provisioner", "reclaimPolicy", "volumeBindingMode"})
    check_immutable(out, field_path(name), body.if_contains(name), old.if_contains(name));
}

void warn_storage_class(texts& out, const change& c) {
  for (const auto& term : storagev1::storage_class_field(c.body).allowed_topologies())
    for (const auto& expression : term.match_label_expressions())
      if (auto advice = label_advice(*expression.key()); !advice.empty()) say(out, expression.key(), advice);
}

json::value class_name(const row& r) {
  std::string out(storagev1::storage_class(r.body).name());
  for (auto key : {"storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class"})
    if (string_at(r.body, {"metadata", "annotations", key}) == "true") return json::value(out + " (default)");
  return json::value(out);
}

constexpr column storage_class_columns[] = {
    {"Name", "string", "name", 0, "Name of the object.", class_name},
    {"Provisioner", "string", "", 0, "Provisioner that creates the volumes.",
     cell([](storagev1::storage_class object) { return object.provisioner(); })},
    {"ReclaimPolicy", "string", "", 0, "Reclaim policy of new volumes.",
     cell([](storagev1::storage_class object) { return non_empty_or(object.reclaim_policy(), "Delete"); })},
    {"VolumeBindingMode", "string", "", 0, "When claims are provisioned and bound.",
     cell([](storagev1::storage_class object) { return non_empty_or(object.volume_binding_mode(), "Immediate"); })},
    {"AllowVolumeExpansion", "string", "", 0, "Whether volumes can be expanded.",
     cell([](storagev1::storage_class object) { return object.allow_volume_expansion().value_or(false); })},
    age_column,
};

} // namespace

kind storage_class_kind() {
  return {.defaults = set_storage_class,
          .valid = {.always = check_storage_class, .update = check_storage_class_update},
          .warn = warn_storage_class,
          .columns = table_columns<storage_class_columns>};
}

} // namespace troupe::policies::kinds
