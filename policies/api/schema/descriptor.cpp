#include "policies/api/schema/descriptor.hpp"
#include "policies/api/schema/conversion.hpp"
#include "policies/api/schema/custom_schema.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <fmt/format.h>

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

namespace {

using api::string_at;

verb_set parse_verbs(std::string_view list) {
  const auto names = text::split(list, ',');
  verb_set out;
  for (unsigned v = 0; v <= static_cast<unsigned>(verb::watch); ++v)
    if (list == "*" || std::ranges::count(names, text(static_cast<verb>(v))) > 0) out.add(static_cast<verb>(v));
  return out;
}

/// "group/version/Kind".
api::group_version_kind parse_kind(std::string_view text) {
  auto a = text.find('/'), b = text.find('/', a + 1);
  return {std::string(text.substr(0, a)), std::string(text.substr(a + 1, b - a - 1)), std::string(text.substr(b + 1))};
}

std::string kind_key(const api::group_version_kind& k) { return fmt::format("{}/{}/{}", k.group, k.version, k.kind); }

std::vector<std::string> parse_path(std::string_view text) {
  if (text.empty()) return {};
  const auto parts = text::split(text, '.');
  return {parts.begin(), parts.end()};
}

/// What the field set of an object holds where the member is left out: Go prints the zero of the member's type.
std::string missing_value(const type_info& type, const std::vector<std::string>& path) {
  const type_info* at = &type;
  for (auto& part : path) {
    auto* field = at ? at->find(part) : nullptr;
    if (!field) return {};
    if (field->value.kind == value_kind::boolean) return "false";
    if (field->value.kind == value_kind::int32 || field->value.kind == value_kind::int64) return "0";
    at = field->value.type;
  }
  return {};
}

/// "name", or "name=path", or "name=path|other path".
selectable_field parse_field(std::string_view text, const type_info& type) {
  selectable_field out;
  auto equals = text.find('=');
  out.name = text.substr(0, equals);
  auto where = equals == text.npos ? text : text.substr(equals + 1);
  auto bar = where.find('|');
  out.path = parse_path(where.substr(0, bar));
  if (bar != where.npos) out.otherwise = parse_path(where.substr(bar + 1));
  out.missing = missing_value(type, out.path);
  return out;
}

void fill_fields(descriptor& d, const json::value& from) {
  auto own = api::strings_at(from, {"fields"});
  d.unknown_field_message = string_at(
      from, {"unknownField"}, R"("<label>" is not a known field selector: only "metadata.name", "metadata.namespace")");
  if (own.empty()) own = {"metadata.name", "metadata.namespace"};
  for (auto& text : own)
    d.fields.push_back(parse_field(text, *d.type));
  for (auto& name : api::strings_at(from, {"indexed"}))
    for (auto& field : d.fields)
      field.indexed |= field.name == name;
  for (auto& member : api::object_or_empty(from, {"aliases"}))
    d.field_aliases.emplace_back(member.key(), member.value().get_string());
}

generation_rule parse_generation(std::string_view text) {
  if (text == "spec") return generation_rule::spec;
  if (text == "spec_or_annotations") return generation_rule::spec_or_annotations;
  if (text == "not_metadata") return generation_rule::not_metadata;
  if (text == "body") return generation_rule::body;
  if (text == "exact") return generation_rule::exact;
  return text == "fixed" ? generation_rule::fixed : generation_rule::none;
}

void fill_rules(descriptor& d, const json::value& from) {
  d.generation = parse_generation(string_at(from, {"generation"}));
  d.first_generation = static_cast<int>(api::int_at(from, {"firstGeneration"}));
  d.create_on_update = api::bool_at(from, {"createOnUpdate"});
  d.unconditional_update = api::bool_at(from, {"unconditionalUpdate"}, true);
  d.status_cleared_on_create = api::bool_at(from, {"statusClearedOnCreate"});
  // A copy in memory of its own: that of the table goes.
  if (auto* status = api::object_at(from, {"newStatus"})) d.new_status = json::object(*status, json::storage_ptr());
  d.status_kept_on_update = api::bool_at(from, {"statusKeptOnUpdate"});
  auto garbage = string_at(from, {"garbage"});
  d.garbage = garbage == "orphan"        ? garbage_default::orphan
              : garbage == "unsupported" ? garbage_default::unsupported
                                         : garbage_default::background;
}

descriptor load(const json::value& from, const type_tables_loaded& types) {
  descriptor d;
  d.gvk = {std::string(string_at(from, {"group"})), std::string(string_at(from, {"version"})),
           std::string(string_at(from, {"kind"}))};
  d.resource = {d.gvk.group, std::string(string_at(from, {"plural"}))};
  d.singular = string_at(from, {"singular"});
  d.list_kind = d.gvk.kind + "List";
  d.short_names = api::strings_at(from, {"short"});
  d.categories = api::strings_at(from, {"categories"});
  d.namespaced = api::bool_at(from, {"namespaced"});
  d.verbs = parse_verbs(string_at(from, {"verbs"}));
  d.storage_version_hash = string_at(from, {"hash"});
  d.type = types.by_kind(kind_key(d.gvk));
  if (!d.type) std::abort(); // A table without the type of its resource never leaves the tests.
  for (auto& member : api::object_or_empty(from, {"subresources"})) {
    auto& value = member.value().get_object();
    auto kind = string_at(value, {"kind"});
    subresource sub{member.key(), kind.empty() ? d.gvk : parse_kind(kind), parse_verbs(string_at(value, {"verbs"})),
                    nullptr};
    sub.type = types.by_kind(kind_key(sub.kind));
    d.subresources.push_back(std::move(sub));
  }
  auto stored = string_at(from, {"stored"});
  d.storage_kind = stored.empty() ? d.gvk : parse_kind(stored);
  d.storage = {d.storage_kind.group, d.resource.resource};
  d.convert = find_conversion(d.gvk);
  d.storage_version = !d.convert;
  fill_fields(d, from);
  fill_rules(d, from);
  return d;
}

} // namespace

std::vector<descriptor> load_descriptors(std::string_view table, const type_tables_loaded& types) {
  json::monotonic_resource scratch(64 * 1024);
  auto document = json::parse(table, &scratch);
  std::vector<descriptor> out;
  out.reserve(document.get_array().size());
  for (auto& entry : document.get_array())
    out.push_back(load(entry, types));
  return out;
}

} // namespace troupe::policies::schema
