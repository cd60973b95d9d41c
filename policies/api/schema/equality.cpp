#include "policies/api/schema/equality.hpp"
#include "policies/api/quantity.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/schema/zero.hpp"
#include <algorithm>
#include <stdexcept>

namespace troupe::policies::schema {

namespace {

bool equal_values(const value_info& shape, const json::value& a, const json::value& b, equality mode);

bool equals_absent(const value_info& shape, const json::value& value, equality mode) {
  if (value.is_null()) return true;
  if (shape.kind == value_kind::any) return false;
  if (value.is_array()) return value.get_array().empty();
  if (!value.is_object()) return value == zero_element(shape);
  return shape.type ? equal(*shape.type, value.get_object(), {}, mode) : value.get_object().empty();
}

bool equal_maps(const value_info& element, const json::object& a, const json::object& b, equality mode) {
  return a.size() == b.size() && std::ranges::all_of(a, [&](const auto& entry) {
           const auto* other = api::member(b, entry.key());
           return other && equal_values(element, entry.value(), *other, mode);
         });
}

bool equal_values(const value_info& shape, const json::value& a, const json::value& b, equality mode) {
  if (a.is_null() || b.is_null()) return equals_absent(shape, a.is_null() ? b : a, mode);
  if (a.kind() != b.kind()) return a == b;
  if (shape.kind == value_kind::quantity && mode == equality::semantic && a.is_string() && a != b) {
    const auto amount = api::quantity::parse(a.get_string());
    return amount && amount == api::quantity::parse(b.get_string());
  }
  if (!a.is_structured()) return a == b;
  if (shape.type && shape.type->choice) {
    const auto* chosen = shape.type->alternative(a.is_object() ? value_kind::object : value_kind::array);
    return chosen ? equal_values(chosen->value, a, b, mode) : text::equal_json(a, b);
  }
  if (shape.type && a.is_object()) return equal(*shape.type, a.get_object(), b.get_object(), mode);
  if (!shape.element) return text::equal_json(a, b);
  if (a.is_object()) return equal_maps(*shape.element, a.get_object(), b.get_object(), mode);
  return std::ranges::equal(a.get_array(), b.get_array(),
                            [&](const auto& x, const auto& y) { return equal_values(*shape.element, x, y, mode); });
}

bool equal_fields(const field_info* field, const json::value* a, const json::value* b, equality mode) {
  if (!field) return a && b ? text::equal_json(*a, *b) : a == b;
  static const json::value absent;
  const auto &x = a ? *a : absent, &y = b ? *b : absent;
  if (field->pointer && x.is_null() != y.is_null()) return false;
  return equal_values(field->value, x, y, mode);
}

const field_info* field_of(const type_info* type, std::string_view name) {
  return type && !type->custom ? type->find(name) : nullptr;
}

} // namespace

const type_info& builtin_type(std::string_view name) {
  const auto full_name = std::string("io.k8s.api.").append(name);
  const auto* type = registry::builtin().type(full_name);
  if (!type) throw std::logic_error("the schema has no type " + full_name);
  return *type;
}

bool equal(const type_info& type, const json::object& a, const json::object& b, equality mode) {
  std::size_t common = 0;
  for (const auto& each : a) {
    const auto* other = api::member(b, each.key());
    if (other) ++common;
    if (!equal_fields(field_of(&type, each.key()), &each.value(), other, mode)) return false;
  }
  return common == b.size() || std::ranges::all_of(b, [&](const auto& each) {
           return a.contains(each.key()) || equal_fields(field_of(&type, each.key()), nullptr, &each.value(), mode);
         });
}

bool equal_at(const type_info& type, const json::object& a, const json::object& b, api::path where, equality mode) {
  const auto* owner = &type;
  const field_info* field = nullptr;
  for (const auto name : where) {
    field = field_of(owner, name);
    owner = field ? field->value.type : nullptr;
  }
  const auto *x = api::find(a, where), *y = api::find(b, where);
  return (x && y && api::identical(*x, *y)) || equal_fields(field, x, y, mode);
}

const type_info& stored_type(const descriptor& resource) {
  const auto* converted = resource.convert ? registry::builtin().type(resource.storage_kind) : nullptr;
  return converted ? *converted : *resource.type;
}

} // namespace troupe::policies::schema
