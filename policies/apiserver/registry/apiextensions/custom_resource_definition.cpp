#include "policies/api/list_index.hpp"
#include "policies/apiserver/custom_resources/definition_rules.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::kinds {

namespace {

void set_definition_defaults(json::object& body) {
  auto& names = api::ensure_object(body, {"spec", "names"});
  std::string name(api::string_at(names, {"kind"}));
  if (!name.empty()) {
    names.emplace("listKind", name + "List");
    names.emplace("singular", text::lower(name));
  }
  api::ensure_object(body, {"spec"}).emplace("conversion", json::object{{"strategy", "None"}});
  if (api::object_at(body, {"spec", "conversion", "webhook", "clientConfig", "service"}))
    api::ensure_object(body, {"spec", "conversion", "webhook", "clientConfig", "service"}).emplace("port", 443);
}

void note_storage_version(json::object& body) {
  auto& stored = ensure_array(api::ensure_object(body, {"status"}), "storedVersions");
  auto known = api::semantic_set(&stored);
  for (const auto& version : objects_in(api::array_at(body, {"spec", "versions"}))) {
    const json::value name(api::string_at(version, {"name"}));
    if (api::bool_at(version, {"storage"}) && known.insert(api::semantic_key(name)).second) stored.push_back(name);
  }
}

void create_definition(json::object& body, const context&) {
  body["status"] = json::object{{"conditions", nullptr}, {"acceptedNames", json::object{{"plural", ""}, {"kind", ""}}}};
  note_storage_version(body);
}

void update_definition(std::string_view subresource, json::object& body, const json::object&, const context&) {
  if (subresource.empty()) note_storage_version(body);
}

} // namespace

/// Adds a type to the API.
kind custom_resource_definition_kind() {
  return {.defaults = set_definition_defaults,
          .valid = {.always = custom_resources::check_definition,
                    .update = custom_resources::check_definition_update,
                    .status = custom_resources::check_definition_status,
                    .finalizers = finalizer_rule::any_name},
          .prepare = {.create = create_definition, .update = update_definition}};
}

} // namespace troupe::policies::kinds
