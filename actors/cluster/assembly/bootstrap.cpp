#include "actors/cluster/assembly/bootstrap.hpp"
#include "actors/cluster/assembly/default_object_problem.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/store/interface/client.hpp"
#include "actors/store/interface/shards.hpp"
#include "actors/store/interface/stores.hpp"
#include "actors/store/interface/values.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/cluster/api_servers.hpp"
#include "policies/framework/health/problems/default_object_rejected.hpp"
#include "policies/proxy/hosts/dns_service.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include "policies/text/strings.hpp"
#include "storage/encryption/cipher.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

/// Decides on encryption for a new cluster, before anything can be in it: Secrets are encrypted from the first one on.
/// A store with a namespace stays as it is. Ends when the API server's process knows what holds.
struct new_store_state {
  static inline const char* name = "new_store";
  using self_pointer = stateful<new_store_state, task_actor::base>*;
  explicit new_store_state(self_pointer s) : self(s) {}
  task<> run();
  [[nodiscard]] store::client store_client() const;
  void again();
  void finish();

  self_pointer self;
  store::store_actor store;
  shards::shards_actor shards;
  random_source random;
  shards::cipher_ptr cipher;
  bool busy = false;
  std::function<void()> done;
};

namespace {

namespace mvcc = store::mvcc;

constexpr auto new_store_timeout = caf::timespan{std::chrono::seconds(5)};
constexpr auto new_store_retry_delay = caf::timespan{std::chrono::milliseconds(50)};

} // namespace

store::client new_store_state::store_client() const { return {self->core(), store, new_store_timeout}; }

void new_store_state::again() {
  busy = false;
  self->after("retry", new_store_retry_delay, [this] { start_task(run()); });
}

void new_store_state::finish() {
  done();
  self->quit();
}

task<> new_store_state::run() {
  if (!store || !shards || std::exchange(busy, true)) co_return;
  try {
    // A store without a Namespace is new, because no other object can be written before the first one.
    mvcc::range_request namespaces;
    namespaces.keys = mvcc::key_range::prefix(api::storage_prefix({"", "namespaces"}));
    namespaces.limit = 1;
    namespaces.keys_only = true;
    const auto found = co_await store_client().range(std::move(namespaces));
    if (!found->kvs.empty()) co_return finish();

    const auto response = co_await store_client().range(shards::map_range());
    const auto stored = shards::stored_map_in(*response);
    if (!stored) {
      default_object_failed(*self, "store/0", "cannot read the shard map: " + stored.error().message());
      co_return again();
    }
    if (!stored->map.encrypted) {
      const std::set<std::string> types{"secrets"};
      const auto key = cipher->new_key_id(random());
      const auto next = policies::cluster::with_encryption(stored->map, key, types, cipher->is_independent(key));
      const auto written = co_await store_client().txn(shards::map_update(next, stored->revision));
      if (!written->succeeded) co_return again();
      spdlog::info("cluster: secrets_encrypted");
    }
    // The shards actor notifies this process's API server of the new map before it responds.
    co_await shards::client(self->core(), shards, new_store_timeout).current_map();
    finish();
  } catch (const request_error& error) {
    default_object_failed(*self, "store/0", error.what());
    again();
  }
}

namespace {

api::json::object describe(const new_store_state& s) {
  return {{"store", bool(s.store)}, {"shards", bool(s.shards)}, {"busy", s.busy}};
}

} // namespace

task_actor::behavior_type new_store(new_store_state::self_pointer self, const environment_ptr& env,
                                    const directory::directory_actor& directory, shards::cipher_ptr cipher,
                                    std::function<void()> done) {
  self->state.cipher = std::move(cipher);
  self->state.random = env->random();
  self->state.done = std::move(done);
  const dependencies needs(self, directory);
  needs.bind(roles::store_shard(0), self->state.store, [self] { start_task(self->state.run()); });
  needs.bind(roles::shard_manager, self->state.shards, [self] { start_task(self->state.run()); });
  tell_state(self, [self] { return describe(self->state); });
  return no_messages();
}

namespace {

namespace json = api::json;

constexpr auto call_timeout = caf::timespan{std::chrono::seconds(5)};

bool is_temporary(const apiserver::reply& reply) { return reply.code == 429 || reply.code >= 500; }

json::object meta(std::string_view name, std::string_view ns = {}) {
  json::object out{{"name", name}};
  if (!ns.empty()) out["namespace"] = ns;
  return out;
}

json::object namespace_named(std::string_view name) {
  return {{"apiVersion", "v1"}, {"kind", "Namespace"}, {"metadata", meta(name)}};
}

std::string first_address(std::string_view cidr) {
  // The first address of the range belongs to the `kubernetes` service: "10.96.0.0/16" gives 10.96.0.1.
  return policies::network::parse_subnets(cidr).at(0).first_host().to_string();
}

json::object priority_class(std::string_view name, std::int64_t value, std::string_view description) {
  return {{"apiVersion", "scheduling.k8s.io/v1"},
          {"kind", "PriorityClass"},
          {"metadata", meta(name)},
          {"value", value},
          {"description", description}};
}

/// Claims that ask for no other class get a directory on the node of their first pod.
json::object local_class() {
  auto metadata = meta("local");
  metadata["annotations"] = {{"storageclass.kubernetes.io/is-default-class", "true"}};
  return {{"apiVersion", "storage.k8s.io/v1"}, {"kind", "StorageClass"},
          {"metadata", std::move(metadata)},   {"provisioner", policies::volumes::local_provisioner},
          {"reclaimPolicy", "Delete"},         {"volumeBindingMode", "WaitForFirstConsumer"},
          {"allowVolumeExpansion", true}};
}

json::object service_range(const cluster_config& c) {
  json::array cidrs;
  for (const auto cidr : text::split(c.service_cidr, ','))
    cidrs.emplace_back(cidr);
  return {{"apiVersion", "networking.k8s.io/v1"},
          {"kind", "ServiceCIDR"},
          {"metadata", meta("kubernetes")},
          {"spec", {{"cidrs", std::move(cidrs)}}}};
}

/// From which the servers of API services learn whom to believe.
json::object extension_authentication(const trusted_authorities& trusted) {
  return {{"apiVersion", "v1"},
          {"kind", "ConfigMap"},
          {"metadata", meta("extension-apiserver-authentication", "kube-system")},
          {"data",
           {{"client-ca-file", trusted.clients},
            {"requestheader-client-ca-file", trusted.front_proxy},
            {"requestheader-allowed-names", R"(["front-proxy-client"])"},
            {"requestheader-username-headers", R"(["X-Remote-User"])"},
            {"requestheader-uid-headers", R"(["X-Remote-Uid"])"},
            {"requestheader-group-headers", R"(["X-Remote-Group"])"},
            {"requestheader-extra-headers-prefix", R"(["X-Remote-Extra-"])"}}}};
}

/// Whether a rotation has changed the CAs in the ConfigMap of `extension_authentication`.
bool has_other_authorities(const api::object& stored, const api::object& wanted) {
  const auto clients_of = [](const api::object& o) { return api::string_at(o.body(), {"data", "client-ca-file"}); };
  return clients_of(stored) != clients_of(wanted);
}

/// Returns the ServiceCIDR of `service_range` with its new second CIDR, if the cluster has become dual-stack.
std::optional<json::object> with_second_cidr(const api::object& stored, const api::object& wanted) {
  const auto *present = api::array_at(stored.spec(), {"cidrs"}), *cidrs = api::array_at(wanted.spec(), {"cidrs"});
  if (!present || !cidrs || present->size() >= cidrs->size()) return std::nullopt;
  auto body = stored.body();
  api::set_at(body, {"spec", "cidrs"}, *cidrs);
  return body;
}

const apiserver::resource_path namespaces{"", "v1", "namespaces"}, services{"", "v1", "services"},
    endpoints{"", "v1", "endpoints"}, endpoint_slices{"discovery.k8s.io", "v1", "endpointslices"},
    priority_classes{"scheduling.k8s.io", "v1", "priorityclasses"},
    service_ranges{"networking.k8s.io", "v1", "servicecidrs"},
    storage_classes{"storage.k8s.io", "v1", "storageclasses"},
    ingress_classes{"networking.k8s.io", "v1", "ingressclasses"}, config_maps{"", "v1", "configmaps"};

std::deque<shared<apiserver::call>> calls_of(const cluster_config& c, const trusted_authorities& trusted) {
  using apiserver::create;
  auto who = apiserver::admin();
  std::deque<shared<apiserver::call>> out;
  for (auto ns : {"kube-system", "kube-public", "kube-node-lease", "default"})
    out.push_back(create(who, namespaces, namespace_named(ns)));
  out.push_back(
      create(who, priority_classes,
             priority_class("system-node-critical", 2000001000,
                            "Used for system critical pods that must not be moved from their current node.")));
  out.push_back(create(who, priority_classes,
                       priority_class("system-cluster-critical", 2000000000,
                                      "Used for system critical pods that must run in the cluster, but can be moved to "
                                      "another node if necessary.")));
  out.push_back(create(who, service_ranges, service_range(c)));
  if (!c.disables(component::local_storage)) out.push_back(create(who, storage_classes, local_class()));
  if (!c.disables(component::ingress)) out.push_back(create(who, ingress_classes, policies::ingress::own_class(true)));
  out.push_back(create(who, services, kubernetes_service(c)));
  if (!c.disables(component::dns)) out.push_back(create(who, services, policies::traffic::dns_service(c.dns_address)));
  if (!trusted.front_proxy.empty()) out.push_back(create(who, config_maps, extension_authentication(trusted)));
  if (!policies::trust::parse_pem(trusted.clients).empty())
    out.push_back(create(who, {"certificates.k8s.io", "v1beta1", "clustertrustbundles"},
                         policies::trust::serving_bundle(trusted.clients)));
  // The first ones; `api_endpoints` keeps them.
  std::vector<policies::cluster::api_server> servers{{c.node_ip, c.api_port}};
  out.push_back(create(who, endpoints, policies::cluster::api_endpoints(servers)));
  for (auto& slice : policies::cluster::api_endpoint_slices(servers))
    out.push_back(create(who, endpoint_slices, std::move(slice)));
  return out;
}

apiserver::client admin_client(const bootstrap_state& s) {
  return {s.self->core(), s.api, call_timeout, apiserver::admin()};
}

std::string subject_of(const apiserver::call& call) {
  const auto key = call.object->key();
  return fmt::format("{}/{}{}", call.resource, key.ns.empty() ? "" : key.ns + "/", key.name);
}

/// Reports a failed request for the first object in `calls`. Returns false if the request will be retried.
bool is_settled(bootstrap_state& s, const apiserver::reply& reply, bool retries) {
  if (reply.ok()) return true;
  auto subject = subject_of(*s.calls.front());
  spdlog::debug("bootstrap: request_failed object={} error=\"{}\"", subject, reply.message());
  if (retries)
    default_object_failed(*s.self, subject, reply.message());
  else
    health::reporter(*s.self).record(health::default_object_rejected, subject, reply.message());
  return !retries;
}

} // namespace

json::object kubernetes_service(const cluster_config& c) {
  auto metadata = meta("kubernetes", "default");
  metadata["labels"] = {{"component", "apiserver"}, {"provider", "kubernetes"}};
  return {{"apiVersion", "v1"},
          {"kind", "Service"},
          {"metadata", std::move(metadata)},
          {"spec",
           {{"type", "ClusterIP"},
            {"clusterIP", first_address(c.service_cidr)},
            {"sessionAffinity", "None"},
            {"ports", {{{"name", "https"}, {"port", 443}, {"protocol", "TCP"}, {"targetPort", c.api_port}}}}}}};
}

/// Ensures that the first object in `calls` exists. Returns false if that must be retried.
task<bool> bootstrap_state::ensure_first() {
  // Read first, because creating an existing Service would fail on its own ClusterIP.
  auto read = *calls.front();
  read.what = apiserver::verb::get;
  read.name = read.object->name();
  read.object = {};
  const auto get = share(std::move(read));
  const auto existing = co_await admin_client(*this).execute(get);
  if (existing->ok() && has_other_authorities(*existing->object, *calls.front()->object)) {
    const auto updated = co_await admin_client(*this).resource(config_maps).update(calls.front()->object->body());
    co_return is_settled(*this, *updated, is_temporary(*updated));
  }
  if (const auto grown = existing->ok() ? with_second_cidr(*existing->object, *calls.front()->object) : std::nullopt) {
    const auto updated = co_await admin_client(*this).resource(service_ranges).update(*grown);
    co_return is_settled(*this, *updated, is_temporary(*updated) || updated->code == 409);
  }
  if (existing->code != 404) co_return is_settled(*this, *existing, true);

  // If there is another default class, the StorageClass is skipped and the IngressClass is not made the default.
  const bool ingress = calls.front()->type() == policies::ingress::classes_type;
  if (ingress || calls.front()->type() == policies::volumes::classes_type) {
    const auto list = apiserver::list(apiserver::admin(), ingress ? ingress_classes : storage_classes);
    const auto classes = co_await admin_client(*this).execute(list);
    if (!is_settled(*this, *classes, true)) co_return false;
    if (ingress) {
      bool first = std::ranges::none_of(classes->items, [](auto& c) { return policies::ingress::is_default(*c); });
      calls.front() = apiserver::create(apiserver::admin(), ingress_classes, policies::ingress::own_class(first));
    } else {
      api::object_table present;
      for (auto& each : classes->items)
        present.put(each.pointer());
      if (policies::volumes::default_class(present)) co_return true;
    }
  }

  const auto create = calls.front();
  const auto created = co_await admin_client(*this).execute(create);
  if (created->ok() || created->reason() == "AlreadyExists") co_return true;
  // During a slow start, `api_endpoints` creates this Service first. It also reports if the address belongs to another.
  if (subject_of(*create) == "services/default/kubernetes" &&
      created->message().find("already allocated") != std::string::npos)
    co_return true;
  // Caches start in any order, so these errors are temporary.
  co_return is_settled(*this, *created, is_temporary(*created) || created->code == 403 || created->code == 404);
}

task<> bootstrap_state::run() {
  const std::function<void()> retry = [this] { start_task(run()); };
  try {
    while (api && started && !calls.empty()) {
      const bool exists = co_await ensure_first();
      if (!exists) co_return self->after("retry", retry_backoff.next(), retry);
      default_object_written(*self, subject_of(*calls.front()));
      calls.pop_front();
      retry_backoff.reset();
    }
  } catch (const request_error& error) {
    if (!calls.empty()) default_object_failed(*self, subject_of(*calls.front()), error.what());
    co_return self->after("retry", retry_backoff.next(), retry);
  }
  if (!api || !started) co_return;
  done();
  self->quit();
}

namespace {

json::object describe(const bootstrap_state& s) {
  return {{"apiServer", bool(s.api)}, {"left", listed(s.calls, [](auto& c) {
                                         return json::object{{"type", c->type().text()}, {"name", c->object->name()}};
                                       })}};
}

} // namespace

bootstrap_actor::behavior_type bootstrap(bootstrap_state::self_pointer self, const cluster_config& config,
                                         directory::directory_actor directory, std::function<void()> done,
                                         environment_ptr env, storage::encryption::cipher_ptr cipher,
                                         const trusted_authorities& trusted) {
  self->state.calls = calls_of(config, trusted);
  self->state.done = std::move(done);
  dependencies(self, directory).watch(roles::api_server, [self](const apiserver::apiserver_actor& provider) {
    const bool first = !self->state.api;
    self->state.api = provider;
    if (first) start_task(self->state.run());
  });
  self->state.started = !cipher;
  auto begin = [me = weak_handle<bootstrap_actor>(self)] { me.notify(start_atom::value); };
  if (cipher) self->spawn<caf::linked>(new_store, env, directory, cipher, begin);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](start_atom) {
        self->state.started = true;
        start_task(self->state.run());
      },
  };
}

} // namespace troupe::actors::cluster
