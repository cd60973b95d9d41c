#include "policies/api/schema/disabled.hpp"
#include "policies/api/schema/embedded_tables.hpp"
#include "policies/api/schema/registry.hpp"
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

namespace troupe::policies::schema {

namespace {

/// What a type has to do with disabled fields.
struct disabled_below {
  std::vector<const field_info*> own;     ///< such fields of the type itself
  std::vector<const field_info*> leading; ///< members with types that have some, however deep
};
using disabled_map = std::unordered_map<const type_info*, disabled_below>;

const type_info* type_of(const value_info& value) { return value.element ? type_of(*value.element) : value.type; }

disabled_map find_disabled() {
  disabled_map out;
  auto& types = registry::builtin();
  auto table = json::parse(disabled_table());
  for (auto& [name, fields] : table.get_object()) {
    const auto suffix = std::string(".").append(name);
    for (auto& type : types.types())
      if (type.name.ends_with(suffix))
        for (auto& field : fields.get_array())
          out[&type].own.push_back(type.find(field.get_string()));
  }
  // Each round reaches one level up.
  for (std::size_t before = 0; before != out.size();) {
    before = out.size();
    for (auto& type : types.types()) {
      std::vector<const field_info*> leading;
      for (auto& field : type.fields)
        if (out.contains(type_of(field.value))) leading.push_back(&field);
      if (!leading.empty()) out[&type].leading = std::move(leading);
    }
  }
  return out;
}

const disabled_below* below(const type_info* type) {
  static const disabled_map all = find_disabled();
  auto found = all.find(type);
  return found == all.end() ? nullptr : &found->second;
}

/// Calls `act(object, field)` for each disabled field that is set; `act` may erase it.
template <class Object, class Act> void visit(Object& object, const type_info* type, Act& act);

template <class Value, class Act> void visit_value(Value& value, const value_info& shape, Act& act) {
  if (auto* object = value.if_object()) {
    if (!shape.element) return visit(*object, shape.type, act);
    for (auto& member : *object)
      visit_value(member.value(), *shape.element, act);
  } else if (auto* list = value.if_array(); list && shape.element) {
    for (auto& element : *list)
      visit_value(element, *shape.element, act);
  }
}

template <class Object, class Act> void visit(Object& object, const type_info* type, Act& act) {
  auto* known = below(type);
  if (!known) return;
  for (auto* field : known->own)
    if (object.contains(field->name)) act(object, *field);
  for (auto* field : known->leading)
    if (auto* value = object.if_contains(field->name)) visit_value(*value, field->value, act);
}

} // namespace

void drop_disabled(const api::group_version_kind& kind, json::object& body, const json::object* old) {
  auto* type = registry::builtin().type(kind);
  if (!type || !below(type)) return;
  std::unordered_set<const field_info*> in_use;
  auto note = [&](const json::object&, const field_info& field) { in_use.insert(&field); };
  bool noted = !old;
  auto drop = [&](json::object& object, const field_info& field) {
    if (!std::exchange(noted, true)) visit(*old, type, note);
    if (!in_use.contains(&field)) object.erase(field.name);
  };
  visit(body, type, drop);
}

} // namespace troupe::policies::schema
