#include "policies/volumes/move_coordinator.hpp"
#include "tests/actors/volumes/model/injected_bug.hpp"
#include "tests/policies/controller_manager/storage_world.hpp"
#include "tests/support/random_json.hpp"
#include <gmock/gmock.h>

// Interleaves the steps of `move_coordinator` and of the volume controller with a pod's writes and with faults. After
// each step, it checks the invariants of a move on the true state of the nodes and the PersistentVolumes.
namespace troupe::policies::controllers {
namespace {

using cluster::move_step;
using visibility = cluster::volume_copy::visibility;

/// The directories of one volume. Their content is the number of writes that they have.
struct model_volume {
  struct directory {
    visibility state = visibility::absent;
    int writes = 0;
  };
  std::string name{};
  std::map<std::string, directory> on_node{{"n1", {visibility::visible}}, {"n2", {}}};
  int writes = 0;
  bool may_hide = false; ///< The source has the permit, which a rollback removes.
};

struct model_violation : std::logic_error {
  using std::logic_error::logic_error;
};

class move_model : public storage_world {
public:
  explicit move_model(const std::mt19937_64& random) : random_(random) {
    const auto target = put(nodes_type, document("{'metadata':{'name':'n2'}}"));
    volumes::volume_move record{"1f", "n1", "n2"};
    for (auto count = 1 + below(3); count > 0; --count) {
      const auto name = std::to_string(count);
      claim(name, "1Gi", ",'storageClassName':'local'");
      choose_node(name, "n1");
      settle();
      volumes_.push_back({record.volumes.emplace_back(provisioned(name))});
    }
    move_ = std::make_unique<cluster::move_coordinator>(record, target);
    fault_percent_ = below(3) * 3;
  }

  /// Returns the node on which the volumes end. Throws `model_violation` at the first step that breaks an invariant.
  std::string run_move() {
    for (int step = 0; step < 150; ++step)
      take_step();
    // Without faults, every move must end, and leave one copy.
    fault_percent_ = 0;
    lost_nodes.clear();
    for (int step = 0; step < 2000 && !has_ended(); ++step) {
      if (!is_coordinating()) now += std::chrono::seconds(10);
      take_step();
    }
    EXPECT_TRUE(has_ended());
    const std::string node(volumes::node_of(*stored(0)));
    for (std::size_t i = 0; i < volumes_.size(); ++i) {
      EXPECT_EQ(volumes::node_of(*stored(i)), node);
      EXPECT_FALSE(is_blocked(i));
      EXPECT_EQ(volumes_[i].on_node[node].state, visibility::visible);
    }
    if (move_ && move_->outcome()) {
      EXPECT_EQ(node, "n2") << "the user was told that the volumes have moved";
      EXPECT_EQ(volumes_[0].on_node["n1"].state, visibility::absent);
    } else if (move_ && move_->outcome().error().message().ends_with("stays on node n1")) {
      EXPECT_EQ(node, "n1") << "the user was told that the data stays";
    }
    return node;
  }

  std::string trace;
  bool skips_last_pass = false; ///< A bug that the coordinator cannot notice

private:
  std::size_t below(std::size_t limit) { return random_() % limit; }
  bool is_faulty() { return below(100) < fault_percent_; }
  api::object_ptr stored(std::size_t i) { return table(volumes_type).find({"", volumes_[i].name}); }
  bool is_blocked(std::size_t i) { return json::serialize(stored(i)->spec()).find("/moving") != std::string::npos; }
  [[nodiscard]] bool is_coordinating() const { return move_ && move_->step() != move_step::done; }
  bool has_ended() {
    return !is_coordinating() &&
           std::ranges::none_of(table(volumes_type), [](const auto& each) { return volumes::is_moving(*each); });
  }

  void take_step() {
    const auto kind = below(10);
    if (is_faulty())
      inject_fault();
    else if (kind < 4)
      run_coordinator();
    else if (kind < 7)
      run_controller(below(volumes_.size()));
    else
      run_pod();
    if (const auto violated = violated_invariant(true_state())) throw model_violation(std::string(*violated));
  }

  std::vector<cluster::moving_volume> true_state() {
    std::vector<cluster::moving_volume> state;
    for (std::size_t i = 0; i < volumes_.size(); ++i) {
      const auto copy_on = [&volume = volumes_[i]](const char* node) {
        return cluster::volume_copy{volume.on_node[node].state, volume.on_node[node].writes == volume.writes};
      };
      const auto record = volumes::move_of(*stored(i));
      state.push_back({.source = copy_on("n1"),
                       .target = copy_on("n2"),
                       .is_on_target = volumes::node_of(*stored(i)) == "n2",
                       .is_blocked = is_blocked(i),
                       .is_decided = !record || record->decided()});
    }
    return state;
  }

  void inject_fault() {
    const auto kind = below(8);
    trace += fmt::format(" fault{}", kind);
    if (kind == 0) move_.reset(); // The API server crashes.
    if (kind == 1) now += std::chrono::seconds(80);
    if (kind == 2) lost_nodes.insert("n1");
    if (kind == 3) lost_nodes.insert("n2");
    if (kind > 3) lost_nodes.clear();
  }

  /// A pod mounts all volumes on one node. It may start at any time, because a scheduler can lag.
  void run_pod() {
    if (pod_node_.empty()) {
      const std::string node = below(2) == 0 ? "n1" : "n2";
      const auto is_visible = [&](model_volume& each) { return each.on_node[node].state == visibility::visible; };
      if (std::ranges::all_of(volumes_, is_visible)) pod_node_ = node;
    } else if (below(2) == 0) {
      pod_node_.clear();
    } else {
      auto& volume = volumes_[below(volumes_.size())];
      volume.on_node[pod_node_].writes = ++volume.writes;
    }
  }

  void run_controller(std::size_t i) {
    if (!volumes::is_moving(*stored(i))) return;
    const auto next = plan_volume_move(view(), stored(i), now);
    if (next.batches.empty()) return;
    trace += fmt::format(" controller{}", i);
    const auto& first = next.batches.front().front();
    if (lost_nodes.contains(first.node)) return;
    if (!first.node.empty()) {
      auto& state = volumes_[i].on_node[first.node].state;
      if (first.node == "n1") volumes_[i].may_hide = false;
      if (state == visibility::hidden)
        state = first.what == action::make_volume ? visibility::visible : visibility::absent;
    }
    if (!is_faulty()) run(next); // Otherwise the controller crashes before it updates the volume.
  }

  void run_coordinator() {
    if (!is_coordinating()) return;
    trace += fmt::format(" step{}", static_cast<int>(move_->step()));
    try {
      lose_message();
      if (move_->holds_lease() && below(5) == 0)
        write(0, move_->renewal(*stored(0)));
      else
        perform_step(*move_);
    } catch (const std::runtime_error& error) {
      move_->failed(error.what());
    }
  }

  void lose_message() {
    if (is_faulty()) throw std::runtime_error("a message was lost");
  }
  void reach(const char* node) const {
    if (lost_nodes.contains(node)) throw std::runtime_error("a node is not connected");
  }
  void write(std::size_t i, const cluster::move_coordinator::volume_update& update) {
    if (!update) throw std::runtime_error(update.error().message());
    if (const auto& body = *update) edit(volumes_type, stored(i)->key(), [&](json::object& to) { to = *body; });
    lose_message();
  }

  void perform_step(cluster::move_coordinator& move) {
    const auto i = move.position();
    switch (move.step()) {
    case move_step::prepare:
      return move.completed();
    case move_step::record_move:
    case move_step::block_scheduling:
    case move_step::commit:
    case move_step::roll_back:
      write(i, move.update(*stored(i)));
      return move.completed();
    case move_step::await_controller:
    case move_step::read_outcome:
    case move_step::await_cleanup:
      return move.observed(stored(i));
    case move_step::open_transfers:
      open_transfers();
      return move.completed();
    case move_step::copy_live:
    case move_step::copy_final:
      copy_volumes();
      return move.copied(std::chrono::seconds(below(3)));
    case move_step::hide_source:
      return move.source_responded(hide(volumes_[i]));
    case move_step::release_nodes:
      return move.released(lost_nodes.empty());
    case move_step::done:
      return;
    }
  }

  void open_transfers() {
    for (auto& each : volumes_) {
      reach("n1");
      each.may_hide = true;
      reach("n2");
      each.on_node["n2"].state = visibility::hidden;
      lose_message();
    }
  }
  void copy_volumes() {
    if (skips_last_pass && move_->step() == move_step::copy_final) return;
    for (auto& each : volumes_) {
      reach("n1");
      reach("n2");
      if (each.on_node["n2"].state == visibility::absent) throw std::runtime_error("the copy was deleted");
      each.on_node["n2"].writes = each.on_node["n1"].writes;
      lose_message();
    }
  }
  bool hide(model_volume& volume) {
    reach("n1");
    if (pod_node_ == "n1") return false;
    if (!std::exchange(volume.may_hide, false)) throw std::runtime_error("the move was rolled back");
    volume.on_node["n1"].state = visibility::hidden;
    lose_message();
    return true;
  }

  std::mt19937_64 random_;
  std::size_t fault_percent_ = 0;
  std::vector<model_volume> volumes_;
  std::string pod_node_;                            ///< Empty while no pod runs
  std::unique_ptr<cluster::move_coordinator> move_; ///< Null after a crash
};

TEST(move_model_test, keeps_its_invariants) {
  random_json::for_seeds(300, [](const std::mt19937_64& random) {
    move_model model(random);
    EXPECT_NO_THROW(model.run_move());
    EXPECT_FALSE(HasFailure()) << model.trace;
  });
}

TEST(move_model_test, reaches_both_outcomes) {
  std::set<std::string> nodes;
  for (std::uint64_t seed = 1; seed <= 20; ++seed)
    nodes.insert(move_model(std::mt19937_64(seed)).run_move());
  EXPECT_THAT(nodes, testing::ElementsAre("n1", "n2"));
}

TEST(move_model_test, notices_a_lost_write) {
  const auto run_seeds = [] {
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      move_model model{std::mt19937_64(seed)};
      model.skips_last_pass = true;
      model.run_move();
    }
  };
  EXPECT_THAT(run_seeds, testing::ThrowsMessage<model_violation>(testing::HasSubstr("every write")));
}

TEST(move_model_test, a_move_stops_before_it_commits_a_volume_that_is_still_mounted) {
  // The model's own checks would fail this test if the commit was stored.
  const auto violation = actors::backup::first_violation_with(
      mutations::bug::early_volume_move, [](const std::mt19937_64& random) { move_model(random).run_move(); });
  EXPECT_THAT(violation, testing::HasSubstr("only the copy on a volume's node is visible"));
}

} // namespace
} // namespace troupe::policies::controllers
