#include "policies/apiserver/custom_resources/published.hpp"
#include "policies/api/schema/registry.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::custom_resources {

namespace {

namespace json = api::json;
using schema::openapi_version;

template <class Act> void each_schema_below(json::object& level, Act act) {
  for (auto name : {"items", "additionalProperties"})
    if (auto* inner = level.if_contains(name); inner && inner->is_object()) act(inner->get_object());
  if (auto* members = level.if_contains("properties"); members && members->is_object())
    for (auto& member : members->get_object())
      if (member.value().is_object()) act(member.value().get_object());
}

bool is_left_open(const json::object& level) {
  return api::bool_at(level, {"nullable"}) || api::bool_at(level, {"x-kubernetes-preserve-unknown-fields"});
}

void reduce_to_v2(json::object& level) {
  if (is_left_open(level))
    for (auto name : {"type", "items", "properties"})
      level.erase(name);
  for (auto name : {"allOf", "anyOf", "oneOf", "not", "nullable", "default"})
    level.erase(name);
  if (auto* listed = level.if_contains("required"); listed && listed->is_array()) {
    auto& required = listed->get_array();
    auto may_be_null = [&](const json::value& name) {
      return api::bool_at(level, {"properties", name.as_string(), "nullable"}) ||
             api::bool_at(level, {"additionalProperties", "nullable"});
    };
    required.erase(std::remove_if(required.begin(), required.end(), may_be_null), required.end());
    if (required.empty()) level.erase("required");
  }
  each_schema_below(level, reduce_to_v2);
}

/// The members that all objects, or all lists, have: as a built-in kind shows them.
void add_common_members(json::object& level, std::string_view like, openapi_version version) {
  auto& type = *schema::registry::builtin().type(api::group_version_kind{"", "v1", std::string(like)});
  const auto model = schema::openapi_schema(type, version, {});
  for (auto name : {"apiVersion", "kind", "metadata"})
    api::set_at(level, {"properties", name}, *api::find(model, {"properties", name}));
  api::erase_at(level, {"properties", "metadata", "default"});
}

void complete_embedded(json::object& level, openapi_version version) {
  each_schema_below(level, [=](json::object& inner) { complete_embedded(inner, version); });
  if (version == openapi_version::v3 && api::bool_at(level, {"x-kubernetes-int-or-string"}))
    level.emplace("anyOf", json::array{json::object{{"type", "integer"}}, json::object{{"type", "string"}}});
  if (api::bool_at(level, {"x-kubernetes-embedded-resource"}) &&
      (version == openapi_version::v3 || !is_left_open(level)))
    add_common_members(level, "ConfigMap", version);
}

void name_kind(json::object& level, const api::group_version_kind& kind) {
  level["x-kubernetes-group-version-kind"] =
      json::array{json::object{{"group", kind.group}, {"kind", kind.kind}, {"version", kind.version}}};
}

} // namespace

std::string published_name(const api::group_version_kind& kind) {
  std::string out;
  for (std::string_view rest = kind.group; !rest.empty();) {
    const auto dot = rest.rfind('.');
    out.append(rest.substr(dot + 1)) += '.';
    rest = dot == rest.npos ? std::string_view() : rest.substr(0, dot);
  }
  return fmt::format("{}{}.{}", out, kind.version, kind.kind);
}

void publish_schemas(const json::object& declared, const api::group_version_kind& kind, std::string_view list_kind,
                     openapi_version version, json::object& schemas) {
  auto* given = api::object_at(declared, {"schema", "openAPIV3Schema"});
  const bool opaque = !given || (version == openapi_version::v2 && is_left_open(*given));
  json::object own = opaque ? json::object{{"type", "object"}} : json::object(*given, schemas.storage());
  if (!opaque) {
    if (version == openapi_version::v2) reduce_to_v2(own);
    complete_embedded(own, version);
    add_common_members(own, "ConfigMap", version);
  }
  name_kind(own, kind);
  if (auto* selectable = api::array_at(declared, {"selectableFields"})) {
    auto& paths = own["x-kubernetes-selectable-fields"].emplace_array();
    for (auto& field : *selectable)
      paths.push_back(json::object{{"fieldPath", api::string_at(field, {"jsonPath"}, ".").substr(1)}});
  }
  const api::group_version_kind of_list{kind.group, kind.version, std::string(list_kind)};
  json::object list{{"description", fmt::format("{} is a list of {}", list_kind, kind.kind)},
                    {"type", "object"},
                    {"required", json::array{"items"}}};
  add_common_members(list, "ConfigMapList", version);
  api::set_at(list, {"properties", "items", "description"},
              json::value(fmt::format("The {} objects that match the request, or one page of them.", kind.kind)));
  api::set_at(list, {"properties", "items", "type"}, "array");
  api::set_at(list, {"properties", "items", "items", "$ref"},
              json::value(schema::openapi_reference(version, published_name(kind))));
  name_kind(list, of_list);
  schemas[published_name(kind)] = std::move(own);
  schemas[published_name(of_list)] = std::move(list);
}

} // namespace troupe::policies::custom_resources
