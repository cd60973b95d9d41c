#include "policies/apiserver/custom_resources/definition_rules.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::custom_resources {

namespace {

using validation::field_path, validation::report;

enum class level_of { root, item, field };

bool says(const structural& of, std::string_view keyword) { return of.source->contains(keyword); }
std::string_view type_text(const structural& of) { return api::string_at(*of.source, {"type"}); }

/// "Required" where the type is missing, else "Invalid".
void demand_type(report& out, const field_path& at, const structural& of, std::string_view wanted,
                 std::string_view why) {
  if (type_text(of).empty())
    out.required(at / "type", why);
  else if (type_text(of) != wanted)
    out.invalid(at / "type", type_text(of), why);
}

void check_keywords(report& out, const field_path& at, const structural& of) {
  for (auto keyword : {"id", "additionalItems", "patternProperties", "definitions", "dependencies", "$ref"})
    if (says(of, keyword)) out.forbidden(at / keyword, fmt::format("{} is not supported", keyword));
  if (!type_text(of).empty() && of.type == json_type::any)
    out.not_supported(at / "type", type_text(of), {"array", "boolean", "integer", "number", "object", "string"});
  if (api::array_at(*of.source, {"items"}))
    out.forbidden(at / "items", "items must be a schema object and not an array");
  if (says(of, "uniqueItems"))
    out.forbidden(at / "uniqueItems",
                  "uniqueItems cannot be set to true since the runtime complexity becomes quadratic");
  if (!of.properties.empty() && says(of, "additionalProperties") && !api::bool_at(*of.source, {"additionalProperties"}))
    out.forbidden(at / "additionalProperties", "additionalProperties and properties are mutual exclusive");
  if (auto* keeps = of.source->if_contains("x-kubernetes-preserve-unknown-fields"); keeps && *keeps == false)
    out.invalid(at / "x-kubernetes-preserve-unknown-fields", keeps, "must be true or undefined");
  if (of.pattern && !*of.pattern)
    out.invalid(at / "pattern", api::string_at(*of.source, {"pattern"}),
                "must be a valid regular expression, but isn't: " + of.pattern->error().message());
}

void check_map_keys(report& out, const field_path& at, const structural& list) {
  const auto keys_at = at / "x-kubernetes-list-map-keys", items_at = at / "items", members_at = items_at / "properties";
  auto* shown_keys = list.source->if_contains("x-kubernetes-list-map-keys");
  if (list.keys.empty()) out.required(keys_at, "must not be empty if x-kubernetes-list-type is map");
  if (!list.items) return out.required(items_at, "must have a schema if x-kubernetes-list-type is map");
  if (list.items->type != json_type::object)
    return out.invalid(items_at / "type", type_text(*list.items),
                       "must be object if parent array's x-kubernetes-list-type is map");
  if (std::set(list.keys.begin(), list.keys.end()).size() < list.keys.size())
    out.invalid(keys_at, shown_keys, "must not contain duplicate entries");
  for (auto key : list.keys) {
    auto* member = list.items->property(key);
    if (!member) return out.invalid(keys_at, shown_keys, "entries must all be names of item properties");
    const auto member_at = members_at.key(key);
    auto* required = list.items->required;
    if (member->type == json_type::array || member->type == json_type::object)
      out.invalid(member_at / "type", type_text(*member),
                  "must be a scalar type if parent array's x-kubernetes-list-type is map");
    if (!member->default_value && (!required || std::ranges::find(*required, json::value(key)) == required->end()))
      out.required(
          member_at / "default",
          "this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property");
    if (member->nullable)
      out.forbidden(member_at / "nullable", "this property is in x-kubernetes-list-map-keys, so it cannot be nullable");
  }
}

/// How lists and maps are merged.
void check_topology(report& out, const field_path& at, const structural& of) {
  constexpr std::string_view list_type = "x-kubernetes-list-type", map_type = "x-kubernetes-map-type";
  if (says(of, map_type)) demand_type(out, at, of, "object", "must be object if x-kubernetes-map-type is specified");
  if (says(of, list_type)) demand_type(out, at, of, "array", "must be array if x-kubernetes-list-type is specified");
  validation::check_optional_one_of(out, at, *of.source, map_type, {"atomic", "granular"});
  validation::check_optional_one_of(out, at, *of.source, list_type, {"atomic", "set", "map"});
  if (of.list == cel::list_type::map)
    check_map_keys(out, at, of);
  else if (!of.keys.empty())
    out.required(at / list_type, "must be map if x-kubernetes-list-map-keys is non-empty");
  if (of.list == cel::list_type::atomic || !of.items) return;
  const auto items_at = at / "items";
  if (of.items->nullable)
    out.forbidden(items_at / "nullable", fmt::format("cannot be nullable when x-kubernetes-list-type is {}",
                                                     api::string_at(*of.source, {list_type})));
  const bool is_object = of.items->type == json_type::object;
  const bool has_parts =
      is_object ? api::string_at(*of.items->source, {map_type}) != "atomic" : of.items->list != cel::list_type::atomic;
  if (of.list == cel::list_type::set && has_parts)
    out.invalid(items_at / (is_object ? map_type : list_type), of.items->source->if_contains(list_type),
                "must be atomic as item of a list with x-kubernetes-list-type=set");
}

/// `anyOf: [{type: integer}, {type: string}]`, the one place where an alternative may name a type.
bool is_int_or_string(const std::vector<structural>& any_of) {
  return any_of.size() == 2 && any_of[0].type == json_type::integer && any_of[1].type == json_type::string &&
         any_of[0].source->size() == 1 && any_of[1].source->size() == 1;
}

/// Where an alternative stands, and the level outside of all alternatives that it speaks of.
struct alternative_place {
  const field_path &at, &outer_at;
  const structural* outer; ///< null if there is none
  bool of_root;            ///< only then Kubernetes demands that there is one
};

void check_alternatives_of(report& out, const structural& of, const alternative_place& place, bool may_name_types);

/// Alternatives only constrain values; what the value is stands outside of them.
void check_alternative(report& out, const structural& of, const alternative_place& place, bool may_name_types) {
  constexpr std::pair<std::string_view, std::string_view> forbidden[] = {
      {"type", "empty"},
      {"additionalProperties", "undefined"},
      {"default", "undefined"},
      {"title", "empty"},
      {"description", "empty"},
      {"nullable", "false"},
      {"x-kubernetes-preserve-unknown-fields", "false"},
      {"x-kubernetes-embedded-resource", "false"},
      {"x-kubernetes-int-or-string", "false"},
      {"x-kubernetes-list-map-keys", "empty"},
      {"x-kubernetes-list-type", "undefined"},
      {"x-kubernetes-map-type", "undefined"},
      {"x-kubernetes-validations", "empty"}};
  auto& [at, outer_at, outer, of_root] = place;
  if (!outer && of_root) return out.required(outer_at, "because it is defined in " + at.text());
  check_keywords(out, at, of);
  for (auto& [keyword, word] : forbidden)
    if (says(of, keyword)) out.forbidden(at / keyword, fmt::format("must be {} to be structural", word));
  check_alternatives_of(out, of, place, may_name_types);
  if (of.items)
    check_alternative(out, *of.items, {at / "items", outer_at / "items", outer ? outer->items.get() : nullptr, of_root},
                      false);
  const auto members_at = at / "properties", outer_members_at = outer_at / "properties";
  if (of.property("metadata")) out.forbidden(members_at.key("metadata"), "must not be specified in a nested context");
  for (auto& member : of.properties)
    check_alternative(out, member,
                      {members_at.key(member.name), outer_members_at.key(member.name),
                       outer ? outer->property(member.name) : nullptr, of_root},
                      false);
}

void check_alternatives_of(report& out, const structural& of, const alternative_place& place, bool may_name_types) {
  auto check_all = [&](std::string_view keyword, const std::vector<structural>& all) {
    const auto list_at = place.at / keyword;
    for (std::size_t i = 0; i < all.size(); ++i)
      check_alternative(out, all[i], {list_at[i], place.outer_at, place.outer, place.of_root},
                        &of == place.outer && &all == &of.all_of && i == 0);
  };
  if (!may_name_types || !is_int_or_string(of.any_of)) check_all("anyOf", of.any_of);
  check_all("allOf", of.all_of);
  check_all("oneOf", of.one_of);
  if (of.negated)
    check_alternative(out, *of.negated, {place.at / "not", place.outer_at, place.outer, place.of_root}, false);
}

void check_common_members(report& out, const field_path& at, const structural& of, level_of level) {
  const auto members_at = at / "properties";
  for (std::string_view name : {"apiVersion", "kind", "metadata"}) {
    const auto member_at = members_at.key(name);
    const std::string wanted = name == "metadata" ? "object" : "string";
    if (auto* member = of.property(name); member && type_text(*member) != wanted)
      out.invalid(member_at / "type", type_text(*member), "must be " + wanted);
  }
  auto* metadata = level == level_of::root ? of.property("metadata") : nullptr;
  if (!metadata) return;
  auto is_name = [](auto& member) { return member.name == "name" || member.name == "generateName"; };
  auto is_plain = [](auto& keyword) { return keyword.key() == "type" || keyword.key() == "properties"; };
  if (!std::ranges::all_of(metadata->properties, is_name) || !std::ranges::all_of(*metadata->source, is_plain))
    out.forbidden(members_at.key("metadata"),
                  "must not specify anything other than name and generateName, but metadata is implicitly specified");
}

void check_own_type(report& out, const field_path& at, const structural& of, level_of level) {
  const bool preserves = api::bool_at(*of.source, {"x-kubernetes-preserve-unknown-fields"});
  if (of.type == json_type::array && !says(of, "items")) out.required(at / "items", "must be specified");
  if (of.int_or_string && preserves)
    out.invalid_shown(at / "x-kubernetes-preserve-unknown-fields", "true",
                      "must be false if x-kubernetes-int-or-string is true");
  if (says(of, "x-kubernetes-embedded-resource")) {
    demand_type(out, at, of, "object", "must be object if x-kubernetes-embedded-resource is true");
    if (says(of, "additionalProperties"))
      out.forbidden(at / "additionalProperties", "must not be used if x-kubernetes-embedded-resource is set");
    if (!preserves && of.properties.empty())
      out.required(at / "properties", "must not be empty if x-kubernetes-embedded-resource is true without "
                                      "x-kubernetes-preserve-unknown-fields");
  } else if (type_text(of).empty() && !of.int_or_string && !preserves) {
    out.required(at / "type", level == level_of::root   ? "must not be empty at the root"
                              : level == level_of::item ? "must not be empty for specified array items"
                                                        : "must not be empty for specified object fields");
  }
}

void check_level(report& out, const field_path& at, const structural& of, level_of level) {
  check_keywords(out, at, of);
  check_own_type(out, at, of, level);
  check_topology(out, at, of);
  check_alternatives_of(out, of, {at, at, &of, level == level_of::root}, true);
  if (of.is_resource) check_common_members(out, at, of, level);
  const auto members_at = at / "properties";
  for (auto& member : of.properties)
    check_level(out, members_at.key(member.name), member, level_of::field);
  if (of.additional) check_level(out, at / "additionalProperties", *of.additional, level_of::field);
  if (of.items) check_level(out, at / "items", *of.items, level_of::item);
}

} // namespace

void check_structure(report& out, const field_path& at, const structural& root) {
  if (root.nullable) out.forbidden(at / "nullable", "nullable cannot be true at the root");
  if (says(root, "additionalProperties")) out.forbidden(at / "additionalProperties", "must not be used at the root");
  if (!type_text(root).empty()) demand_type(out, at, root, "object", "must be object at the root");
  check_level(out, at, root, level_of::root);
}

} // namespace troupe::policies::custom_resources
