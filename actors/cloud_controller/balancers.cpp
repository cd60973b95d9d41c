#include "actors/cloud_controller/controller.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/cloud_controller/balancer.hpp"
#include "policies/framework/controller/loop_guard.hpp"

/// A Service has the finalizer before the provider hears of it, and loses it when the provider has said that nothing is
/// left. What comes late all the same is found when the provider's list is compared with the Services.
namespace troupe::actors::cloud {

namespace {

const apiserver::resource_path services_path{"", "v1", "services"};

using policies::controllers::write_conflict_reason;
constexpr const char* overwrite_cause = "another controller keeps changing the load balancer's address; backing off";
constexpr const char* overwrite_fix = "To use another load balancer, such as MetalLB, start Troupe with --disable "
                                      "load-balancer, or give the Service a loadBalancerClass.";

std::string sync_failure(std::string_view verb, std::string_view why) {
  return fmt::format("Error syncing load balancer: failed to {} load balancer: {}", verb, why);
}

} // namespace

void controller_state::ask_again(const api::object_key& service) {
  if (!balancers.contains(service)) return;
  doubted.insert(service);
  queue.add({task::kind::balancer, service});
}

void controller_state::sync_balancer(const task& t) {
  if (!facts.value().balancers) return done(t);
  const auto service = services.find(t.key);
  const bool wanted = service && rules::wants_balancer(*service, facts.value());
  const bool leaving = service && rules::needs_cleanup(*service);
  if (auto known = balancers.find(t.key); known != balancers.end()) {
    const bool same = service && service->uid() == known->second.uid;
    if (same && service->revision() < known->second.written) return done(t);
    if (!same || (!wanted && !leaving)) { // Somebody has taken the finalizer away.
      strays[t.key].insert(known->second.uid);
      balancers.erase(known);
      doubted.erase(t.key);
    }
  }
  if (auto found = strays.find(t.key); found != strays.end()) return remove_stray(t, *found->second.begin());
  if (leaving) return clean_up(t, service);
  if (!wanted) return done(t);
  balancers[t.key].uid = service->uid();
  if (rules::has_cleanup_finalizer(*service)) return ensure(t, service);
  // The informer shows the write, which brings the task back.
  patch_service(t, service, rules::finalizer_patch(*service, true), {}, [this, t](auto&) { done(t); });
}

void controller_state::ensure(const task& t, const api::object_ptr& service) {
  if (!told_nodes) told_nodes = rules::balancer_nodes(nodes);
  auto told = *told_nodes;
  if (facts.value().endpoints && policies::services::keeps_client_addresses(*service)) {
    follow("endpointslices.discovery.k8s.io");
    if (synced.size() < followed.size()) return done(t); // All are looked at when the slices are there.
    rules::count_endpoints(told, policies::services::slices_of(slices, t.key));
  }
  auto request = rules::ensure_request(*service, std::move(told));
  const std::string version(api::string_at(request, {"version"}));
  auto& known = balancers.at(t.key);
  if (doubted.erase(t.key) == 0 && known.version == version) {
    if (known.status == rules::status_fingerprint(*service)) return done(t);
    if (const auto now = self->clock().now(); now < known.overwrites.due())
      return done(t, std::chrono::ceil<api::duration>(known.overwrites.due() - now));
  }
  known.version.clear(); // Whatever becomes of the request, the provider may no longer have what it had.
  if (known.spec != rules::spec_fingerprint(*service))
    record(*service, false, "EnsuringLoadBalancer", "Ensuring load balancer");
  ask(rules::operation::ensure_balancer, std::move(request),
      [this, t, service, version](const rules::answer& a) { ensured(t, service, version, a); });
}

void controller_state::ensured(const task& t, const api::object_ptr& service, const std::string& version,
                               const rules::answer& a) {
  if (!a.ok() && !a.final) {
    record(*service, true, "SyncLoadBalancerFailed", sync_failure("ensure", a.error));
    return retry(t, a.error);
  }
  auto patch = api::array_at(a.body, {"ingress"}) ? rules::status_patch(*service, a.body, env->now()) : std::nullopt;
  patch_service(t, service, patch, "status", [=, this, refusal = a.error](const api::object_ptr& written) {
    auto& known = balancers.at(t.key);
    const auto spec = rules::spec_fingerprint(*service);
    const bool news = known.spec != spec || known.refusal != refusal;
    const auto status = rules::status_fingerprint(*written);
    const bool is_repeat = !news && written != service && status == known.status;
    if (is_repeat) known.overwrites.repeat(self->clock().now());
    if (is_repeat && known.overwrites.is_looping(self->clock().now()))
      record(*service, true, write_conflict_reason, fmt::format("{}. {}", overwrite_cause, overwrite_fix));
    else if (!refusal.empty() && news)
      record(*service, true, "SyncLoadBalancerFailed", sync_failure("ensure", refusal));
    else if (news)
      record(*service, false, "EnsuredLoadBalancer", "Ensured load balancer");
    else if (written != service)
      record(*service, false, "UpdatedLoadBalancer", "Updated load balancer with new hosts");
    known = {known.uid, version, spec, status, known.written, refusal, known.overwrites};
    done(t);
  });
}

void controller_state::report_overwrites(const task& t) {
  const auto now = self->clock().now();
  const auto known = balancers.find(t.key);
  if (known == balancers.end() || !known->second.overwrites.is_looping(now))
    return problems.clear(write_conflict_reason, t.subject());
  problems.raise({write_conflict_reason, t.subject(), overwrite_cause, overwrite_fix, true});
  queue.add_after(t, now, known->second.overwrites.expiry() - now);
}

void controller_state::clean_up(const task& t, const api::object_ptr& service) {
  if (auto known = balancers.find(t.key); known != balancers.end()) known->second.version.clear();
  record(*service, false, "DeletingLoadBalancer", "Deleting load balancer");
  ask(rules::operation::delete_balancer, {{"id", service->uid()}, {"revision", service->revision()}},
      [this, t, service](const rules::answer& a) {
        if (!a.ok()) {
          record(*service, true, "SyncLoadBalancerFailed", sync_failure("delete", a.error));
          return retry(t, a.error);
        }
        patch_service(t, service, rules::status_patch(*service, {}, env->now()), "status", [this, t](auto& cleared) {
          patch_service(t, cleared, rules::finalizer_patch(*cleared, false), {}, [this, t, cleared](auto&) {
            record(*cleared, false, "DeletedLoadBalancer", "Deleted load balancer");
            balancers.erase(t.key);
            doubted.erase(t.key);
            done(t);
          });
        });
      });
}

/// The store is asked first: informers may not know a new Service yet.
void controller_state::remove_stray(const task& t, const std::string& uid) {
  auto settled = [this, t, uid] {
    if (auto at = strays.find(t.key); at->second.erase(uid), at->second.empty()) strays.erase(at);
    queue.add(t);
    done(t);
  };
  call(apiserver::get(who, services_path, t.key), [=, this](const apiserver::reply& r) {
    if (!r.ok() && r.code != 404) return retry(t, r.message());
    if (r.ok() && r.object->uid() == uid && rules::wants_balancer(*r.object, *facts)) return settled();
    ask(rules::operation::delete_balancer, {{"id", uid}},
        [=, this](const rules::answer& a) { a.ok() ? settled() : retry(t, a.error); });
  });
}

void controller_state::patch_service(const task& t, const api::object_ptr& service,
                                     const std::optional<api::json::object>& patch, std::string_view subresource,
                                     const on_object& then) {
  if (!patch) return then(service);
  call(apiserver::merge_patch(who, services_path, t.key, *patch, subresource), [=, this](const apiserver::reply& r) {
    if (r.code == 404 || r.code == 409) return retry(t, {}); // Somebody was faster.
    if (!r.ok() || !r.object) {
      record(*service, true, "SyncLoadBalancerFailed", sync_failure("update the Service of the", r.message()));
      return retry(t, r.message());
    }
    if (auto known = balancers.find(t.key); known != balancers.end()) known->second.written = r.object->revision();
    then(r.object);
  });
}

void controller_state::compare_balancers(const task& t) {
  ask(rules::operation::list_balancers, {}, [this, t](const rules::answer& a) {
    if (!a.ok()) return retry(t, a.error);
    std::set<api::object_key> in_order;
    for (auto& item : *api::array_at(a.body, {"items"})) {
      const api::object_key key{std::string(api::string_at(item, {"namespace"})),
                                std::string(api::string_at(item, {"name"}))};
      const auto id = api::string_at(item, {"id"});
      if (id.empty() || key.ns.empty() || key.name.empty()) continue;
      if (auto known = balancers.find(key); known == balancers.end() || known->second.uid != id) {
        strays[key].emplace(id);
        queue.add({task::kind::balancer, key});
      } else if (known->second.version == api::string_at(item, {"version"})) {
        in_order.insert(key);
      }
    }
    for (auto& [key, known] : balancers)
      if (!known.version.empty() && !in_order.contains(key)) ask_again(key);
    done(t, facts->resync);
  });
}

} // namespace troupe::actors::cloud
