#pragma once
#include "policies/diagnostics/chaos/app/order.hpp"
#include "tools/local_cluster/fault_records.hpp"
#include "tools/local_cluster/node.hpp"
#include <deque>
#include <future>
#include <map>

namespace troupe::tools::local_cluster {

/// The part of the supervisor that injects and ends node faults. Each step derives the state of all nodes from the
/// active faults, so faults can overlap and a failed step is retried.
class node_faults {
public:
  /// Discards the faults of an earlier supervisor, whose nodes ended with it.
  node_faults(const cluster_spec& spec, std::deque<node>& nodes);

  /// Does not throw. An error goes to the log and to the status of the faults.
  void step();
  [[nodiscard]] bool idle() const { return faults_.empty(); }
  /// Whether a fault has stopped the node, so that it must not be restarted.
  [[nodiscard]] bool holds(std::int64_t number) const { return stopped_.contains(number); }

private:
  using fault_type = policies::chaos::app::fault_type;
  enum class phase : std::uint8_t { waiting, active, ending };
  struct entry {
    fault_request request;
    std::int64_t start_ms = 0;
    phase state = phase::waiting;
    fault_status status{};
    std::set<std::int64_t> filtering{}; ///< The nodes that have the rules of a partition
    std::string table{};
  };

  void accept(const std::string& id);
  void move_probes();
  [[nodiscard]] bool is_hit(std::int64_t number, fault_type type) const;
  void update_node(std::int64_t number);
  void update_partition(entry& fault, std::int64_t number) const;
  /// Returns true if the fault is over.
  bool report(const std::string& id, entry& fault) const;
  /// Returns false after an error.
  bool attempt(const std::function<void()>& action);

  const cluster_spec& spec_;
  std::deque<node>& nodes_;
  fault_records records_;
  std::map<std::string, entry> faults_;
  std::set<std::int64_t> stopped_, powered_off_;
  std::map<std::int64_t, std::future<void>> shutdowns_;
  std::int64_t probe_node_ = 1, sequence_ = 0;
  std::string last_error_;
};

} // namespace troupe::tools::local_cluster
