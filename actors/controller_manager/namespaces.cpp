#include "actors/controller_manager/bindings.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/controller_manager/certificates/root_certificate.hpp"
#include "policies/controller_manager/event/event_expiry.hpp"
#include "policies/controller_manager/namespace/namespace_deletion.hpp"
#include "policies/controller_manager/resource_quota/resource_quota.hpp"
#include "policies/controller_manager/service_account/service_account.hpp"

namespace troupe::actors::controller {

namespace {

const api::group_resource namespaces{"", "namespaces"}, service_accounts{"", "serviceaccounts"},
    config_maps{"", "configmaps"};

/// Types whose objects lie in namespaces and can be deleted as a collection.
std::vector<api::group_resource> namespaced_types(const policies::schema::registry& types) {
  std::set<api::group_resource> out;
  for (auto& type : types.all())
    if (type.stored() && type.namespaced && type.verbs.has(policies::schema::verb::delete_collection))
      out.insert(type.storage);
  // Services have no deletecollection, but must go as well.
  out.insert({"", "services"});
  return {out.begin(), out.end()};
}

std::vector<controllers::namespaced_type> content_of(const tables& view) {
  std::vector<controllers::namespaced_type> out;
  out.reserve(view.more.size());
  for (auto& type : view.more) out.push_back({type, &view.of(type)});
  return out;
}

api::object_key namespace_key(std::string_view name) { return {"", std::string(name)}; }

const api::group_resource quota_type{"", "resourcequotas"}, device_classes{"resource.k8s.io", "deviceclasses"};

/// Types whose objects lie in namespaces and are worth counting. Events come and go without a quota.
std::vector<api::group_resource> countable_types(const policies::schema::registry& types) {
  std::set<api::group_resource> out;
  for (auto& type : types.all())
    if (type.stored() && type.namespaced && type.storage != api::group_resource{"", "events"})
      out.insert(type.storage);
  return {out.begin(), out.end()};
}

} // namespace

binding namespace_deletion(environment_ptr env) {
  return {.name = "namespace",
          .types = {namespaces},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                auto& any = c.after ? c.after : c.before;
                if (type == namespaces) {
                  if (any->deleting()) add(any->key());
                  return;
                }
                auto ns = view.of(namespaces).find(namespace_key(any->ns()));
                if (ns && ns->deleting()) add(ns->key());
              },
          .plan =
              [env = std::move(env)](const tables& view, const api::object_key& key, api::time_point now) {
                const auto content = content_of(view);
                return controllers::plan_namespace_deletion(
                    {view.of(namespaces), content, controllers::remote_content_of(*env->types())}, key, now);
              },
          .more_types = namespaced_types,
          .keys_of = namespaces};
}

binding service_account() {
  return {.name = "service-account",
          .types = {namespaces, service_accounts},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables&, const enqueue& add) {
                if (type == namespaces) {
                  if (c.after) add(c.after->key());
                } else if (!c.after && c.before->name() == "default") {
                  add(namespace_key(c.before->ns()));
                }
              },
          .plan =
              [](const tables& view, const api::object_key& key, api::time_point now) {
                return controllers::plan_service_account({view.of(namespaces), view.of(service_accounts)}, key, now);
              }};
}

binding root_certificate(std::string certificate) {
  return {
      .name = "root-ca-certificate-publisher",
      .types = {namespaces, config_maps},
      .keys =
          [](const api::group_resource& type, const informer::change& c, const tables&, const enqueue& add) {
            auto& any = c.after ? c.after : c.before;
            if (type == namespaces) {
              if (c.after) add(c.after->key());
            } else if (any->name() == controllers::root_certificate_name) {
              add(namespace_key(any->ns()));
            }
          },
      .plan =
          [certificate = std::move(certificate)](const tables& view, const api::object_key& key, api::time_point now) {
            return controllers::plan_root_certificate({view.of(namespaces), view.of(config_maps), certificate}, key,
                                                      now);
          }};
}

binding resource_quota() {
  return {.name = "resourcequota",
          .types = {quota_type, device_classes},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                auto& any = c.after ? c.after : c.before;
                if (type == device_classes) // A class decides which extended resource its claims count for.
                  for (const auto& quota : view.of(quota_type))
                    add(quota->key());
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
                const auto content = content_of(view);
                return controllers::plan_resource_quota({view.of(quota_type), content, view.of(device_classes)}, key,
                                                        now);
              },
          .more_types = countable_types,
          .keys_of = quota_type};
}

binding event_expiry() {
  return {.name = "event-ttl",
          .types = {controllers::events_type},
          .keys = changed_key,
          .plan =
              [](const tables& view, const api::object_key& key, api::time_point now) {
                return controllers::plan_event_expiry(view.of(controllers::events_type), key, now);
              }};
}

} // namespace troupe::actors::controller
