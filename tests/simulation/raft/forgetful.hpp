#pragma once
#include "policies/store/interface/autopilot.hpp"
#include "policies/store/interface/volatile_group.hpp"
#include "tests/simulation/raft/random.hpp"
#include "tests/storage/raft/invariants.hpp"
#include "tests/storage/raft/memory_storage.hpp"
#include <functional>
#include <queue>
#include <tuple>

/// A volatile shard under virtual time: processes that forget everything when they end, the record of its members,
/// which forgets nothing, and everything that may go wrong between them. The seed decides everything.
namespace troupe::tests::simulation::forgetful {

using namespace storage::raft;
namespace cluster = policies::cluster;

/// How the shard breaks its rules; to prove that the checks notice.
enum class sabotage {
  none,
  keeps_its_name, ///< whoever has forgotten everything votes again as if it had not
  tells_nobody,   ///< a leader changes the voters without having it noted
  repeats_itself, ///< a new group begins where the old one began
};

struct settings {
  std::uint64_t seed = 0;
  sabotage broken = sabotage::none;
  std::uint64_t fault_ticks = 1500; ///< how long faults go on
  /// One process at a time ends, and the next only when the group is whole again.
  bool gentle = false;
  bool trace = false;
};

struct report {
  std::string violation; ///< empty: all promises kept
  std::uint64_t acknowledged = 0, crashes = 0, losses = 0, changes = 0, given_up = 0, partitions = 0;
};

class world {
public:
  explicit world(const settings& how);
  report run();

private:
  using moment = std::uint64_t;
  static constexpr moment tick_length = 16;
  struct process {
    std::uint64_t node = 0, run = 0; ///< `run` counts starts, so that what belongs to an earlier one is dropped
    bool up = false, changing = false;
    std::uint64_t member = 0;
    std::uint64_t silent = 0; ///< looks in a row without a leader
    cluster::volatile_group known;
    std::uint64_t known_at = 0; ///< version of the record
    memory_storage memory = memory_storage();
    std::unique_ptr<fsm> raft;
    std::uint64_t group = 0; ///< number of the group whose content it has; 0: none yet
    log_index applied;
  };
  /// What has been decided in one group, by whoever sees everything.
  struct group {
    moment begun_at = 0;
    invariants promises;
    std::map<log_index, std::int64_t> revisions; ///< after each entry
    configuration in_force;                      ///< the newest that is committed
    log_index in_force_since;
  };
  struct event {
    moment at;
    std::uint64_t order;
    std::function<void()> action;
    bool operator<(const event& other) const { return std::pair(at, order) > std::pair(other.at, other.order); }
  };
  using record_change = std::function<std::optional<cluster::volatile_group>(const cluster::volatile_group&)>;

  // forgetful.cpp: time, processes and their members
  void schedule(moment delay, std::function<void()> action);
  /// Only if the process has not ended meanwhile.
  void schedule(moment delay, const process& p, std::function<void()> action);
  void run_until(moment end);
  void start(process& p);
  void end(process& p);
  void tick(process& p);
  void pump(process& p);
  void carry_out(process& p, batch b);
  void apply(process& p, const entry& e);
  void post(envelope e);
  void deliver(const envelope& e);
  void violated(std::string what);
  void note(const std::string& what);

  // forgetful_upkeep.cpp: what `actors/store/shards` and the autopilot do
  void change_record(process& p, record_change change, std::function<void(bool)> then);
  void spread_record();
  void learn(process& p, const cluster::volatile_group& record, std::uint64_t version);
  void mind_life(process& p);
  void begin_life(process& p);
  void open(process& p);
  void look_after(process& p);
  void pilot(process& p);
  void check_loss();
  [[nodiscard]] std::uint64_t newest_group() const { return static_cast<std::uint64_t>(record_.losses) + 1; }

  // forgetful_faults.cpp
  void client();
  void disturb();
  [[nodiscard]] bool whole() const;
  [[nodiscard]] bool connected(std::uint64_t a, std::uint64_t b) const { return !cut_.contains({a, b}); }
  [[nodiscard]] bool reaches_record(const process& p) const;
  process& at(std::uint64_t node) { return processes_[node - 1]; }

  settings how_;
  random rng_;
  moment now_ = 0;
  std::uint64_t order_ = 0;
  std::priority_queue<event> events_;
  std::vector<process> processes_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> cut_;
  std::uint64_t loss_percent_ = 0;
  cluster::volatile_group record_;
  std::uint64_t version_ = 0;
  std::map<std::uint64_t, group> groups_;          ///< by number: one more than what had been lost before
  std::map<std::int64_t, std::string> handed_out_; ///< by revision: what a client was told
  std::map<std::tuple<std::uint64_t, std::uint64_t, std::uint64_t>, moment> proposed_; ///< by member, term and index
  std::uint64_t last_command_ = 0;
  std::optional<std::int64_t> losses_before_; ///< when the group was whole for the first time
  bool faults_ = true;
  report report_;
};

} // namespace troupe::tests::simulation::forgetful
