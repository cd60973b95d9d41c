// Answers each line of JSON on standard input with one on standard output, for conformance.py and definitions.py.
//   in:  {"expression": "x + 1", "variables": {"x": {"type": {"kind": "int"}, "value": 2}}, "strict": true, "checked":
//   true} out: {"refused": "..."} or {"type": "int", "estimate": 2} with "error", or with "value" and "kind"
#include "actors/framework/base/time_zones.hpp"
#include "policies/api/cel/cel.hpp"
#include "policies/api/cel/time_zones.hpp"
#include "policies/api/json.hpp"
#include <fmt/format.h>
#include <iostream>

namespace {

namespace api = troupe::api;
namespace cel = troupe::policies::cel;
namespace json = boost::json;

cel::type_ptr type_from(const json::value& described) {
  const auto name = api::string_at(described, {"kind"});
  const auto size = std::uint64_t(api::int_at(described, {"size"}, -1));
  if (name == "list") return cel::list_of(type_from(described.at("items")), size);
  if (name == "map") return cel::map_of(type_from(described.at("keys")), type_from(described.at("items")), size);
  if (name == "optional") return cel::optional_of(type_from(described.at("items")));
  if (name == "object") {
    std::vector<cel::field> fields;
    for (const auto& [key, each] : described.at("fields").as_object())
      fields.push_back({key, type_from(each)});
    return cel::object_type(std::string(api::string_at(described, {"name"})), std::move(fields));
  }
  for (const auto& plain : {cel::null_type(), cel::bool_type(), cel::int_type(), cel::uint_type(), cel::double_type(),
                            cel::string_type(size), cel::bytes_type(size), cel::timestamp_type(), cel::duration_type()})
    if (cel::to_text(*plain) == name) return plain;
  return cel::dyn_type(size);
}

json::object answer(const json::value& question) {
  std::vector<cel::variable> variables;
  std::vector<cel::binding> bindings;
  for (const auto& [name, each] : question.at("variables").as_object()) {
    variables.push_back({name, type_from(each.at("type"))});
    if (const auto* given = api::find(each, {"value"})) bindings.push_back({name, given});
  }
  const bool strict = api::bool_at(question, {"strict"}, true);
  const auto compiled = cel::compile(api::string_at(question, {"expression"}), variables,
                                     {.homogeneous_literals = strict,
                                      .check_literals = strict,
                                      .check_types = api::bool_at(question, {"checked"}, true)});
  json::object out;
  if (!compiled) return out["refused"] = compiled.error().message(), out;
  out["type"] = cel::to_text(compiled->result_type());
  out["estimate"] = compiled->max_cost();
  const auto found = cel::evaluate(*compiled, bindings);
  out["cost"] = found.cost;
  if (!found.ok()) return out["error"] = found.error, out;
  out["kind"] = cel::to_text({.kind = found.kind});
  out["value"] = found.value;
  // JSON has no infinities.
  if (found.value.is_double()) out["value"] = fmt::format("{}", found.value.get_double());
  return out;
}

} // namespace

int main() {
  cel::set_time_zone_loader(troupe::actors::load_time_zone);
  json::parse_options how;
  how.max_depth = 256;
  for (std::string line; std::getline(std::cin, line);)
    std::cout << json::serialize(answer(json::parse(line, {}, how))) << '\n';
}
