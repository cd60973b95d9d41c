#pragma once
#include "actors/framework/base/reloadable.hpp"
#include "policies/framework/health/host_rank.hpp"
#include "policies/framework/health/impairment.hpp"
#include <array>
#include <atomic>
#include <caf/atom.hpp>
#include <caf/fwd.hpp>
#include <map>
#include <set>
#include <string_view>

namespace troupe::actors {

using policies::health::host_rank;
using policies::health::impairment;
using fitness_changed_atom = caf::atom_constant<caf::atom("fit_change")>;

struct host_ranking {
  std::map<std::uint64_t, host_rank> unfit; ///< By node ID, including this host
  bool has_fit_server = false;              ///< Another API server is linked and fit.
  /// The control-plane nodes that lack a link to a running one, possibly including this host
  std::set<std::uint64_t> partitioned{};
  bool operator==(const host_ranking&) const = default;
};

/// The impairments of this host and its peers. It is shared memory, because a request must be able to read it while the
/// actor that detected a fault is blocked by that fault. Thread safe.
class host_fitness {
public:
  [[nodiscard]] bool has(impairment kind) const { return counts_.at(static_cast<std::size_t>(kind)) > 0; }
  [[nodiscard]] bool is_impaired() const;
  /// False for a peer without a link, and for one whose release does not report impairments.
  [[nodiscard]] bool is_peer_impaired(std::uint64_t node) const { return impaired_peers_.get().contains(node); }
  void set_impaired_peers(std::set<std::uint64_t> nodes);
  /// Describes the most severe impairment with a literal, which is empty if there is none.
  [[nodiscard]] std::string_view cause() const;
  /// Also accepts this host's ID. A missing link does not affect the rank of a peer.
  [[nodiscard]] host_rank rank_of(std::uint64_t node) const;
  /// Whether this host is impaired, and another API server can take its clients.
  [[nodiscard]] bool steps_aside() const { return is_impaired() && ranking_.get().has_fit_server; }
  [[nodiscard]] bool is_partitioned(std::uint64_t node) const { return ranking_.get().partitioned.contains(node); }
  void set_ranking(host_ranking ranking);
  /// Call this before a planned stop, so that peers do not count it as a crash.
  void announce_stop();
  [[nodiscard]] bool is_stopping() const { return is_stopping_; }
  /// Raised whenever a result of the functions above changes.
  [[nodiscard]] change_signal& changes() { return changes_; }
  /// Sends `fitness_changed_atom` at each change, for as long as the caller keeps the result.
  [[nodiscard]] std::shared_ptr<void> subscribe(const caf::actor& subscriber);

private:
  friend class impairment_flag;
  std::array<std::atomic<int>, 6> counts_{};
  reloadable<std::set<std::uint64_t>> impaired_peers_;
  reloadable<host_ranking> ranking_;
  std::atomic<bool> is_stopping_{false};
  change_signal changes_;
};

/// One detector's finding. A host has an impairment while any flag of that kind is set. The destructor clears the flag.
class impairment_flag {
public:
  impairment_flag(std::shared_ptr<host_fitness> host, impairment kind) : host_(std::move(host)), kind_(kind) {}
  impairment_flag(const impairment_flag&) = delete;
  impairment_flag& operator=(const impairment_flag&) = delete;
  ~impairment_flag() { set(false); }

  void set(bool value);
  [[nodiscard]] bool is_set() const { return is_set_; }

private:
  std::shared_ptr<host_fitness> host_;
  impairment kind_;
  bool is_set_ = false;
};

} // namespace troupe::actors
