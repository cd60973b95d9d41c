#include "actors/cluster/lifecycle/state_step.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/cluster/link/transport.hpp"
#include "actors/store/interface/replica_problem.hpp"

namespace troupe::actors::cluster {

namespace {

/// The grace period covers an editor that saves a file in two steps.
constexpr health::problem_kind state_lost{
    "StateLost",
    "If other nodes have the store, join this node again. Otherwise, run 'troupe store snapshot save FILE --kubeconfig "
    "FILE' before you stop it, and restore that snapshot. Do not put back a copy of the store.",
    std::chrono::seconds(1)};

constexpr health::problem_kind roster_unreadable{
    "RosterUnreadable",
    "The node cannot restart without this file. Copy it from another node. If this is the cluster's "
    "only node, stop it and run 'troupe store recover --yes'."};

class state_check final : public lifecycle_step {
public:
  explicit state_check(const running_node& node) : state_(node.config, node.context.host) {}

  task<> run(running_node& node) override {
    if (!node.serving) co_return;
    const auto lost = state_.lost_part();
    const auto roster = roster_error(node.config.data_dir + "/roster.json", node.context.host.disk());
    state_lost.set(node.problems, {}, lost);
    roster_unreadable.set(node.problems, {}, roster);
    node.is_damaged = !lost.empty() || !roster.empty();
    if (node.context.actor && !store::replica_problem(node.context.actor->self().system(), "StateLost").empty())
      node.is_damaged = true;
  }

private:
  /// An intact file is read again only after it has changed.
  std::string roster_error(const std::string& file, node_disk& disk) {
    const auto stamp = disk.stamp(file);
    if (stamp && stamp == roster_intact_at_) return {};
    if (const auto records = link::load_nodes(file, disk); !records) return "cannot read " + records.error();
    roster_intact_at_ = stamp;
    return stamp ? "" : "cannot read " + file + ": No such file or directory";
  }

  state_monitor state_;
  std::optional<std::int64_t> roster_intact_at_;
};

} // namespace

step_ptr state_step(const running_node& node) { return std::make_unique<state_check>(node); }

} // namespace troupe::actors::cluster
