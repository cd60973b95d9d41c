#include "policies/api/views/storage_v1.hpp"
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
  constexpr field_path root;
  check_driver(out, field_path("provisioner"), api::string_at(body, {"provisioner"}));
  check_parameters(out, api::object_at(body, {"parameters"}));
  check_optional_one_of(out, root, body, "reclaimPolicy", {"Delete", "Retain"});
  check_one_of(out, field_path("volumeBindingMode"), api::string_at(body, {"volumeBindingMode"}),
               {"Immediate", "WaitForFirstConsumer"});
  constexpr field_path list("allowedTopologies");
  for (const auto& [at, term] : objects_in(list, api::array_at(body, {"allowedTopologies"})))
    for (const auto& [entry, expression] : objects_in(at, term, "matchLabelExpressions")) {
      auto values_at = entry / "values";
      auto key = api::string_at(expression, {"key"});
      auto* values = api::array_at(expression, {"values"});
      if (!values || values->empty()) out.required(values_at);
      std::set<std::string_view> seen;
      for (const auto& [value_at, value] : strings_in(values_at, values))
        if (!seen.insert(value).second) out.duplicate(value_at, value);
      out.invalid(entry / "key", key, is_qualified_name(key));
    }
}

void check_storage_class_update(report& out, const json::object& body, const json::object& old) {
  for (std::string_view name : {"parameters", "provisioner", "reclaimPolicy", "volumeBindingMode"})
    check_immutable(out, field_path(name), body.if_contains(name), old.if_contains(name));
}

void warn_storage_class(texts& out, const change& c) {
  constexpr field_path all("allowedTopologies");
  for (const auto& [one, term] : objects_in(all, api::array_at(c.body, {"allowedTopologies"})))
    for (const auto& [at, e] : objects_in(one, term, "matchLabelExpressions"))
      if (auto advice = label_advice(api::string_at(e, {"key"})); !advice.empty()) say(out, at / "key", advice);
}

json::value class_name(const row& r) {
  std::string out(string_at(r.body, {"metadata", "name"}));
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
