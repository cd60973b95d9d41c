#include "actors/cluster/join/registrar.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/transport.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

namespace {

namespace json = api::json;
using policies::cluster::node_record;

const apiserver::resource_path node_type{"", "v1", "nodes"}, lease_type{"coordination.k8s.io", "v1", "leases"};

json::object describe(const node_record& n) {
  auto seconds = api::time_point(std::chrono::seconds(n.joined));
  json::array roles;
  if (n.control_plane) roles.emplace_back("control-plane");
  if (n.worker) roles.emplace_back("worker");
  return {{"id", n.id},
          {"name", n.name},
          {"roles", std::move(roles)},
          {"components", policies::joining::component_names(n.components())},
          {"address", n.address},
          {"linkPort", n.link_port},
          {"apiPort", n.api_port},
          {"podCIDR", n.pod_cidr},
          {"program", n.version},
          {"joined", api::format_time(seconds)}};
}

} // namespace

void registrar_state::list_nodes(const job_ptr& j, const registry& all) {
  json::array items;
  for (auto& n : all.nodes) {
    if (n.value.removed) continue;
    auto one = describe(n.value);
    if (n.value.leaving != 0) one["leaving"] = true;
    items.push_back(std::move(one));
  }
  j->done({200, json::serialize(json::object{{"items", std::move(items)}})});
}

void registrar_state::remove_objects(const std::string& node) {
  auto tell = [=, this](const answer& a) {
    auto [from, to] = removals.equal_range(node);
    std::vector<std::function<void(answer)>> waiting;
    for (auto i = from; i != to; ++i) waiting.push_back(i->second);
    removals.erase(from, to);
    for (auto& w : waiting) w(a);
  };
  const answer good{200, json::serialize(json::object{{"name", node}, {"removed", true}})};
  auto incomplete = [=](const std::string& why) {
    spdlog::warn("registrar: objects_left name={} error=\"{}\"", node, why);
    tell(refusal(api::service_unavailable(fmt::format("the node {} was removed from the cluster, but its API objects "
                                                      "could not be deleted ({}): run 'troupe node remove {}' again",
                                                      node, why, node))));
  };
  auto j = std::make_shared<job>();
  j->done = [=](const answer& a) { incomplete(a.body); };
  start(j, [=, this](const job_ptr&, const registry& all) {
    // Another node may have joined with that name meanwhile: they are its objects now.
    if (all.member(node)) return tell(good);
    delete_objects(node, [=](const std::string& wrong) { wrong.empty() ? tell(good) : incomplete(wrong); });
  });
}

void registrar_state::delete_objects(const std::string& node, std::function<void(std::string)> then) {
  if (!api) return then("the API server is not available");
  auto who = apiserver::admin();
  const auto lease_left = [node](std::string_view reason) {
    spdlog::warn("registrar: lease_left name={} error=\"{}\"", node, reason);
  };
  self->request(api, config.timeout, call_atom::value, apiserver::remove(who, lease_type, {"kube-node-lease", node}))
    .then(
      [=](const shared<apiserver::reply>& r) {
        if (!r->ok() && r->code != 404) lease_left(r->message());
      },
      [=](caf::error& e) { lease_left(text_of(e)); });
  self->request(api, config.timeout, call_atom::value, apiserver::remove(who, node_type, {"", node}))
    .then(
      [=](const shared<apiserver::reply>& r) {
        then(r->ok() || r->code == 404 ? std::string() : std::string(r->message()));
      },
      [=](caf::error& e) { then(text_of(e)); });
}

void registrar_state::nodes_changed(const shared<node_list>& now) {
  std::vector<std::uint64_t> gone;
  for (auto& n : *now) {
    mind_mark(n);
    if (n.removed) gone.push_back(n.id);
    if (!n.has(policies::cluster::component::store) || n.id == config.node_id || away.contains(n.id)) continue;
    away[n.id] = this->now();
    const dependencies needs(self, directory);
    needs.watch(store::member_role(0, n.id), [this, id = n.id](const caf::strong_actor_ptr& member) {
      if (const auto since = away.find(id); since != away.end()) since->second = member ? 0 : this->now();
    });
  }
  if (nodes)
    for (auto& n : *now) {
      auto before = std::find_if(nodes->begin(), nodes->end(), [&](auto& o) { return o.id == n.id; });
      // One that took itself out can't reach the API any more.
      if (n.removed && n.control_plane && n.id != config.node_id && before != nodes->end() && !before->removed)
        self->delayed_send(self, config.removal_delay, remove_atom::value, n.name);
    }
  nodes = now;
  if (config.removed) config.removed->set(std::move(gone));
}

/// `kubectl delete node` means the same as `troupe node remove`. Only what is seen to go counts: a node that is just
/// joining has no Node yet.
void registrar_state::nodes_changed(const informer::update& update) {
  if (update.replace) return;
  for (auto& c : update.changes) {
    if (c.after || !c.before) continue;
    if (update.all && update.all->find(c.before->key())) continue; // It has rejoined while this host was behind.
    auto j = std::make_shared<job>();
    auto node = std::string(c.before->name());
    j->done = [this, node](const answer& a) {
      // Most Node objects that go are those of nodes that were taken out before, or are simulated.
      if (a.code < 400 || a.code == 404) return;
      spdlog::warn("registrar: deleted_node_stays name={} answer={}", node, a.body);
      health::reporter(*self).record({"NodeNotRemoved", "nodes/" + node,
                                      "the Node was deleted, but the host may still be a member of the cluster",
                                      fmt::format("Run 'troupe node remove {}'.", node)});
    };
    start(j, [this, node](const job_ptr& same, const registry& all) {
      // A host without the kubelet has no Node of its own.
      if (const auto* member = all.member(node); member && member->value.worker) remove_node(same, node);
    });
  }
}

} // namespace troupe::actors::join
