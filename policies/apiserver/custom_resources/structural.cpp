#include "policies/apiserver/custom_resources/structural.hpp"
#include "policies/apiserver/validation/fields.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::custom_resources {

namespace {

json_type type_named(std::string_view name) {
  constexpr std::string_view names[] = {"", "object", "array", "string", "integer", "number", "boolean"};
  auto* found = std::ranges::find(names, name);
  return found == std::end(names) ? json_type::any : static_cast<json_type>(found - names);
}

template <class Number> std::optional<Number> number_in(const json::object& from, std::string_view name) {
  auto* value = from.if_contains(name);
  if (!value || !value->is_number()) return std::nullopt;
  json::error_code unfit;
  auto number = value->to_number<Number>(unfit);
  return unfit ? std::nullopt : std::optional(number);
}

structural read_level(const json::object& from);

std::unique_ptr<structural> read_below(const json::object& from, std::string_view name) {
  auto* found = api::object_at(from, {name});
  return found ? std::make_unique<structural>(read_level(*found)) : nullptr;
}

std::vector<structural> read_alternatives(const json::object& from, std::string_view name) {
  std::vector<structural> out;
  for (auto& each : validation::objects_in(api::array_at(from, {name})))
    out.push_back(read_level(each));
  return out;
}

void read_constraints(const json::object& from, structural& out) {
  out.allowed = api::array_at(from, {"enum"});
  out.required = api::array_at(from, {"required"});
  out.range = {number_in<double>(from, "minimum"), number_in<double>(from, "maximum")};
  out.length = {number_in<std::int64_t>(from, "minLength"), number_in<std::int64_t>(from, "maxLength")};
  out.item_count = {number_in<std::int64_t>(from, "minItems"), number_in<std::int64_t>(from, "maxItems")};
  out.property_count = {number_in<std::int64_t>(from, "minProperties"), number_in<std::int64_t>(from, "maxProperties")};
  out.multiple_of = number_in<double>(from, "multipleOf");
  out.format = api::string_at(from, {"format"});
  if (auto text = api::string_at(from, {"pattern"}); !text.empty()) out.pattern = cel::pattern::compile(text);
  out.all_of = read_alternatives(from, "allOf");
  out.any_of = read_alternatives(from, "anyOf");
  out.one_of = read_alternatives(from, "oneOf");
  out.negated = read_below(from, "not");
}

structural read_level(const json::object& from) {
  structural out;
  out.source = &from;
  out.type = type_named(api::string_at(from, {"type"}));
  out.nullable = api::bool_at(from, {"nullable"});
  out.int_or_string = api::bool_at(from, {"x-kubernetes-int-or-string"});
  out.keeps_unknown =
      api::bool_at(from, {"x-kubernetes-preserve-unknown-fields"}) || api::bool_at(from, {"additionalProperties"});
  out.is_resource = api::bool_at(from, {"x-kubernetes-embedded-resource"});
  if (auto* value = from.if_contains("default"); value && !value->is_null()) out.default_value = value;
  if (auto* members = api::object_at(from, {"properties"})) {
    out.properties.reserve(members->size());
    for (auto& member : *members)
      if (member.value().is_object())
        out.properties.emplace_back(read_level(member.value().get_object())).name = member.key();
    std::ranges::sort(out.properties, {}, &structural::name);
  }
  out.additional = read_below(from, "additionalProperties");
  out.items = read_below(from, "items");
  auto list = api::string_at(from, {"x-kubernetes-list-type"});
  out.list = list == "map" ? cel::list_type::map : list == "set" ? cel::list_type::set : cel::list_type::atomic;
  for (auto key : validation::strings_in(api::array_at(from, {"x-kubernetes-list-map-keys"})))
    out.keys.emplace_back(key);
  read_constraints(from, out);
  return out;
}

/// JSON with the members of objects in order.
void write_canonical(const json::value& value, std::string& out) {
  if (auto* members = value.if_object()) {
    std::vector<std::string_view> keys;
    for (auto& member : *members)
      keys.emplace_back(member.key());
    std::ranges::sort(keys);
    out += '{';
    for (auto key : keys) {
      out.append(key == keys.front() ? "" : ",").append(json::serialize(json::string_view(key))) += ':';
      write_canonical(members->at(key), out);
    }
    out += '}';
  } else if (auto* items = value.if_array()) {
    out += '[';
    for (auto& item : *items)
      write_canonical(item, out.append(&item == items->data() ? "" : ","));
    out += ']';
  } else {
    out += json::serialize(value);
  }
}

/// Takes `['name']` off the front of `text`.
error_or<std::string> take_quoted(std::string_view& text) {
  if (!text.starts_with("['")) return failure(fmt::format("expected single quoted string but got {}", text.substr(1)));
  std::string name;
  for (std::size_t at = 2; at < text.size(); ++at) {
    if (text.substr(at).starts_with("']")) {
      text.remove_prefix(at + 2);
      return name;
    }
    name += text[text[at] == '\\' && at + 1 < text.size() ? ++at : at];
  }
  return failure("unexpected end of JSON path");
}

} // namespace

const structural* structural::property(std::string_view key) const noexcept {
  auto found = std::ranges::lower_bound(properties, key, {}, &structural::name);
  return found != properties.end() && found->name == key ? &*found : nullptr;
}

const structural* structural::member(std::string_view key) const noexcept {
  auto* found = property(key);
  return found ? found : additional.get();
}

std::string structural::identity_of(const json::value& item) const {
  json::object keyed;
  if (list == cel::list_type::map)
    for (auto key : keys)
      if (auto* value = api::find(item, {key})) keyed[key] = *value;
  std::string out;
  list == cel::list_type::map ? write_canonical(keyed, out) : write_canonical(item, out);
  return out;
}

structural read_schema(const json::object& document) {
  auto out = read_level(document);
  out.is_resource = true;
  return out;
}

error_or<member_path> parse_member_path(std::string_view text, const structural* schema) {
  member_path out{{}, schema};
  while (!text.empty()) {
    if (text[0] == '[') {
      auto name = take_quoted(text);
      if (!name) return tl::unexpected(name.error());
      out.names.push_back(std::move(*name));
    } else if (text[0] == '.') {
      const auto end = std::min(text.find_first_of(".[", 1), text.size());
      if (end == 1) return failure("unexpected end of JSON path");
      out.names.emplace_back(text.substr(1, end - 1));
      text.remove_prefix(end);
    } else {
      return failure(fmt::format("expected [ or . but got: {}", text.substr(0, text.find_first_of(".["))));
    }
    if (schema) out.found = out.found->member(out.names.back());
    if (schema && !out.found) return failure("does not refer to a valid field");
  }
  return out;
}

} // namespace troupe::policies::custom_resources
