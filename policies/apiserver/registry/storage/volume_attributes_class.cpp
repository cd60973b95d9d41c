#include "policies/api/views/storage_v1.hpp"
#include "policies/apiserver/fields/storage_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/storage/class_parameters.hpp"

namespace troupe::policies::kinds {

namespace {

void check_volume_attributes_class(report& out, const json::object& body) {
  const auto root = storagev1::volume_attributes_class_field(body);
  check_driver(out, root.driver_name());
  if (root.parameters().document().empty()) out.required(root.parameters(), "must contain at least one key/value pair");
  check_parameters(out, root.parameters().if_object());
}

void check_volume_attributes_class_update(report& out, const json::object& body, const json::object& old) {
  for (std::string_view name : {"driverName", "parameters"})
    if (!same(body, old, name)) out.forbidden(field_path(name), "updates to " + std::string(name) + " are forbidden.");
}

constexpr column attributes_class_columns[] = {
    name_column,
    {"DriverName", "string", "", 0, "Driver that the attributes apply to.",
     cell([](storagev1::volume_attributes_class object) { return object.driver_name(); })},
    age_column,
};

} // namespace

kind volume_attributes_class_kind() {
  return {.valid = {.always = check_volume_attributes_class, .update = check_volume_attributes_class_update},
          .columns = table_columns<attributes_class_columns>};
}

} // namespace troupe::policies::kinds
