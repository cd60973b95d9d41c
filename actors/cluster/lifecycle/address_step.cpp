#include "actors/cluster/interface/links.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/framework/health/problems/host_network_unreadable.hpp"
#include "policies/framework/health/problems/node_address_missing.hpp"
#include "policies/framework/health/problems/node_address_unreachable.hpp"
#include <fmt/format.h>
#include <map>

namespace troupe::actors::cluster {

namespace {

constexpr std::chrono::seconds probe_interval{10};

class address_follower final : public lifecycle_step {
public:
  address_follower() : lifecycle_step(health::host_network_unreadable) {}

  task<> run(running_node& node) override {
    auto& host = node.context.host;
    auto request = node.records.empty()
                       ? address_request_of(node.config, node.flags, saved_roster(node.config.data_dir, host.disk()))
                       : address_request_of(node.config, node.flags, node.records);
    request.current = node.config.node_ips();
    is_stale_ |= host.network_changed() || request.peers != peers_;
    if (!is_stale_ && !tracker_.is_waiting() && problem_.empty()) co_return;
    if (is_stale_) network_ = host.network(request.peers);
    is_stale_ = false;
    peers_ = request.peers;

    problem_ = address_problem(network_, request);
    auto missing = health::node_address_missing;
    // WireGuard also works if --node-ip is the address of a NAT gateway.
    missing.warning = node.config.uses_wireguard() && !request.given.empty();
    node.problems.set(missing, "nodes/" + node.config.node_name, problem_);
    const auto next = tracker_.update(network_, request, node.context.steady_now().time_since_epoch());
    if (!next.empty()) node.restart(fmt::format("the node's address changed from {} to {}", request.current, next));
  }

private:
  policies::cluster::host_network network_;
  policies::cluster::address_tracker tracker_;
  std::vector<text::ip_address> peers_;
  std::string problem_;
  bool is_stale_ = true;
};

class peer_address_checker final : public lifecycle_step {
public:
  task<> run(running_node& node) override {
    const auto now = node.context.steady_now();
    if (now < next_ || !node.config.control_plane || node.config.uses_wireguard()) co_return;
    const auto links = node.process->links.get();
    if (!links || (node.records.size() < 2 && suspects_.empty())) co_return;
    next_ = now + probe_interval;
    const caf::timespan timeout = probe_interval;
    using link_views = std::vector<link::link_view>;
    const auto views =
        co_await send_request(*node.context.actor, links, timeout, status_atom::value).as<link_views>().or_error();
    if (!views) throw command_error("cannot list the links: " + text_of(views.error()));
    find_suspects(node, *views);
    probe_next(node);
  }

private:
  /// A node whose link comes from another address than its own.
  struct suspect {
    std::string address, remote;
    std::uint16_t port = 0;
    int failures = 0;
    bool responded = false;
  };

  void find_suspects(const running_node& node, const std::vector<link::link_view>& views) {
    auto previous = std::exchange(suspects_, {});
    for (const auto& view : views) {
      if (!view.up || view.remote.starts_with(view.address.substr(0, view.address.rfind(':') + 1))) continue;
      const auto record = std::ranges::find(node.records, view.node, &policies::cluster::node_record::id);
      if (record == node.records.end()) continue;
      if (const auto known = previous.find(view.name); known != previous.end() && known->second.remote == view.remote)
        suspects_.insert(previous.extract(known));
      auto& each = suspects_[view.name];
      if (each.address != record->address) each = {record->address, view.remote, record->link_port};
    }
    for (const auto& gone : previous)
      node.problems.set(health::node_address_unreachable, "nodes/" + gone.first, "");
  }

  /// A probe blocks the other steps, so each pass ends at the first failure.
  void probe_next(const running_node& node) {
    const auto urgency = [](const auto& each) { return std::pair(each.second.responded, each.second.failures); };
    while (!suspects_.empty()) {
      auto& [name, each] = *std::ranges::min_element(suspects_, {}, urgency);
      if (each.responded) return;
      const auto connected = node.context.host.probe(each.address, each.port);
      each.responded = connected.has_value();
      std::string error;
      if (!each.responded)
        error = fmt::format("node {} connects from {}, but does not respond at its address {} ({}), so its pods may be "
                            "unreachable",
                            name, each.remote, each.address, connected.error());
      node.problems.set(health::node_address_unreachable, "nodes/" + name, error);
      if (each.responded) continue;
      ++each.failures;
      return;
    }
  }

  std::map<std::string, suspect> suspects_; ///< By the node's name
  std::chrono::steady_clock::time_point next_;
};

} // namespace

step_ptr address_step() { return std::make_unique<address_follower>(); }
step_ptr peer_address_step() { return std::make_unique<peer_address_checker>(); }

} // namespace troupe::actors::cluster
