#pragma once
#include "actors/diagnostics/simulation/disk.hpp"
#include "actors/diagnostics/simulation/host.hpp"
#include "actors/diagnostics/simulation/seeded_crypto.hpp"
#include <map>
#include <optional>

/// A whole cluster in one thread under virtual time: processes of production actors (host.hpp) with a network between
/// them (network.hpp). One seed decides who runs when, how long packets take, and all chance inside of the actors.
namespace troupe::actors::simulation {

using moment = network::moment;

struct cluster_shape {
  std::uint32_t control_plane = 3, workers = 5; ///< at least one of the first
  std::uint32_t hollow_delay_ms = 500;          ///< from the binding of a pod to its start
};

/// A cluster that is wrong on purpose, to prove that the checks notice.
enum class mutation : std::uint8_t {
  none,
  skips_syncs,    ///< disks say that they have synced, and have not
  loses_packets,  ///< connections lose what they carry and go on
  swaps_packets,  ///< connections deliver out of order
};

struct settings {
  std::uint64_t seed = 1;
  cluster_shape shape;
  network_quality quality;
  mutation wrong = mutation::none;
  /// Told which pods' containers start and end on which node; null for the pod: the node has ended with all of them.
  std::function<void(std::uint64_t node, const runtime::sandbox_config* pod, bool started)> pods = nullptr;
  std::uint64_t turns_max = 2'000'000; ///< messages in one millisecond; more are an endless loop
  /// The components of each node of the shape. If empty, the nodes have those of their roles.
  std::vector<cluster::component_set> placement{};
  std::string network = "auto"; ///< The value of --network
};

class world {
public:
  explicit world(const settings& how);
  ~world();
  world(const world&) = delete;
  world& operator=(const world&) = delete;

  /// Kills all processes.
  void shut_down();

  /// Lets time pass, in steps of a millisecond. Those in which nothing would happen are left out.
  void pass(moment duration);
  /// Until the condition holds, asked every 10 ms; false if it does not within the limit.
  bool pass_until(const std::function<bool()>& condition, moment limit);
  /// `what` runs after every step. A step that nobody in the cluster needs is made only if `due` names it, or an
  /// earlier moment.
  void each_step(std::function<void()> what, std::function<moment()> due) {
    each_step_ = std::move(what);
    due_ = std::move(due);
  }
  /// Adds a check that runs after each actor message, network event and advance of the clock. It must only read. If it
  /// throws an `invariant_violation`, time stops and `stuck` returns the message.
  void after_each_step(std::function<void()> check) { checks_.push_back(std::move(check)); }
  [[nodiscard]] moment now() const noexcept { return now_; }

  /// Nodes are 1 to n, at the beginning those of the control plane first.
  [[nodiscard]] std::uint64_t size() const noexcept { return nodes_.size(); }
  [[nodiscard]] bool control_plane(std::uint64_t node) const { return nodes_.at(node).config.control_plane; }
  /// Returns the nodes that last started with the store, the API server or the kubelet, unless they were purged.
  [[nodiscard]] std::vector<std::uint64_t> nodes_with(cluster::component c) const;
  /// The nodes that have a member of the store.
  [[nodiscard]] std::vector<std::uint64_t> masters() const { return nodes_with(cluster::component::store); }
  /// Adds a machine, which joins the cluster as time passes.
  void add(const std::string& node_name, cluster::component_set components);
  /// Returns the first machine that has not joined yet, or 0.
  [[nodiscard]] std::uint64_t next_to_join() const;
  /// Ends a node for ever, with all that it had.
  void purge(std::uint64_t node, bool silent);
  [[nodiscard]] bool is_purged(std::uint64_t node) const { return nodes_.at(node).gone; }
  [[nodiscard]] const std::string& name(std::uint64_t node) const { return nodes_.at(node).config.node_name; }
  /// Null while the node is down.
  [[nodiscard]] host* at(std::uint64_t node) const { return nodes_.at(node).process.get(); }
  /// The first node with an API server that is up and not paused; null if there is none.
  [[nodiscard]] host* any_control_plane() const;
  /// Counts the starts of a node: what was asked of an earlier life is never answered.
  [[nodiscard]] std::uint64_t life(std::uint64_t node) const { return nodes_.at(node).life; }
  /// Returns null if the node has no such replica.
  [[nodiscard]] store::shard_files* files(std::uint64_t node, std::uint32_t shard = 0) const {
    return nodes_.at(node).store_files->files(shard);
  }
  /// Returns the files outside the store. Their paths begin with `data_dir`.
  [[nodiscard]] memory_disk& node_files(std::uint64_t node) { return nodes_.at(node).files; }
  /// Code that bypasses the simulated disk cannot create this directory.
  static inline const std::string data_dir = "/dev/null/troupe";
  /// Returns the error with which the node's last process exited, if any.
  [[nodiscard]] const std::string& failure(std::uint64_t node) const { return nodes_.at(node).failure; }

  /// The volumes on a node.
  [[nodiscard]] const std::set<std::string>& volumes(std::uint64_t node) const { return *nodes_.at(node).volumes; }

  // Faults. What does not fit the node's state does nothing.
  /// Ends the process. `silent`: as if its power went, so that nobody sees its connections close.
  void crash(std::uint64_t node, bool silent);
  void start(std::uint64_t node);
  /// Cuts the power for a second when the current process has changed `count` more files outside the store.
  void fail_power_after(std::uint64_t node, std::uint64_t count);
  void pause(std::uint64_t node, bool stands);
  /// Of a node with the store. A process whose disk fails ends, and is started again every five seconds.
  void ail(std::uint64_t node, ailment a);
  /// Restarts the node without its store, as if the volume had not been mounted.
  void lose_store(std::uint64_t node);
  /// Deletes one replica while the node runs.
  void lose_shard(std::uint64_t node, std::uint32_t shard) { nodes_.at(node).store_files->lose(shard); }
  /// Gives the store back, unless the node has created a new one.
  void return_store(std::uint64_t node);
  /// Returns nothing at a moment when the node's store cannot be copied.
  [[nodiscard]] std::optional<disk_image> copy_disk(std::uint64_t node) const;
  /// Kills the process, and replaces all that the node has saved. The node stays down.
  void replace_disk(std::uint64_t node, disk_image image);
  /// Kills the process, and restores the cluster from a copy of the node's store (restore.hpp). The node stays down.
  [[nodiscard]] error_or<> restore(std::uint64_t node, disk_image backup);
  /// Installs the previous or the current release, and restarts the process if it runs.
  void install_release(std::uint64_t node, bool previous);
  /// Actors of that name need so long for each message; 0: no longer.
  void slow(std::uint64_t node, const std::string& actor, moment each);
  [[nodiscard]] const machine_limits& limits_of(std::uint64_t node) const { return nodes_.at(node).limits; }
  /// The limits last across restarts.
  void set_limits(std::uint64_t node, const machine_limits& limits);
  /// Nothing of that node is slow any more.
  void hurry(std::uint64_t node);
  /// Makes a node's wall clock wrong by so much.
  void skew(std::uint64_t node, moment by) { nodes_.at(node).skew = by; }
  [[nodiscard]] network& wires() noexcept { return network_; }

  [[nodiscard]] std::uint64_t deliveries() const noexcept { return deliveries_; }
  /// A checksum of everything that happened, in its order: equal in every run of a seed.
  [[nodiscard]] std::uint64_t trace() const noexcept { return trace_ ^ network_.trace(); }
  /// Why the run can't go on: endless work, a failed check, or a disk that no restart can use; otherwise empty.
  [[nodiscard]] const std::string& stuck() const noexcept { return stuck_; }

private:
  struct managed_machine : machine {
    std::unique_ptr<host> process;             ///< null: down
    std::uint64_t life = 0;
    bool gone = false;                         ///< for ever
    std::string failure;
    std::optional<moment> restart;             ///< of a process that has ended by itself
    std::map<std::string, moment> slow;        ///< what one message takes, by the actor's name
  };
  void restart_ended();
  void restart_for_intact_store(std::uint64_t node);
  void settle();
  void run_checks();
  void admit();
  [[nodiscard]] moment next_step(moment end) const;
  void note(std::uint64_t what) noexcept { trace_ = (trace_ ^ what) * 1099511628211u; }

  cluster_shape shape_;
  std::string network_mode_;
  decltype(settings::pods) pods_;
  std::uint64_t seed_, turns_max_;
  policies::chaos::chance chance_;
  seeded_crypto crypto_{seed_};
  network network_;
  std::map<std::uint64_t, managed_machine> nodes_;
  std::vector<host*> able_;
  std::function<void()> each_step_;
  std::function<moment()> due_; ///< null if `each_step_` is
  std::vector<std::function<void()>> checks_;
  moment now_{0};
  bool admitting_ = false, skips_syncs_ = false;
  std::uint32_t processes_ = 0;
  std::uint64_t deliveries_ = 0, trace_ = 14695981039346656037u;
  std::string stuck_;
};

} // namespace troupe::actors::simulation
