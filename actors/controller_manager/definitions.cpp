#include "actors/controller_manager/bindings.hpp"
#include "policies/apiserver/interface/custom_definition.hpp"

namespace troupe::actors::controller {

namespace {

using controllers::definitions_type;

std::vector<api::group_resource> custom_types(const policies::schema::registry& types) {
  std::vector<api::group_resource> out;
  for (auto& type : types.all())
    if (type.custom && type.storage_version) out.push_back(type.storage);
  return out;
}

} // namespace

binding definition_names() {
  return {.name = "crd-naming",
          .types = {definitions_type},
          .keys =
              [](const api::group_resource&, const informer::change& c, const tables& view, const enqueue& add) {
                own_key(c, add);
                if (!c.before) return;
                for (auto& key : controllers::waiting_for_names(view.of(definitions_type), *c.before))
                  add(key);
              },
          .plan =
              [](const tables& view, const api::object_key& key, api::time_point now) {
                return controllers::plan_definition_names(view.of(definitions_type), key, now);
              },
          // Two at a time could both take one name.
          .in_work_max = 1};
}

binding definition_removal() {
  return {.name = "crd-finalizer",
          .types = {definitions_type},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                auto definition =
                    type == definitions_type ? c.after.pointer() : view.of(definitions_type).find({"", type.text()});
                if (definition && definition->deleting()) add(definition->key());
              },
          .plan =
              [](const tables& view, const api::object_key& key, api::time_point now) {
                const auto type = api::parse_group_resource(key.name);
                auto* objects = policies::schema::registry::builtin().find_stored(type) ? nullptr : &view.of(type);
                return controllers::plan_definition_removal(view.of(definitions_type), objects, key, now);
              },
          .more_types = custom_types};
}

} // namespace troupe::actors::controller
