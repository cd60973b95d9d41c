#include "actors/controller_manager/bindings.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/controller_manager/resource_quota/resource_quota.hpp"

namespace troupe::actors::controller {

namespace {

const api::group_resource quota_type{"", "resourcequotas"};

/// Types whose objects lie in namespaces and are worth counting. Events come and go without a quota.
std::vector<api::group_resource> countable_types(const policies::schema::registry& types) {
  std::set<api::group_resource> out;
  for (auto& type : types.all())
    if (type.stored() && type.namespaced && type.storage != api::group_resource{"", "events"})
      out.insert(type.storage);
  return {out.begin(), out.end()};
}

} // namespace

binding resource_quota() {
  return {.name = "resourcequota",
          .types = {quota_type},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                auto& any = c.after ? c.after : c.before;
                // Charges change the status only; they are right, and informers of what they count may lag behind them.
                if (type == quota_type && c.after &&
                    (!c.before || !api::semantically_equal(c.before->spec(), c.after->spec())))
                  add(c.after->key());
                if (!controllers::frees_quota(type, c.before.pointer().get(), c.after.pointer().get())) return;
                for (auto& quota : view.of(quota_type).in_namespace(any->ns()))
                  add(quota->key());
              },
          .plan =
              [](const tables& view, const api::object_key& key, api::time_point now) {
                std::vector<controllers::namespaced_type> content;
                content.reserve(view.more.size());
                for (auto& type : view.more)
                  content.push_back({type, &view.of(type)});
                return controllers::plan_resource_quota({view.of(quota_type), content}, key, now);
              },
          .more_types = countable_types,
          .keys_of = quota_type};
}

} // namespace troupe::actors::controller
