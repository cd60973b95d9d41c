// Takes fields between absent, null, empty, zero and set, with every kind of write. Validation does not run, so that
// every field can take every state. TROUPE_SEED chooses a sample, and TROUPE_NIGHTLY=1 makes every transition.
#include "policies/api/document_text.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/api/schema/zero.hpp"
#include "policies/apiserver/pipeline/patched.hpp"
#include "policies/apiserver/strategy/strategy.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"
#include <cstdlib>
#include <random>
#include <set>

namespace troupe::policies::pipeline {
namespace {

namespace json = api::json;
using schema::value_kind;

enum class write_method : std::uint8_t { update, json_patch, merge_patch, strategic_patch, apply };
using field_state = std::optional<json::value>;

struct tested_field {
  const schema::descriptor* resource;
  json::value document; ///< Contains the field's parents.
  std::string parent;   ///< A JSON pointer.
  std::string name;
  bool keeps_empty = true; ///< An empty value differs from an absent one.
  bool is_key = false;     ///< The field identifies its list item, so a merge cannot change it.
  std::vector<field_state> states;

  [[nodiscard]] json::object with(const field_state& state) const {
    auto out = document;
    auto& owner = out.at_pointer(parent).as_object();
    owner.erase(name);
    if (state) owner[name] = *state;
    return out.as_object();
  }
};

bool is_key_of(const schema::field_info* list, std::string_view name) {
  return list && (list->merge_key == name || std::ranges::count(list->list_map_keys, name) > 0);
}

json::value empty_value(const schema::value_info& shape) {
  if (shape.kind == value_kind::array) return json::array();
  if (shape.type || shape.element || shape.kind == value_kind::any) return json::object();
  return schema::zero_element(shape);
}

json::value container_of(const schema::value_info& shape, const json::value& item) {
  return shape.kind == value_kind::array ? json::value(json::array(1, item)) : json::object{{"key", item}};
}

/// A value that is not empty. A struct has only the keys that `list` needs.
json::value sample_value(const schema::value_info& shape, const schema::field_info* list) {
  if (shape.element) return container_of(shape, sample_value(*shape.element, list));
  if (shape.type) {
    json::object out;
    for (const auto& field : shape.type->fields)
      if (is_key_of(list, field.name)) out[field.name] = sample_value(field.value, nullptr);
    return out;
  }
  static const std::map<value_kind, std::string_view> texts{
      {value_kind::boolean, "true"},
      {value_kind::string, R"("a")"},
      {value_kind::bytes, R"("YQ==")"},
      {value_kind::time, R"("2020-01-01T00:00:00Z")"},
      {value_kind::micro_time, R"("2020-01-01T00:00:00.000000Z")"},
      {value_kind::duration, R"("1s")"},
      {value_kind::quantity, R"("1")"},
      {value_kind::any, R"({"a":{}})"}};
  return json::parse(texts.contains(shape.kind) ? texts.at(shape.kind) : "1");
}

void collect_fields(const tested_field& place, const schema::type_info& type, const schema::field_info* list,
                    std::set<const schema::type_info*>& seen, std::vector<tested_field>& out) {
  if (type.choice || (!seen.insert(&type).second && !place.parent.empty())) return;
  for (const auto& field : type.fields) {
    // The fields of ObjectMeta are tested in templates, where the server does not manage them.
    if (place.parent.empty() && (field.name == "kind" || field.name == "apiVersion" || field.name == "metadata"))
      continue;
    if (field.name == "managedFields") continue;
    const auto& shape = field.value;
    auto next = place;
    next.name = field.name;
    next.keeps_empty = field.pointer || shape.kind == value_kind::any;
    next.is_key = is_key_of(list, field.name);
    next.states = {std::nullopt, json::value(), empty_value(shape), sample_value(shape, &field)};
    // Go writes a nil and an empty byte slice differently, but they are equal.
    if (shape.kind == value_kind::bytes && field.zero == schema::zero_form::null) next.states.at(2) = json::value();
    if (shape.element && !shape.element->type)
      next.states.emplace_back(container_of(shape, empty_value(*shape.element)));
    out.push_back(next);
    const auto* inner = shape.element ? shape.element->type : shape.type;
    if (!inner) continue;
    next.document = next.with(sample_value(shape, &field));
    next.parent += "/" + next.name + (!shape.element ? "" : shape.kind == value_kind::array ? "/0" : "/key");
    collect_fields(next, *inner, &field, seen, out);
  }
}

json::object decoded_form(const schema::descriptor& resource, const json::object& document) {
  return schema::conform(document, *resource.type).value().body;
}

api::result<patched> write_field(const tested_field& field, const field_state& from, const field_state& to,
                                 write_method method) {
  const auto& resource = *field.resource;
  if (method == write_method::update) return patched{decoded_form(resource, field.with(to)), {}};
  if (method == write_method::apply) {
    const auto send = [&](const field_state& state, const json::object* live) {
      return apply_configuration({{"test", "", {}}, json::serialize(field.with(state)), "Strict"}, resource, live);
    };
    return send(from, nullptr).and_then([&](const patched& first) { return send(to, &first.body); });
  }
  const auto old = api::object::make(decoded_form(resource, field.with(from)));
  const auto send = [&](std::string_view format, const json::value& patch) {
    return apply_patch(fmt::format("application/{}-patch+json", format), json::serialize(patch), *old, *resource.type,
                       resource.gvk, "Strict");
  };
  const auto value = to.value_or(json::value());
  if (method != write_method::json_patch)
    return send(method == write_method::merge_patch ? "merge" : "strategic-merge", field.with(value));
  const auto pointer = field.parent + "/" + field.name;
  json::array operations(1, json::object{{"op", "add"}, {"path", pointer}, {"value", value}});
  if (!to) operations.emplace_back(json::object{{"op", "remove"}, {"path", pointer}});
  return send("json", operations);
}

void check_transition(const tested_field& field, const field_state& from, const field_state& to, write_method method) {
  const auto& resource = *field.resource;
  const bool merges = method >= write_method::merge_patch;
  if ((merges && field.is_key) || (resource.custom && method == write_method::strategic_patch)) return;
  const auto before = field.with(from), after = field.with(to);
  SCOPED_TRACE(
      fmt::format("method {}: {} to {}", static_cast<int>(method), json::serialize(before), json::serialize(after)));
  const auto old = decoded_form(resource, before), wanted = decoded_form(resource, after);
  EXPECT_EQ(schema::equal(*resource.type, before, after), old == wanted);
  auto written = write_field(field, from, to, method);
  ASSERT_TRUE(written) << written.error().message;
  auto& body = written->body;
  api::erase_at(body, {"metadata", "managedFields"});
  const bool sets = to && !to->is_null();
  // Merging keeps parts of a structured value, and gives null a meaning of its own.
  const bool replaces =
      !merges || (sets && !(from && from->is_structured()) && json::serialize(*to).find("null") == std::string::npos);
  const bool applies_to_atom = resource.custom && method == write_method::apply && !(from && from->is_object());
  EXPECT_TRUE(!(replaces || applies_to_atom) || body == wanted) << body;
  EXPECT_TRUE(from || !sets || !field.keeps_empty || body != old) << "the value is lost";

  const auto stored = api::object::parse(api::stored_text(strategy::unchanged(resource, body, old) ? old : body));
  ASSERT_TRUE(stored);
  EXPECT_TRUE(stored->body() == body) << stored->body();
  EXPECT_TRUE(body != old || strategy::unchanged(resource, body, old));
  if ((field.parent + "/" + field.name).starts_with("/status")) return;
  const bool counts =
      resource.generation != schema::generation_rule::none && resource.generation != schema::generation_rule::fixed;
  EXPECT_EQ(resource.raises_generation(old, body), counts && body != old);
}

/// Makes about one in `stride` of all transitions, and always the update from absent to empty.
void check_transitions(const std::vector<tested_field>& fields, unsigned stride) {
  const char *seed = std::getenv("TROUPE_SEED"), *nightly = std::getenv("TROUPE_NIGHTLY");
  if (nightly && std::string_view(nightly) == "1") stride = 1;
  std::mt19937_64 random(seed ? std::stoull(seed) : 1);
  for (const auto& field : fields) {
    check_transition(field, std::nullopt, field.states.at(2), write_method::update);
    for (const auto& from : field.states)
      for (const auto& to : field.states)
        for (const auto method : {write_method::update, write_method::json_patch, write_method::merge_patch,
                                  write_method::strategic_patch, write_method::apply})
          if (random() % stride == 0) check_transition(field, from, to, method);
  }
}

TEST(transitions, every_field_of_a_built_in_type_is_stored_as_written) {
  std::set<const schema::type_info*> seen;
  std::vector<tested_field> fields;
  for (const auto& resource : schema::registry::builtin().all()) {
    if (!resource.stored() || resource.convert) continue;
    json::object root{{"kind", resource.gvk.kind}, {"apiVersion", resource.gvk.api_version()}};
    api::set_at(root, {"metadata", "name"}, "a");
    collect_fields({&resource, root, "", "", true, false, {}}, *resource.type, nullptr, seen, fields);
  }
  ASSERT_GT(fields.size(), 1500U);
  check_transitions(fields, 60);
}

TEST(transitions, every_json_value_in_a_custom_resource_is_stored_as_written) {
  const auto resource = custom_resources::backups_with("{type: object, x-kubernetes-preserve-unknown-fields: true}");
  tested_field field{&resource, custom_resources::backup("{other: 1}"), "/spec", "value", true, false, {}};
  field.states.emplace_back();
  for (const auto* text : {"null", "{}", "[]", "0", R"("")", "false", "true", "1", "0.1", R"("a")", "[null]", "[{}]",
                           "[[]]", R"({"a":null})", R"({"a":{}})", R"({"a":[]})"})
    field.states.emplace_back(json::parse(text));
  check_transitions({field}, 1);
}

} // namespace
} // namespace troupe::policies::pipeline
