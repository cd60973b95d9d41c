#include "policies/apiserver/managed_fields/versions.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/schema/zero.hpp"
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

conversion_cache::conversion_cache(schema::registry_ptr types, schema::descriptor_ptr type, api::object_ptr live)
    : types_(std::move(types)), type_(std::move(type)), live_(std::move(live)) {}

const schema::descriptor& conversion_cache::type_in(std::string_view api_version) const {
  const auto kind = api::group_version_kind::parse(api_version, type_->gvk.kind);
  if (kind == type_->gvk) return *type_;
  // A version that is not served can still be converted.
  for (const auto& other : types_->all())
    if (other.gvk == kind && other.storage == type_->storage) return other;
  return *type_;
}

std::optional<api::json::object> conversion_cache::convert(api::json::object body, std::string_view from,
                                                           std::string_view to) {
  const auto &source = type_in(from), &target = type_in(to);
  api::erase_at(body, {"metadata", "managedFields"});
  if (&source == &target) return body;
  if (missing()) return std::nullopt;
  // Pruning can remove the fields by which a webhook identifies the object.
  body["apiVersion"] = source.gvk.api_version();
  body["kind"] = source.gvk.kind;
  for (const auto* field : {"name", "namespace", "uid"})
    if (const auto* value = live_->metadata().if_contains(field))
      api::ensure_object(body, {"metadata"}).emplace(field, *value);
  auto input = api::object::make(std::move(body));
  for (const auto& known : conversions_)
    if (known.to.get() == &target && text::equal_json(known.input->body(), input->body())) return known.output->body();
  auto version = &target == type_.get() ? type_ : schema::descriptor_ptr(types_, &target);
  conversions_.push_back({std::move(version), std::move(input), nullptr});
  return std::nullopt;
}

const conversion_cache::conversion* conversion_cache::missing() const {
  return conversions_.empty() || conversions_.back().output ? nullptr : &conversions_.back();
}

api::result<void> conversion_cache::provide(api::object_ptr output) {
  constexpr std::size_t conversions_max = 64, bytes_max = 48 << 20;
  auto& last = conversions_.back();
  bytes_ += last.input->text_bytes() + output->text_bytes();
  if (conversions_.size() > conversions_max || bytes_ > bytes_max)
    return api::failure(api::request_entity_too_large(
        "the object needs too many conversions; remove the entries of old versions from metadata.managedFields"));
  last.output = std::move(output);
  return {};
}

} // namespace troupe::policies::managed_fields
