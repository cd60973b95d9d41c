#include "actors/controller_manager/helm.hpp"
#include "policies/api/schema/registry.hpp"

namespace troupe::actors::controller {

namespace helm = policies::helm;

namespace {

helm::table_source helm_tables(const tables& view) {
  return [&view](const api::group_resource& type) -> const api::object_table& { return view.of(type); };
}

std::vector<api::group_resource> helm_types(const policies::schema::registry& types) {
  if (types.find_stored(helm::charts_type) == nullptr) return {};
  std::vector out{helm::crds_type,     helm::charts_type,     helm::jobs_type,     helm::secrets_type,
                  helm::bindings_type, helm::namespaces_type, helm::endpoints_type};
  if (types.find_stored(helm::configs_type) != nullptr) out.push_back(helm::configs_type);
  return out;
}

} // namespace

binding helm_charts(const helm::proxy_settings& proxy) {
  return {.name = "helm",
          .types = {},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                for (const auto& key : helm::affected_charts(helm_tables(view), type, c.after ? *c.after : *c.before))
                  add(key);
              },
          .plan = [proxy](const tables& view, const api::object_key& key,
                          api::time_point now) { return helm::plan_chart(helm_tables(view), key, now, proxy); },
          .more_types = helm_types,
          .keys_of = helm::charts_type};
}

} // namespace troupe::actors::controller
