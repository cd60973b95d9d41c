#include "actors/kubelet/devices/pod_resources.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/messages.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/framework/health/problems/pod_resources_unavailable.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::devices {

struct pod_resources_call {
  enum class verb : std::uint8_t { list, get, allocatable };
  verb method;
  std::string request;
  net::devices::socket_server::responder respond;
};

} // namespace troupe::actors::devices

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::devices::pod_resources_call>)

namespace troupe::actors::devices {

namespace {

using net::devices::socket_server;

using pod_resources_actor = caf::typed_actor<
    /// From the socket's thread. The response goes to the call's responder.
    caf::reacts_to<call_atom, shared<pod_resources_call>>>;

constexpr std::chrono::seconds snapshot_timeout{10};
constexpr std::size_t pod_resources_calls_max = 32, pod_resources_request_max = 4096;

socket_server::response rpc_failure(net::rpc::code code, std::string message) {
  return tl::unexpected(net::rpc::status{code, std::move(message)});
}

struct pod_resources_state {
  static inline const char* name = "pod_resources";
  using verb = pod_resources_call::verb;
  explicit pod_resources_state(stateful<pod_resources_state, pod_resources_actor::base>* actor) : self(actor) {}

  [[nodiscard]] auto forward(verb method) const {
    return [method, me = weak_handle<pod_resources_actor>(self)](const std::string& request,
                                                                 const socket_server::responder& respond) {
      if (request.size() > pod_resources_request_max)
        return respond(rpc_failure(net::rpc::code::resource_exhausted, "the request is too large"));
      me.notify(call_atom::value, share(pod_resources_call{method, request, respond}));
    };
  }

  void listen() {
    auto opened = runtime::files::make_directories(config.home, 0750).and_then([this] {
      return socket_server::open(config.home + "/kubelet.sock",
                                 {{"/v1.PodResourcesLister/List", forward(verb::list)},
                                  {"/v1.PodResourcesLister/Get", forward(verb::get)},
                                  {"/v1.PodResourcesLister/GetAllocatableResources", forward(verb::allocatable)},
                                  {"/v1alpha1.PodResourcesLister/List", forward(verb::list)}});
    });
    if (!opened)
      return health::reporter(*self).set(health::pod_resources_unavailable, config.home, opened.error().message());
    server = std::move(*opened);
  }

  task<socket_server::response> read(shared<pod_resources_call> call) const {
    const auto ledger = co_await self->request(config.devices, snapshot_timeout, read_atom::value);
    if (call->method == verb::allocatable) co_return report_allocatable(*ledger).SerializeAsString();
    if (!pod_source) co_return rpc_failure(net::rpc::code::unavailable, "the kubelet is not running");
    const auto pods = co_await self->request(pod_source, snapshot_timeout, kubelet::synced_pods_atom::value);
    const auto claims = co_await self->request(config.claims, snapshot_timeout, read_atom::value);
    if (call->method == verb::list) {
      podresources::ListResponse all;
      for (const auto& pod : *pods)
        *all.add_pods() = report_pod(*pod, *ledger, *claims);
      co_return all.SerializeAsString();
    }
    podresources::GetRequest wanted;
    if (!wanted.ParseFromString(call->request))
      co_return rpc_failure(net::rpc::code::invalid_argument, "the message is not a valid GetPodResourcesRequest");
    podresources::GetResponse found;
    for (const auto& pod : *pods)
      if (pod->name() == wanted.pod_name() && pod->ns() == wanted.pod_namespace())
        *found.mutable_pod() = report_pod(*pod, *ledger, *claims);
    if (found.has_pod()) co_return found.SerializeAsString();
    co_return rpc_failure(net::rpc::code::unknown,
                          fmt::format("pod {} in namespace {} not found", wanted.pod_name(), wanted.pod_namespace()));
  }

  task<> serve(shared<pod_resources_call> call) {
    auto response = rpc_failure(net::rpc::code::resource_exhausted, "too many concurrent requests");
    try {
      if (++open_calls <= pod_resources_calls_max) response = co_await read(call);
    } catch (const request_error& error) {
      response = rpc_failure(net::rpc::code::unavailable, error.what());
    }
    --open_calls;
    call->respond(response);
  }

  stateful<pod_resources_state, pod_resources_actor::base>* self;
  pod_resources_config config;
  caf::typed_actor<kubelet::reads_active_pods> pod_source;
  std::size_t open_calls = 0;
  std::unique_ptr<socket_server> server;
};

pod_resources_actor::behavior_type pod_resources(stateful<pod_resources_state, pod_resources_actor::base>* self,
                                                 const directory::directory_actor& directory,
                                                 pod_resources_config config) {
  auto& state = self->state;
  state.config = std::move(config);
  dependencies(self, directory).bind(roles::local_kubelet(state.config.node), state.pod_source);
  state.listen();
  tell_state(self, [&state] { return api::json::object{{"openCalls", state.open_calls}}; });
  return {[&state](call_atom, const shared<pod_resources_call>& call) { start_task(state.serve(call)); }};
}

} // namespace

any_actor spawn_pod_resources(caf::actor_system& system, const directory::directory_actor& directory,
                              pod_resources_config config) {
  return system.spawn(pod_resources, directory, std::move(config));
}

namespace {

/// Like the kubelet, this adds one entry for each device and NUMA node.
void report_devices(google::protobuf::RepeatedPtrField<podresources::Devices>& out, const std::string& resource,
                    const policies::devices::id_set& ids, const policies::devices::ledger& ledger) {
  for (const auto& id : ids) {
    const auto nodes = ledger.numa_nodes_of(resource, id);
    for (std::size_t i = 0; i < std::max<std::size_t>(nodes.size(), 1); ++i) {
      auto& entry = *out.Add();
      entry.set_resource(resource);
      entry.add_ids(id);
      if (!nodes.empty()) entry.mutable_topology()->add_nodes()->set_id(nodes[i]);
    }
  }
}

podresources::Claim report_claim(const policies::dra::held_claim& claim) {
  podresources::Claim out;
  out.set_name(claim.name);
  out.set_namespace_(claim.ns);
  for (const auto& prepared : claim.devices) {
    auto& device = *out.add_devices();
    device.set_driver(prepared.driver);
    device.set_pool(prepared.pool);
    device.set_name(prepared.name);
    device.set_share_id(prepared.share_id);
    for (const auto& name : prepared.cdi_devices)
      device.add_cdi_devices()->set_name(name);
  }
  return out;
}

} // namespace

podresources::Pod report_pod(const api::object& pod, const policies::devices::ledger& ledger,
                             const held_claims& claims) {
  using policies::node::container_kind;
  const std::string uid(pod.uid());
  podresources::Pod out;
  out.set_name(std::string(pod.name()));
  out.set_namespace_(std::string(pod.ns()));
  for (const auto& each : policies::node::containers_of(pod)) {
    if (each.kind == container_kind::init || each.kind == container_kind::ephemeral) continue;
    auto& container = *out.add_containers();
    container.set_name(std::string(each.name()));
    for (const auto* allocated : ledger.of(uid, each.name()))
      report_devices(*container.mutable_devices(), allocated->resource, allocated->devices, ledger);
    for (const auto& entry : policies::dra::claims_of(pod.body())) {
      if (policies::dra::requests_used_by(pod, each.spec, entry).empty()) continue;
      for (const auto& [claim_uid, claim] : claims)
        if (claim.name == entry.claim && claim.pods.contains(uid)) *container.add_claims() = report_claim(claim);
    }
  }
  return out;
}

podresources::AllocatableResponse report_allocatable(const policies::devices::ledger& ledger) {
  podresources::AllocatableResponse out;
  for (const auto& [resource, amount] : ledger.amounts())
    report_devices(*out.mutable_devices(), resource, ledger.healthy(resource), ledger);
  return out;
}

} // namespace troupe::actors::devices
