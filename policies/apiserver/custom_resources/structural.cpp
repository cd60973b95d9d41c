#include "policies/apiserver/custom_resources/structural.hpp"
#include "policies/api/schema/go_text.hpp"
#include "policies/apiserver/validation/field_path.hpp"
#include "policies/apiserver/validation/fields.hpp"
#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <map>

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

/// A CRD repeats the pattern of a quantity or a duration for every such field, so equal patterns are compiled once.
using compiled_patterns = std::map<std::string_view, error_or<cel::pattern>>;

structural read_level(const json::object& from, compiled_patterns& patterns);

std::unique_ptr<structural> read_below(const json::object& from, std::string_view name, compiled_patterns& patterns) {
  auto* found = api::object_at(from, {name});
  return found ? std::make_unique<structural>(read_level(*found, patterns)) : nullptr;
}

std::vector<structural> read_alternatives(const json::object& from, std::string_view name,
                                          compiled_patterns& patterns) {
  std::vector<structural> out;
  for (auto& each : validation::objects_in(api::array_at(from, {name})))
    out.push_back(read_level(each, patterns));
  return out;
}

void read_constraints(const json::object& from, structural& out, compiled_patterns& patterns) {
  out.allowed = api::array_at(from, {"enum"});
  out.required = api::array_at(from, {"required"});
  out.range = {number_in<double>(from, "minimum"), number_in<double>(from, "maximum")};
  out.length = {number_in<std::int64_t>(from, "minLength"), number_in<std::int64_t>(from, "maxLength")};
  out.item_count = {number_in<std::int64_t>(from, "minItems"), number_in<std::int64_t>(from, "maxItems")};
  out.property_count = {number_in<std::int64_t>(from, "minProperties"), number_in<std::int64_t>(from, "maxProperties")};
  out.multiple_of = number_in<double>(from, "multipleOf");
  out.format = api::string_at(from, {"format"});
  if (auto text = api::string_at(from, {"pattern"}); !text.empty()) {
    if (!patterns.contains(text)) patterns.emplace(text, cel::pattern::compile(text));
    out.pattern = patterns.at(text);
  }
  out.all_of = read_alternatives(from, "allOf", patterns);
  out.any_of = read_alternatives(from, "anyOf", patterns);
  out.one_of = read_alternatives(from, "oneOf", patterns);
  out.negated = read_below(from, "not", patterns);
}

structural read_level(const json::object& from, compiled_patterns& patterns) {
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
        out.properties.emplace_back(read_level(member.value().get_object(), patterns)).name = member.key();
    if (!std::ranges::is_sorted(out.properties, {}, &structural::name))
      std::ranges::sort(out.properties, {}, &structural::name);
  }
  out.additional = read_below(from, "additionalProperties", patterns);
  out.items = read_below(from, "items", patterns);
  auto list = api::string_at(from, {"x-kubernetes-list-type"});
  out.list = list == "map" ? cel::list_type::map : list == "set" ? cel::list_type::set : cel::list_type::atomic;
  for (auto key : validation::strings_in(api::array_at(from, {"x-kubernetes-list-map-keys"})))
    out.keys.emplace_back(key);
  read_constraints(from, out, patterns);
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
  compiled_patterns patterns;
  auto out = read_level(document, patterns);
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

namespace {

using validation::field_path;

constexpr std::size_t unknown_fields_max = 100;

bool is_common_member(const structural& of, std::string_view key) {
  return of.is_resource && (key == "apiVersion" || key == "kind" || key == "metadata");
}

/// Such a null stands for a member that is not there.
bool is_void(const json::value& value, const structural& of) { return value.is_null() && !of.nullable; }

class pruner {
public:
  std::vector<std::string> unknown;
  std::string error;

  void prune_value(json::value& value, const structural& of, const field_path& at, bool keeps) {
    if (auto* members = value.if_object()) prune_members(*members, of, at, keeps);
    auto* items = of.items ? value.if_array() : nullptr;
    for (std::size_t i = 0; items && i < items->size(); ++i)
      prune_value((*items)[i], *of.items, at[i], keeps || of.keeps_unknown);
  }

  /// `keeps`: a list around it keeps unknown fields.
  void prune_members(json::object& members, const structural& of, const field_path& at, bool keeps) {
    for (auto member = members.begin(); member != members.end();) {
      const std::string_view key = member->key();
      auto* known = of.member(key);
      bool stays = true;
      if (is_common_member(of, key)) {
        stays = !member->value().is_null();
        if (stays && key == "metadata") read_metadata(member->value(), at / key);
      } else if (known) {
        stays = !is_void(member->value(), *known) || known->default_value;
        prune_value(member->value(), *known, at / key, false);
      } else if (!keeps && !of.keeps_unknown) {
        stays = false;
        if (unknown.size() < unknown_fields_max)
          unknown.push_back("unknown field " + schema::go_quote((at / key).text()));
      }
      member = stays ? member + 1 : members.erase(member);
    }
  }

private:
  void read_metadata(json::value& metadata, const field_path& at) {
    static const auto& type = *schema::registry::builtin().type("io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta");
    auto read = schema::conform(metadata, type);
    if (!read) {
      error = read.error().message();
      return;
    }
    metadata = std::move(read->body);
    for (auto& text : read->strict_errors)
      unknown.push_back(text.insert(text.find('"') + 1, at.text() + "."));
  }
};

/// About the size of the value as JSON.
std::size_t approximate_bytes(const json::value& value) {
  std::size_t bytes = 4 + (value.is_string() ? value.get_string().size() : 0);
  if (auto* members = value.if_object())
    for (auto& member : *members)
      bytes += member.key().size() + approximate_bytes(member.value());
  if (auto* items = value.if_array())
    for (auto& item : *items)
      bytes += approximate_bytes(item);
  return bytes;
}

class defaulter {
public:
  bool fill_members(json::object& members, const structural& of) {
    for (auto& property : of.properties) {
      if (!property.default_value || members.contains(property.name)) continue;
      if (!fits(property)) return false;
      members.emplace(property.name, *property.default_value);
    }
    return std::ranges::all_of(members, [&](auto& member) {
      auto* known = of.member(member.key());
      return !known || fill_value(member.value(), *known);
    });
  }

private:
  bool fits(const structural& of) {
    added_ += of.name.size() + approximate_bytes(*of.default_value);
    return added_ <= defaults_bytes_max;
  }

  bool fill_value(json::value& value, const structural& of) {
    if (is_void(value, of) && of.default_value) {
      if (!fits(of)) return false;
      value = *of.default_value;
    }
    if (auto* members = value.if_object()) return fill_members(*members, of);
    auto* items = of.items ? value.if_array() : nullptr;
    return !items || std::ranges::all_of(*items, [&](auto& item) { return fill_value(item, *of.items); });
  }

  std::size_t added_ = 0;
};

void make_integers_in(json::value& value) {
  if (auto* members = value.if_object()) return make_integers(*members);
  if (is_whole_double(value)) value = static_cast<std::int64_t>(value.get_double());
  if (auto* items = value.if_array())
    for (auto& item : *items)
      make_integers_in(item);
}

bool are_members_settled(const json::object& members, const structural& of, bool keeps);

bool is_value_settled(const json::value& value, const structural& of, bool keeps) {
  if (auto* members = value.if_object()) return are_members_settled(*members, of, keeps);
  if (is_whole_double(value)) return false;
  auto* items = of.items ? value.if_array() : nullptr;
  return !items || std::ranges::all_of(*items, [&](auto& item) {
    return is_value_settled(item, *of.items, keeps || of.keeps_unknown);
  });
}

bool are_members_settled(const json::object& members, const structural& of, bool keeps) {
  auto lacks_default = [&](auto& property) { return property.default_value && !members.contains(property.name); };
  return std::ranges::none_of(of.properties, lacks_default) && std::ranges::all_of(members, [&](auto& member) {
           if (is_common_member(of, member.key())) return true;
           auto* known = of.member(member.key());
           if (!known) return keeps || of.keeps_unknown;
           return !is_void(member.value(), *known) && is_value_settled(member.value(), *known, false);
         });
}

} // namespace

error_or<schema::conformed> prune(json::object body, const structural& root) {
  pruner work;
  work.prune_members(body, root, field_path(), false);
  if (!work.error.empty()) return tl::unexpected(std::move(work.error));
  std::ranges::sort(work.unknown);
  return schema::conformed{std::move(body), std::move(work.unknown)};
}

bool has_unknown_fields(json::value value, const structural& of) {
  pruner work;
  work.prune_value(value, of, field_path(), false);
  return !work.unknown.empty();
}

bool set_defaults(json::object& body, const structural& root) { return defaulter().fill_members(body, root); }

bool is_whole_double(const json::value& value) noexcept {
  constexpr double exact_up_to = 9007199254740992.0;
  auto* number = value.if_double();
  return number && std::abs(*number) <= exact_up_to && std::trunc(*number) == *number;
}

void make_integers(json::object& body) {
  for (auto& member : body)
    make_integers_in(member.value());
}

bool is_settled(const json::object& body, const structural& root) { return are_members_settled(body, root, false); }

} // namespace troupe::policies::custom_resources
