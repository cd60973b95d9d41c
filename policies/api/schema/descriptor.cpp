#include "policies/api/schema/descriptor.hpp"
#include "policies/api/schema/custom_schema.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <charconv>

namespace troupe::policies::schema {

namespace {

constexpr std::string_view verb_names[] = {"create", "delete", "deletecollection", "get",
                                           "list",   "patch",  "update",           "watch"};

/// Text of a scalar; booleans and numbers go through `buffer`.
struct scalar_text {
  char buffer[24];
  std::string_view of(const json::value* value) noexcept {
    if (!value) return {};
    if (auto* text = value->if_string()) return *text;
    if (auto* truth = value->if_bool()) return *truth ? "true" : "false";
    if (auto* number = value->if_int64()) {
      auto end = std::to_chars(buffer, buffer + sizeof buffer, *number).ptr;
      return {buffer, static_cast<std::size_t>(end - buffer)};
    }
    return {};
  }
};

const selectable_field* find_field(const descriptor& of, std::string_view name) noexcept {
  for (auto& alias : of.field_aliases)
    if (alias.first == name) name = alias.second;
  for (auto& field : of.fields)
    if (field.name == name) return &field;
  return nullptr;
}

std::string_view read(const json::object& body, const selectable_field& field, scalar_text& buffer) noexcept {
  auto text = buffer.of(value_at(body, field.path));
  if (text.empty() && !field.otherwise.empty()) text = buffer.of(value_at(body, field.otherwise));
  return text.empty() ? std::string_view(field.missing) : text;
}

/// Whether a member other than those of every object and `except` changed.
bool other_changed(const type_info& type, const json::object& before, const json::object& after,
                   std::string_view except) {
  auto skipped = [&](std::string_view name) {
    return name == "metadata" || name == "kind" || name == "apiVersion" || name == except;
  };
  for (auto& member : after)
    if (!skipped(member.key()) && !equal_at(type, before, after, {member.key()})) return true;
  for (auto& member : before)
    if (!skipped(member.key()) && !after.contains(member.key()) && !equal_at(type, before, after, {member.key()}))
      return true;
  return false;
}

/// Whether `after` has all members of `before` but metadata, exactly as they were.
bool has_content_of(const json::object& before, const json::object& after) {
  return std::ranges::all_of(before, [&](auto& member) {
    auto* now = after.if_contains(member.key());
    return member.key() == "metadata" || (now && text::equal_json(*now, member.value()));
  });
}

} // namespace

const json::value* value_at(const json::object& body, const value_path& path) noexcept {
  const json::object* object = &body;
  const json::array* list = nullptr;
  const json::value* value = nullptr;
  for (auto& part : path) {
    if (object) {
      value = object->if_contains(part);
    } else {
      auto at = text::leading_number<std::size_t>(part);
      value = list && at < list->size() ? &(*list)[at] : nullptr;
    }
    if (!value) return nullptr;
    object = value->if_object();
    list = value->if_array();
  }
  return value;
}

void put_at(json::object& body, const value_path& path, json::value value) {
  auto* parent = &body;
  for (std::size_t i = 0; i + 1 < path.size(); ++i)
    parent = &api::ensure_object(*parent, {path[i]});
  (*parent)[path.back()] = std::move(value);
}

const scale_paths& descriptor::scale() const noexcept {
  static const scale_paths usual;
  return custom ? custom->scale : usual;
}

std::string_view text(verb v) noexcept { return verb_names[static_cast<unsigned>(v)]; }

const subresource* descriptor::find_subresource(std::string_view name) const noexcept {
  for (auto& sub : subresources)
    if (sub.name == name) return &sub;
  return nullptr;
}

api::result<void> descriptor::check(const api::field_selector& selector) const {
  for (auto& term : selector.terms()) {
    if (find_field(*this, term.field)) continue;
    auto message = unknown_field_message;
    constexpr std::string_view mark = "<label>";
    if (auto at = message.find(mark); at != message.npos) message.replace(at, mark.size(), term.field);
    return api::failure(api::bad_request(std::move(message)));
  }
  return {};
}

std::string descriptor::value_of(const json::object& body, std::string_view field) const {
  auto* found = find_field(*this, field);
  scalar_text buffer;
  return found ? std::string(read(body, *found, buffer)) : std::string();
}

bool descriptor::matches(const json::object& body, const api::field_selector& selector) const {
  scalar_text buffer;
  return std::all_of(selector.terms().begin(), selector.terms().end(), [&](auto& term) {
    auto* field = find_field(*this, term.field);
    return field && (read(body, *field, buffer) == term.value) != term.negated;
  });
}

bool descriptor::raises_generation(const json::object& before, const json::object& after) const {
  const auto changed = [&](api::path where) { return !equal_at(stored_type(*this), before, after, where); };
  switch (generation) {
  case generation_rule::none:
  case generation_rule::fixed:
    return false;
  case generation_rule::spec:
    return changed({"spec"});
  case generation_rule::spec_or_annotations:
    return changed({"spec"}) || changed({"metadata", "annotations"});
  case generation_rule::not_metadata:
    return other_changed(stored_type(*this), before, after, {}) || changed({"metadata", "labels"});
  case generation_rule::body:
    return other_changed(stored_type(*this), before, after, "status");
  case generation_rule::exact:
    return before.size() != after.size() || !has_content_of(before, after);
  }
  return false;
}

} // namespace troupe::policies::schema
