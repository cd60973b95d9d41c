#include "policies/apiserver/managed_fields/versions.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/schema/zero.hpp"
#include "policies/apiserver/managed_fields/conversion_cache.hpp"
#include "policies/apiserver/managed_fields/rules.hpp"

namespace troupe::policies::managed_fields {

const schema::descriptor* in_version(const schema::descriptor& type, std::string_view version) {
  // Without a conversion webhook, all versions of a custom resource have the same fields.
  if (type.custom || type.gvk.api_version() == version) return &type;
  auto* other = schema::registry::builtin().find(api::group_version_kind::parse(version, type.gvk.kind));
  return other && other->storage == type.storage ? other : nullptr;
}

json::object served(const schema::descriptor& type, const json::object& stored) {
  return type.convert ? type.convert->to_served(stored) : stored;
}

json::object nothing(const schema::descriptor& type) { return schema::zero_object(*type.type); }

kind_rules rules_of(const schema::descriptor& type, std::string_view subresource, conversion_cache* conversions) {
  kind_rules out;
  out.convert = [&type, conversions](const versioned& from, const std::string& version) -> std::optional<json::value> {
    if (from.version == version) return from.body;
    auto *source = in_version(type, from.version), *target = in_version(type, version);
    auto* body = from.body.if_object();
    if (!source || !target || !body) return std::nullopt;
    if (conversions) return conversions->convert(*body, from.version, version);
    auto stored = source->convert ? source->convert->to_stored(*body) : *body;
    return json::value(target->convert ? target->convert->to_served(std::move(stored)) : std::move(stored));
  };
  out.shape_in = [&type, conversions](const std::string& version) {
    auto* served_type = conversions ? &conversions->type_in(version) : in_version(type, version);
    return served_type ? shape::of(*served_type->type) : shape{};
  };
  out.ownable = [&type, way = std::string(subresource)](field_set fields, const std::string&) {
    keep_settable(fields, type, way);
    return fields;
  };
  return out;
}

} // namespace troupe::policies::managed_fields
