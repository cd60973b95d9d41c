#include "policies/apiserver/managed_fields/shape.hpp"
#include "policies/api/patch/go_text.hpp"
#include "policies/api/schema/custom_schema.hpp"
#include "policies/apiserver/managed_fields/path_element.hpp"
#include "policies/text/encoding.hpp"
#include <fmt/format.h>
#include <set>
#include <variant>
#include <vector>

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
  if (const auto* only = keys.size() == 1 ? api::member(*members, keys[0]) : nullptr)
    return key_element(keys[0], *only);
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

namespace {

constexpr std::size_t complaints_max = 100;
constexpr std::size_t path_bytes_max = 1024;

/// The path of a value. Its text is needed only for an error.
struct lazy_path {
  const lazy_path* parent = nullptr;
  /// The last step is a member's name, an item's element, or an index.
  std::variant<std::string_view, const std::string*, std::size_t> step{};

  [[nodiscard]] std::string with_whole_step() const {
    if (!parent) return {};
    if (const auto* name = std::get_if<std::string_view>(&step)) return fmt::format("{}.{}", parent->shown(), *name);
    if (const auto* index = std::get_if<std::size_t>(&step)) return fmt::format("{}[{}]", parent->shown(), *index);
    return parent->shown() + shown_element(*std::get<const std::string*>(step));
  }
  [[nodiscard]] std::string shown() const { return std::string(text::first_bytes(with_whole_step(), path_bytes_max)); }
};

class checker {
public:
  std::vector<std::string> found;

  void check(const json::value& value, const shape& declared, const lazy_path& path) {
    if (value.is_null() || found.size() >= complaints_max) return;
    const auto type = declared.seen_in(value);
    switch (type.is) {
    case shape::form::free:
      return;
    case shape::form::scalar:
      return check_scalar(value, type, path);
    case shape::form::list:
      if (!value.is_array()) return mismatch("list", value, path);
      return check_items(value.get_array(), type, path);
    default:
      if (!value.is_object()) return mismatch("map", value, path);
      for (auto& member : value.get_object()) {
        const lazy_path at{&path, std::string_view(member.key())};
        const auto inner = type.member(member.key());
        const bool is_closed = type.is == shape::form::record && !type.type->open;
        if (is_closed && inner.is == shape::form::free && !type.declares(member.key()))
          return complain(at.with_whole_step(), "field not declared in schema");
        check(member.value(), inner, at);
      }
    }
  }

private:
  void complain(const std::string& path, const std::string& what) {
    found.push_back(path.empty() ? what : path + ": " + what);
  }
  void complain(const lazy_path& path, const std::string& message) { complain(path.shown(), message); }
  void mismatch(std::string_view wanted, const json::value& value, const lazy_path& path) {
    complain(path, fmt::format("expected {}, got &{{{}}}", wanted, patch::go_text(value)));
  }

  void check_scalar(const json::value& value, const shape& type, const lazy_path& path) {
    switch (type.scalar) {
    case value_kind::any:
    case value_kind::int_or_string:
      return;
    case value_kind::boolean:
      if (!value.is_bool()) mismatch("boolean", value, path);
      return;
    case value_kind::int32:
    case value_kind::int64:
    case value_kind::number:
      if (value.is_number()) return;
      return complain(path, fmt::format("expected numeric (int or float), got {}", value.is_string() ? "string"
                                                                                   : value.is_bool() ? "bool"
                                                                                   : value.is_array()
                                                                                       ? "[]interface {}"
                                                                                       : "map[string]interface {}"));
    case value_kind::string:
    case value_kind::bytes:
    case value_kind::duration:
      if (!value.is_string())
        complain(path,
                 fmt::format("expected string, got &value.valueUnstructured{{Value:{}}}", patch::go_syntax(value)));
      return;
    default:
      if (value.is_structured()) mismatch("any scalar", value, path);
    }
  }

  void check_items(const json::array& items, const shape& type, const lazy_path& path) {
    const auto item = type.item();
    std::set<std::string> seen;
    for (std::size_t i = 0; i < items.size() && found.size() < complaints_max; ++i) {
      if (type.atomic) {
        check(items[i], item, {&path, i});
        continue;
      }
      const auto [element, is_new] = seen.insert(type.element_of(items[i]));
      if (element->empty()) return complain(path, fmt::format("element {}: {}", i, why_no_element(items[i], type)));
      if (!is_new) complain(path, "duplicate entries for key " + shown_element(*element));
      check(items[i], item, {&path, &*element});
    }
  }

  static std::string why_no_element(const json::value& item, const shape& type) {
    if (type.keys.empty())
      return item.is_null()    ? "associative list without keys has an element that's an explicit null"
             : item.is_array() ? "not supported: associative list with lists as elements"
                               : "associative list without keys has an element that's a map type";
    if (item.is_null()) return "associative list with keys may not have a null element";
    if (!item.is_object()) return "associative list with keys may not have non-map elements";
    std::string names;
    for (auto key : type.keys)
      names += (names.empty() ? "\"" : " \"") + std::string(key) + "\"";
    return fmt::format("associative list with keys has an element that omits all key fields [{}] (and doesn't have "
                       "default values for any key fields)",
                       names);
  }
};

} // namespace

std::string complaints_about(const json::value& config, const shape& type) {
  checker all;
  all.check(config, type, {});
  if (all.found.size() < 2) return all.found.empty() ? std::string() : all.found.front();
  return fmt::format("errors:\n  {}", fmt::join(all.found, "\n  "));
}

} // namespace troupe::policies::managed_fields
