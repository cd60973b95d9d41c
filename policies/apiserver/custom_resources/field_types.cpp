#include "policies/apiserver/custom_resources/field_types.hpp"
#include "policies/api/schema/registry.hpp"
#include <algorithm>

namespace troupe::policies::custom_resources {

using schema::value_kind;

const schema::type_info& field_types::record_of(const structural& of) {
  static const auto& any_resource = *schema::registry::builtin().type(api::group_version_kind{"", "v1", "ConfigMap"});
  constexpr std::string_view common[] = {"apiVersion", "kind", "metadata"};
  auto& fields = fields_.emplace_back();
  for (auto& property : of.properties)
    if (!of.is_resource || std::ranges::find(common, property.name) == std::end(common))
      fields.push_back(field_of(property));
  if (of.is_resource)
    for (auto name : common)
      fields.push_back(*any_resource.find(name));
  std::ranges::sort(fields, {}, &schema::field_info::name);
  auto& out = types_.emplace_back();
  out.fields = fields;
  // An object that declares nothing takes anything, and pruning has the last word.
  out.open = of.keeps_unknown || of.properties.empty();
  out.atomic = api::string_at(*of.source, {"x-kubernetes-map-type"}) == "atomic";
  return out;
}

const schema::value_info* field_types::element_of(const structural* of) {
  if (!of) return nullptr;
  auto& marks = marks_.emplace_back(field_of(*of));
  auto& out = elements_.emplace_back(marks.value);
  out.marks = &marks;
  return &out;
}

schema::field_info field_types::field_of(const structural& of) {
  schema::field_info out;
  out.name = of.name;
  out.pointer = true;
  if (of.default_value && !of.default_value->is_structured())
    out.default_value = defaults_.emplace_back(json::serialize(*of.default_value));
  switch (of.int_or_string ? json_type::any : of.type) {
  case json_type::object:
    out.atomic_map = api::string_at(*of.source, {"x-kubernetes-map-type"}) == "atomic";
    out.value = of.additional ? schema::value_info{value_kind::map, nullptr, element_of(of.additional.get())}
                              : schema::value_info{value_kind::object, &record_of(of)};
    break;
  case json_type::array:
    out.value = {value_kind::array, nullptr, element_of(of.items.get())};
    out.list_map_keys = of.keys;
    // Items of a set that are no scalars have no names by which they could be owned.
    if (of.list == cel::list_type::map)
      out.list = schema::list_kind::map;
    else if (of.list == cel::list_type::set && of.items && of.items->type != json_type::object &&
             of.items->type != json_type::array)
      out.list = schema::list_kind::set;
    break;
  case json_type::string:
    out.value.kind = value_kind::string;
    break;
  case json_type::integer:
    out.value.kind = value_kind::int64;
    break;
  case json_type::number:
    out.value.kind = value_kind::number;
    break;
  case json_type::boolean:
    out.value.kind = value_kind::boolean;
    break;
  case json_type::any:
    out.value.kind = of.int_or_string ? value_kind::int_or_string : value_kind::any;
    break;
  }
  return out;
}

} // namespace troupe::policies::custom_resources
