#include "policies/apiserver/managed_fields/conversion_cache.hpp"

namespace troupe::policies::managed_fields {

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
