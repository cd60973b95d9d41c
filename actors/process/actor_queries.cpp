#include "actors/process/actor_queries.hpp"
#include "actors/cluster/assembly/node.hpp"
#include "actors/cluster/link/transport.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "actors/runtime/component.hpp"
#include "actors/store/interface/client.hpp"
#include "actors/store/interface/problems.hpp"
#include "actors/store/interface/shards.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/cluster/awaited.hpp"
#include "policies/framework/health/problems/replica_damaged.hpp"
#include "storage/engine/disk_reserve.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/scoped_actor.hpp>
#include <cstdlib>
#include <fmt/format.h>
#include <future>
#include <optional>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

/// Sends blocking requests from a thread that is not an actor.
class blocking_client {
public:
  blocking_client(caf::actor_system& system, directory::directory_actor directory, std::chrono::milliseconds timeout)
      : self_(system), directory_(std::move(directory)), timeout_(timeout) {}

  /// Returns nothing if `receiver` is null or the request fails.
  template <class Response, class Handle, class... Message>
  std::optional<Response> request(const Handle& receiver, Message... message) {
    std::optional<Response> out;
    if (!receiver) return out;
    self_->request(receiver, timeout_, std::move(message)...)
        .receive([&](const Response& response) { out = response; }, [&](caf::error& error) { last_error = error; });
    return out;
  }

  /// A thread cannot await `directory::client::find`, so this is its blocking counterpart.
  template <class Handle> Handle look_up(const typed_role<Handle>& role) {
    const auto found = request<caf::strong_actor_ptr>(directory_, lookup_atom::value, role.name());
    return caf::actor_cast<Handle>(found.value_or(nullptr));
  }

  std::optional<store::store_status> status_of(const store::replica_actor& member) {
    return request<store::store_status>(member, status_atom::value);
  }

  caf::error last_error;

private:
  caf::scoped_actor self_;
  directory::directory_actor directory_;
  std::chrono::milliseconds timeout_;
};

void hand_over_shard(blocking_client& client, std::uint64_t member_id, std::uint32_t shard) {
  const auto member = client.look_up(roles::store_member(shard, member_id));
  const auto status = client.status_of(member);
  if (!status || !status->leading) return;
  if (std::ranges::count_if(status->members, [](const auto& each) { return each.voter; }) <= 1) return;
  const auto transfer = share(store::command_request(store::leadership_transfer{}));
  if (!client.request<shared<store::command_response>>(member, call_atom::value, transfer))
    spdlog::warn("troupe: leadership_not_handed_over shard={} why=\"{}\"", shard, text_of(client.last_error));
}

/// The API can be ready through other members before the leader has checked the local replica, which may be an old
/// copy. A member that is still joining has no data to check.
bool store_awaits_leader(blocking_client& client, const cluster_config& config) {
  if (!config.runs(component::store)) return false;
  // A host with a full disk uses another host's member, and its own may not catch up.
  if (storage::engine::current_disk_level() != storage::engine::disk_level::ample) return false;
  const auto member = client.look_up(roles::store_shard(0));
  const auto status = client.status_of(member);
  if (!status || policies::cluster::node_of(status->self) != config.node_id) return true;
  const auto is_own_vote = [&](const auto& each) { return each.voter && each.id == status->self; };
  if (status->leading || std::ranges::none_of(status->members, is_own_vote)) return false;
  // A linearizable read succeeds only after the replica has applied all committed entries.
  const storage::mvcc::range_request read{.keys = {"/", {}}, .limit = 1, .skip_count = true};
  return !client.request<shared<storage::mvcc::range_response>>(member, list_atom::value, share(read));
}

node_readiness readiness_from_status(corev1::node_status status) {
  node_readiness out{"the kubelet has not reported its status", true};
  for (const auto condition : status.conditions()) {
    const bool is_true = condition.status() == "True";
    if (condition.type() != "Ready") {
      if (is_true) out.warnings.push_back(fmt::format("{}: {}", condition.type(), condition.message()));
    } else if (is_true) {
      out.problem.clear();
    } else if (!condition.message().empty()) {
      out.problem = condition.message();
    }
  }
  return out;
}

/// Pods are rejected until their namespace has its default ServiceAccount.
std::string pending_service_account(blocking_client& client, const cluster_config& config) {
  if (!config.runs(component::apiserver) || !config.runs(component::controller_manager) || config.minimal_controllers)
    return {};
  const auto server = client.look_up(roles::api_server);
  for (const auto* ns : {"default", "kube-system"}) {
    apiserver::call call = *apiserver::get(apiserver::admin(), {"", "v1", "serviceaccounts"}, {ns, "default"});
    call.query["resourceVersion"] = "0";
    const auto reply = client.request<shared<apiserver::reply>>(server, call_atom::value, share(std::move(call)));
    if (reply && (*reply)->code == 404) return fmt::format("the ServiceAccount {}/default does not exist yet", ns);
  }
  return {};
}

node_readiness readiness_of_node(blocking_client& client, const cluster_config& config, const api::object& node) {
  // The user can install a pod network only after this command has returned.
  const auto hint = runtime::missing_network_hint(config);
  auto out = hint.empty() ? readiness_from_status(node.status()) : node_readiness{{}, false, {hint}};
  if (!out.problem.empty()) return out;
  if (config.runs(component::apiserver) && !node.labels().contains("node-role.kubernetes.io/control-plane"))
    out.pending = "the node does not have its control-plane label yet";
  // Controllers on another host may be down, which must not delay this start.
  if (!config.runs(component::controller_manager) || config.minimal_controllers) return out;
  for (const auto taint : corev1::node(node).spec().taints())
    if (hint.empty() && taint.key() == "node.kubernetes.io/not-ready")
      out.pending = "the node still has the taint node.kubernetes.io/not-ready";
  if (out.pending.empty()) out.pending = pending_service_account(client, config);
  return out;
}

} // namespace

node_readiness check_node_readiness(caf::actor_system& system, const directory::directory_actor& directory,
                                    const cluster_config& config) {
  blocking_client client(system, directory, std::chrono::seconds(2));
  if (auto damage = store::replica_problem(system, health::replica_damaged.reason); !damage.empty())
    return {std::move(damage), true};
  if (store_awaits_leader(client, config)) return {"its store has not caught up with the leader", true};
  if (!config.worker) return {.problem = {}, .pending = pending_service_account(client, config)};
  if (const auto usable = check_node(config); !usable) return {usable.error().message()};
  // After a restart the Node still has the status of the previous process, so the object alone proves nothing.
  if (!client.look_up(roles::kubelet_of(config.node_name))) return {"the kubelet has not started", true};
  const auto server = client.look_up(roles::api_server);
  apiserver::call call =
      *apiserver::get(apiserver::node(config.node_name), {"", "v1", "nodes"}, {"", config.node_name});
  call.query["resourceVersion"] = "0";
  const auto response = client.request<shared<apiserver::reply>>(server, call_atom::value, share(std::move(call)));
  if (!response) return {"the API server does not respond", true};
  const auto& reply = *response;
  if (reply->ok() && reply->object) return readiness_of_node(client, config, *reply->object);
  return {reply->code == 404 ? std::string("the node is not registered") : std::string(reply->message()), true};
}

std::string awaited_by(caf::actor_system& system, const directory::directory_actor& directory,
                       const link::links_actor& links, const cluster_config& config) {
  if (const auto damage = store::replica_problem(system, health::replica_damaged.reason); !damage.empty())
    return "the repair of its store (" + damage + ")";
  using link_views = std::vector<link::link_view>;
  blocking_client client(system, directory, std::chrono::milliseconds(500));
  std::vector<std::uint64_t> voters;
  if (config.control_plane) {
    // Readiness depends on shard 0. A local member does not respond while it loads its data.
    const auto status = client.status_of(client.look_up(roles::store_shard(0)));
    if (!status && config.runs(component::store)) return {};
    const auto members = status ? status->members : std::vector<store::store_member>();
    for (const auto& member : members)
      if (member.voter) voters.push_back(policies::cluster::node_of(member.id));
  }
  const auto needed = config.control_plane ? component::store : component::apiserver;
  std::vector<policies::cluster::seen_peer> peers;
  const auto known = link::load_nodes(config.data_dir + "/roster.json").value_or(node_list{});
  for (const auto& peer : client.request<link_views>(links, status_atom::value).value_or(link_views())) {
    const bool provides = std::ranges::any_of(known, [&](auto& n) { return n.id == peer.node && n.has(needed); });
    peers.push_back({peer.node, peer.name, peer.address, provides, peer.up, peer.error});
  }
  return policies::cluster::awaited_nodes(config.node_id, voters, peers);
}

void hand_over(caf::actor_system& system, const directory::directory_actor& directory, std::uint64_t node) {
  blocking_client client(system, directory, std::chrono::milliseconds(1'200));
  hand_over_shard(client, node, 0);
  const auto all =
      client.request<shared<shards::shards_status>>(client.look_up(roles::shard_manager), status_atom::value);
  if (!all || !*all) return;
  for (const auto& [shard, status] : (*all)->members)
    if (shard != 0 && status.leading) hand_over_shard(client, status.self, shard);
}

void await_actor_exits(caf::actor_system& system, const std::function<void()>& on_timeout) {
  // CAF's wait has no timeout, so another thread does it.
  const auto exited = std::async(std::launch::async, [&system] { system.await_all_actors_done(); });
  const auto all_exit_within = [&](std::chrono::seconds timeout) {
    return exited.wait_for(timeout) == std::future_status::ready;
  };
  if (all_exit_within(std::chrono::seconds(3))) return;
  for (const auto& a : probe_table::instance().rows())
    spdlog::warn("troupe: shutdown waits for actor={} id={} mail={}", a.name, a.id, a.mailbox_depth);
  if (all_exit_within(std::chrono::seconds(20))) return;
  // systemd cannot restart a process that hangs, and the store is safe without a clean shutdown.
  spdlog::error("troupe: shutdown timed out");
  if (on_timeout) on_timeout();
  spdlog::shutdown();
  std::_Exit(1);
}

} // namespace troupe::actors::cluster
