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

/// A path as a list on the stack, so that a write without disabled fields builds no strings.
struct path_step {
  const path_step* parent{};
  const field_info* field{}; ///< Null for an element of a list or map.
  std::string_view key{};
  std::size_t index{};

  [[nodiscard]] std::string text() const {
    auto out = parent ? parent->text() : std::string();
    if (field) return out.append(parent ? "." : "").append(field->name);
    return out.append("[").append(key.data() ? std::string(key) : std::to_string(index)).append("]");
  }
};

/// Calls `act(object, path)` for each disabled field that is set; `act` may erase it.
template <class Object, class Act> void visit(Object& object, const type_info* type, const path_step* at, Act& act);

template <class Value, class Act>
void visit_value(Value& value, const value_info& shape, const path_step& at, Act& act) {
  if (auto* object = value.if_object()) {
    if (!shape.element) return visit(*object, shape.type, &at, act);
    for (auto& member : *object)
      visit_value(member.value(), *shape.element, {.parent = &at, .key = member.key()}, act);
  } else if (auto* list = value.if_array(); list && shape.element) {
    for (std::size_t i = 0; i < list->size(); ++i)
      visit_value((*list)[i], *shape.element, {.parent = &at, .index = i}, act);
  }
}

template <class Object, class Act> void visit(Object& object, const type_info* type, const path_step* at, Act& act) {
  auto* known = below(type);
  if (!known) return;
  for (auto* field : known->own)
    if (object.contains(field->name)) act(object, path_step{at, field});
  for (auto* field : known->leading)
    if (auto* value = object.if_contains(field->name)) visit_value(*value, field->value, {at, field}, act);
}

/// Clients send empty values for fields that they did not set. An explicit `false` or 0 is a setting.
bool has_content(const json::value& value) {
  if (const auto* object = value.if_object()) return !object->empty();
  if (const auto* list = value.if_array()) return !list->empty();
  return value.is_string() ? !value.get_string().empty() : !value.is_null();
}

} // namespace

std::vector<std::string> drop_disabled(const api::group_version_kind& kind, json::object& body,
                                       const json::object* old) {
  std::vector<std::string> paths;
  auto* type = registry::builtin().type(kind);
  if (!type || !below(type)) return paths;
  std::unordered_set<const field_info*> in_use, reported;
  auto note = [&](const json::object&, const path_step& at) { in_use.insert(at.field); };
  bool noted = !old;
  auto drop = [&](json::object& object, const path_step& at) {
    if (!std::exchange(noted, true)) visit(*old, type, nullptr, note);
    if (in_use.contains(at.field)) return;
    if (has_content(object.at(at.field->name)) && reported.insert(at.field).second) paths.push_back(at.text());
    object.erase(at.field->name);
  };
  visit(body, type, nullptr, drop);
  return paths;
}

} // namespace troupe::policies::schema
