#include "policies/apiserver/managed_fields/shape.hpp"
#include "policies/api/schema/custom_schema.hpp"
#include "policies/apiserver/managed_fields/path_element.hpp"

namespace troupe::policies::managed_fields {

using schema::value_kind;

shape shape::of_value(const schema::value_info& value) noexcept {
  if (value.marks) return of(*value.marks);
  switch (value.kind) {
  case value_kind::object:
    if (value.type->choice) return {};
    return {form::record, value.type->atomic, value.type};
  case value_kind::map:
    return {form::map, false, nullptr, value.element};
  case value_kind::array:
    return {form::list, true, nullptr, value.element};
  case value_kind::any:
    return {value.raw == "RawExtension" ? form::scalar : form::free};
  default:
    return {form::scalar, false, nullptr, nullptr, {}, value.kind};
  }
}

shape shape::of(const schema::type_info& type) noexcept {
  return type.custom ? of(type.custom->fields()) : shape{form::record, type.atomic, &type};
}

shape shape::of(const schema::field_info& field) noexcept {
  auto out = of_value(field.value);
  if (field.atomic_map) out.atomic = true;
  if (field.list == schema::list_kind::set || field.list == schema::list_kind::map) out.atomic = false;
  if (field.list == schema::list_kind::map) out.keys = field.list_map_keys;
  return out;
}

shape shape::seen_in(const json::value& value) const noexcept {
  if (is != form::free || value.is_null()) return *this;
  if (value.is_object()) return {form::map};
  return value.is_array() ? shape{form::list, true} : shape{form::scalar};
}

shape shape::member(std::string_view name) const noexcept {
  if (is == form::record) {
    auto* field = type->find(name);
    return field ? of(*field) : shape{};
  }
  return element ? of_value(*element) : shape{};
}

shape shape::item() const noexcept { return element ? of_value(*element) : shape{}; }

bool shape::declares(std::string_view name) const noexcept { return is == form::record && type->find(name); }

json::value shape::key_default(std::string_view key) const {
  auto* field = element && element->kind == value_kind::object ? element->type->find(key) : nullptr;
  if (!field) return nullptr;
  if (!field->default_value.empty()) return json::parse(field->default_value);
  if (field->pointer) return nullptr;
  if (field->value.kind == value_kind::string) return "";
  return field->value.kind == value_kind::int32 || field->value.kind == value_kind::int64 ? json::value(0) : nullptr;
}

std::string shape::element_of(const json::value& entry) const {
  if (keys.empty()) return entry.is_structured() || entry.is_null() ? std::string() : value_element(entry);
  auto* members = entry.if_object();
  if (!members) return {};
  std::vector<std::pair<std::string_view, const json::value*>> found;
  std::vector<json::value> defaults;
  defaults.reserve(keys.size());
  for (auto key : keys) {
    auto* value = members->if_contains(key);
    if (!value) {
      defaults.push_back(key_default(key));
      value = &defaults.back();
      if (value->is_null()) continue;
    }
    found.emplace_back(key, value);
  }
  return found.empty() ? std::string() : key_element(std::move(found));
}

} // namespace troupe::policies::managed_fields
