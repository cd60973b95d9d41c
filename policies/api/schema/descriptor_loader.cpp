#include "policies/api/schema/descriptor_loader.hpp"
#include "policies/api/schema/conversion.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cstdlib>
#include <fmt/format.h>

namespace troupe::policies::schema {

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
