#include "policies/api/schema/decode.hpp"
#include "policies/apiserver/custom_resources/structural.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::custom_resources {

namespace {

/// What is left of a request between two brackets or quotes.
constexpr std::uint64_t content_bytes_max = schema::decode_limits{}.bytes_max - 2;

/// The bytes of the shortest value, as Kubernetes counts them for its estimate of costs.
std::uint64_t shortest(const structural& of) {
  if (of.int_or_string || of.type == json_type::integer || of.type == json_type::number) return 1;
  if (of.type == json_type::boolean) return 4;
  if (of.type == json_type::string)
    return of.format == "date-time" ? 21 : of.format == "date" ? 12 : of.format == "duration" ? 3 : 2;
  std::uint64_t bytes = 2;
  if (of.required)
    for (auto& name : *of.required)
      if (auto* member = name.is_string() ? of.property(name.get_string()) : nullptr; member && !member->default_value)
        bytes += member->name.size() + shortest(*member) + 4;
  return bytes;
}

std::uint64_t size_limit(const bounds<std::int64_t>& declared, std::uint64_t otherwise) {
  return declared.most ? static_cast<std::uint64_t>(std::max<std::int64_t>(*declared.most, 0)) : otherwise;
}

std::uint64_t text_bytes_max(const structural& of) {
  constexpr std::uint64_t bytes_of_character = 4;
  if (of.length.most) return std::min(size_limit(of.length, 0), content_bytes_max) * bytes_of_character;
  if (!of.allowed) return content_bytes_max;
  std::uint64_t longest = 0;
  for (auto& one : *of.allowed)
    if (one.is_string()) longest = std::max<std::uint64_t>(longest, one.get_string().size());
  return longest;
}

cel::type_ptr text_type(const structural& of) {
  if (of.format == "byte") return cel::bytes_type(size_limit(of.length, content_bytes_max));
  if (of.format == "duration") return cel::duration_type();
  if (of.format == "date") return cel::date_type();
  return of.format == "date-time" ? cel::timestamp_type() : cel::string_type(text_bytes_max(of));
}

/// Rules see of a whole object's metadata its name alone.
void add_common_fields(const structural& of, const std::string& name, std::vector<cel::field>& fields) {
  auto text = [](const structural* declared) {
    return cel::string_type(declared ? text_bytes_max(*declared) : content_bytes_max);
  };
  std::erase_if(fields, [](auto& f) { return f.name == "apiVersion" || f.name == "kind" || f.name == "metadata"; });
  auto* metadata = of.property("metadata");
  std::vector<cel::field> names;
  for (auto* each : {"name", "generateName"})
    names.push_back({each, text(metadata ? metadata->property(each) : nullptr)});
  fields.push_back({"apiVersion", text(of.property("apiVersion"))});
  fields.push_back({"kind", text(of.property("kind"))});
  fields.push_back({"metadata", cel::object_type(name + ".metadata", std::move(names))});
}

error_or<cel::program> compile_as(std::string_view source, std::span<const cel::variable> variables, bool is_message) {
  auto made = cel::compile(source, variables);
  if (!made)
    return failure(fmt::format("{}compilation failed: {}", is_message ? "messageExpression " : "", made.error()));
  if (made->result_type().kind == (is_message ? cel::kind::string : cel::kind::boolean)) return made;
  return failure(is_message ? "messageExpression must evaluate to a string" : "cel expression must evaluate to a bool");
}

cel_rule compile_rule(const json::object& source, const structural& of, const cel::type_ptr& self) {
  if (!self)
    return {&source, failure(fmt::format("rule declared on schema that does not support validation rules type: "
                                         "'{}' x-kubernetes-preserve-unknown-fields: '{}'",
                                         api::string_at(*of.source, {"type"}), of.keeps_unknown))};
  const cel::variable variables[] = {
      {"self", self}, {"oldSelf", api::bool_at(source, {"optionalOldSelf"}) ? cel::optional_of(self) : self}};
  cel_rule out{&source, compile_as(api::string_at(source, {"rule"}), variables, false)};
  if (auto text = api::string_at(source, {"messageExpression"}); !text.empty())
    out.message = compile_as(text, variables, true);
  return out;
}

/// The type of this level; null where rules cannot look into it. Without `wanted` only its own rules need one.
cel::type_ptr compile_level(structural& of, const std::string& name, bool wanted) {
  auto* declared = api::array_at(*of.source, {"x-kubernetes-validations"});
  wanted = wanted || declared;
  auto below = [&](structural& inner, std::string_view step) {
    auto type = compile_level(inner, fmt::format("{}.{}", name, step), wanted);
    of.has_rules = of.has_rules || inner.has_rules;
    return type;
  };
  std::vector<cel::field> fields;
  for (auto& property : of.properties)
    if (auto type = below(property, property.name)) fields.push_back({std::string(property.name), std::move(type)});
  auto element = of.items ? below(*of.items, "@idx") : of.additional ? below(*of.additional, "@elem") : nullptr;
  if (!wanted) return nullptr;
  cel::type_ptr self;
  if (of.int_or_string) {
    self = cel::dyn_type(text_bytes_max(of));
  } else if (of.type == json_type::array && of.items && element) {
    self = cel::list_of(element, size_limit(of.item_count, content_bytes_max / (shortest(*of.items) + 1)), of.list,
                        {of.keys.begin(), of.keys.end()});
  } else if (of.type == json_type::object && of.additional && element) {
    self = cel::map_of(cel::string_type(0), element,
                       size_limit(of.property_count, content_bytes_max / (shortest(*of.additional) + 6)));
  } else if (of.type == json_type::object && !of.additional) {
    if (of.is_resource) add_common_fields(of, name, fields);
    self = cel::object_type(name, std::move(fields));
  } else if (of.type == json_type::string) {
    self = text_type(of);
  } else if (of.type == json_type::integer || of.type == json_type::number || of.type == json_type::boolean) {
    self = of.type == json_type::integer  ? cel::int_type()
           : of.type == json_type::number ? cel::double_type()
                                          : cel::bool_type();
  }
  if (declared)
    for (auto& source : *declared)
      if (source.is_object()) of.rules.push_back(compile_rule(source.get_object(), of, self));
  of.has_rules = of.has_rules || !of.rules.empty();
  return self;
}

} // namespace

void compile_rules(structural& root) { compile_level(root, "selfType", false); }

std::uint64_t most_in_a_request(const structural& of) { return schema::decode_limits{}.bytes_max / (shortest(of) + 1); }

} // namespace troupe::policies::custom_resources
