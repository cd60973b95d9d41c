#include "actors/cloud_controller/controller.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/cloud_controller/balancer.hpp"
#include "policies/framework/controller/loop_guard.hpp"
#include "policies/framework/health/problems/balancer_overwritten.hpp"
#include "policies/framework/health/problems/write_conflict.hpp"

/// A Service has the finalizer before the provider hears of it, and loses it when the provider has said that nothing is
/// left. What comes late all the same is found when the provider's list is compared with the Services.
namespace troupe::actors::cloud {

namespace {

const apiserver::resource_path services_path{"", "v1", "services"};

constexpr const char* overwrite_cause = "another controller keeps changing the load balancer's address; backing off";

std::string sync_failure(std::string_view verb, std::string_view why) {
  return fmt::format("Error syncing load balancer: failed to {} load balancer: {}", verb, why);
}

} // namespace

void controller_state::ask_again(const api::object_key& service) {
  if (!balancers.contains(service)) return;
  doubted.insert(service);
  queue.add({work_item::kind::balancer, service});
}

task<> controller_state::sync_balancer(work_item t) {
  if (!facts.value().balancers) co_return done(t);
  const auto service = services.find(t.key);
  const bool wanted = service && rules::wants_balancer(*service, facts.value());
  const bool leaving = service && rules::needs_cleanup(*service);
  if (auto known = balancers.find(t.key); known != balancers.end()) {
    const bool same = service && service->uid() == known->second.uid;
    if (same && service->revision() < known->second.written) co_return done(t);
    if (!same || (!wanted && !leaving)) { // Somebody has taken the finalizer away.
      strays[t.key].insert(known->second.uid);
      balancers.erase(known);
      doubted.erase(t.key);
    }
  }
  if (strays.contains(t.key)) co_return co_await remove_stray(t, *strays.at(t.key).begin());
  if (leaving) co_return co_await clean_up(t, service);
  if (!wanted) co_return done(t);
  balancers[t.key].uid = service->uid();
  if (rules::has_cleanup_finalizer(*service)) co_return co_await ensure(t, service);
  // The informer shows the write, which brings the task back.
  const auto written = co_await patch_service(t, service, rules::finalizer_patch(*service, true), "");
  if (written) done(t);
}

task<> controller_state::ensure(const work_item& t, const api::object_ptr& service) {
  if (!told_nodes) told_nodes = rules::balancer_nodes(nodes);
  auto told = *told_nodes;
  if (facts.value().endpoints && policies::services::keeps_client_addresses(*service)) {
    follow("endpointslices.discovery.k8s.io");
    if (synced.size() < followed.size()) co_return done(t); // All are looked at when the slices are there.
    rules::count_endpoints(told, policies::services::slices_of(slices, t.key));
  }
  auto request = rules::ensure_request(*service, std::move(told));
  const std::string version(api::string_at(request, {"version"}));
  auto& known = balancers.at(t.key);
  if (doubted.erase(t.key) == 0 && known.version == version) {
    if (known.status == rules::status_fingerprint(*service)) co_return done(t);
    if (const auto now = self->clock().now(); now < known.overwrites.due())
      co_return done(t, std::chrono::ceil<api::duration>(known.overwrites.due() - now));
  }
  known.version.clear(); // Whatever becomes of the request, the provider may no longer have what it had.
  if (known.spec != rules::spec_fingerprint(*service))
    record(*service, false, "EnsuringLoadBalancer", "Ensuring load balancer");

  const auto response = co_await call_provider(rules::operation::ensure_balancer, std::move(request));
  if (!response.ok() && !response.final) {
    record(*service, true, "SyncLoadBalancerFailed", sync_failure("ensure", response.error));
    co_return retry(t, response.error);
  }
  auto patch = api::array_at(response.body, {"ingress"}) ? rules::status_patch(*service, response.body, env->now())
                                                         : std::nullopt;
  const auto written = co_await patch_service(t, service, std::move(patch), "status");
  if (!written) co_return;
  if (const std::string warning(api::string_at(response.body, {"warning"}));
      !warning.empty() && balancers.at(t.key).spec != rules::spec_fingerprint(*service))
    record(*service, true, "LoadBalancerSettingIgnored", warning);
  record_ensured(t, service, written, version, response.error);
  done(t);
}

void controller_state::record_ensured(const work_item& t, const api::object_ptr& service,
                                      const api::object_ptr& written, const std::string& version,
                                      const std::string& refusal) {
  auto& known = balancers.at(t.key);
  const auto spec = rules::spec_fingerprint(*service);
  const bool news = known.spec != spec || known.refusal != refusal;
  const auto status = rules::status_fingerprint(*written);
  const bool is_repeat = !news && written != service && status == known.status;
  if (is_repeat) known.overwrites.repeat(self->clock().now());
  if (is_repeat && known.overwrites.is_looping(self->clock().now()))
    record(*service, true, health::write_conflict.reason,
           fmt::format("{}. {}", overwrite_cause, health::balancer_overwritten.fix));
  else if (!refusal.empty() && news)
    record(*service, true, "SyncLoadBalancerFailed", sync_failure("ensure", refusal));
  else if (news)
    record(*service, false, "EnsuredLoadBalancer", "Ensured load balancer");
  else if (written != service)
    record(*service, false, "UpdatedLoadBalancer", "Updated load balancer with new hosts");
  known = {known.uid, version, spec, status, known.written, refusal, known.overwrites};
}

void controller_state::report_overwrites(const work_item& t) {
  const auto now = self->clock().now();
  const auto known = balancers.find(t.key);
  if (known == balancers.end() || !known->second.overwrites.is_looping(now))
    return problems.clear(health::write_conflict, t.subject());
  problems.raise(health::balancer_overwritten, t.subject(), overwrite_cause);
  queue.add_after(t, now, known->second.overwrites.expiry() - now);
}

task<> controller_state::clean_up(const work_item& t, const api::object_ptr& service) {
  if (auto known = balancers.find(t.key); known != balancers.end()) known->second.version.clear();
  record(*service, false, "DeletingLoadBalancer", "Deleting load balancer");
  const api::json::object request{{"id", service->uid()}, {"revision", service->revision()}};
  const auto deleted = co_await call_provider(rules::operation::delete_balancer, request);
  if (!deleted.ok()) {
    record(*service, true, "SyncLoadBalancerFailed", sync_failure("delete", deleted.error));
    co_return retry(t, deleted.error);
  }
  auto empty_status = rules::status_patch(*service, {}, env->now());
  const auto cleared = co_await patch_service(t, service, std::move(empty_status), "status");
  if (!cleared) co_return;
  const auto released = co_await patch_service(t, cleared, rules::finalizer_patch(*cleared, false), "");
  if (!released) co_return;
  record(*cleared, false, "DeletedLoadBalancer", "Deleted load balancer");
  balancers.erase(t.key);
  doubted.erase(t.key);
  done(t);
}

/// Reads the Service from the store first, because the informer may not have a new Service yet.
task<> controller_state::remove_stray(const work_item& t, std::string uid) {
  const auto stored = co_await call_api(apiserver::get(who, services_path, t.key));
  if (!stored.ok() && stored.code != 404) co_return retry(t, stored.message());
  if (!stored.ok() || stored.object->uid() != uid || !rules::wants_balancer(*stored.object, facts.value())) {
    const api::json::object request{{"id", uid}};
    const auto deleted = co_await call_provider(rules::operation::delete_balancer, request);
    if (!deleted.ok()) co_return retry(t, deleted.error);
  }
  strays[t.key].erase(uid);
  if (strays[t.key].empty()) strays.erase(t.key);
  queue.add(t);
  causes.add(t, tracing::current());
  done(t);
}

task<api::object_ptr> controller_state::patch_service(const work_item& t, const api::object_ptr& service,
                                                      std::optional<api::json::object> patch,
                                                      std::string_view subresource) {
  if (!patch) co_return service;
  const auto reply = co_await call_api(apiserver::merge_patch(who, services_path, t.key, patch.value(), subresource));
  if (reply.ok() && reply.object) {
    if (auto known = balancers.find(t.key); known != balancers.end()) known->second.written = reply.object->revision();
    co_return reply.object.pointer();
  }
  const bool lost_race = reply.code == 404 || reply.code == 409;
  if (!lost_race)
    record(*service, true, "SyncLoadBalancerFailed", sync_failure("update the Service of the", reply.message()));
  retry(t, lost_race ? "" : reply.message());
  co_return nullptr;
}

task<> controller_state::compare_balancers(work_item t) {
  const auto response = co_await call_provider(rules::operation::list_balancers);
  if (!response.ok()) co_return retry(t, response.error);
  std::set<api::object_key> in_order;
  const auto* items = api::array_at(response.body, {"items"});
  for (auto& item : *items) {
    const api::object_key key{std::string(api::string_at(item, {"namespace"})),
                              std::string(api::string_at(item, {"name"}))};
    const auto id = api::string_at(item, {"id"});
    if (id.empty() || key.ns.empty() || key.name.empty()) continue;
    if (auto known = balancers.find(key); known == balancers.end() || known->second.uid != id) {
      strays[key].emplace(id);
      queue.add({work_item::kind::balancer, key});
    } else if (known->second.version == api::string_at(item, {"version"})) {
      in_order.insert(key);
    }
  }
  for (auto& [key, known] : balancers)
    if (!known.version.empty() && !in_order.contains(key)) ask_again(key);
  done(t, facts.value().resync);
}

} // namespace troupe::actors::cloud
