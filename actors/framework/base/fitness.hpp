#pragma once
#include "actors/framework/base/reloadable.hpp"
#include "policies/framework/health/impairment.hpp"
#include <array>
#include <atomic>
#include <set>

namespace troupe::actors {

using policies::health::impairment;

/// The impairments of this host and its peers. It is shared memory, because a request must be able to read it while the
/// actor that detected a fault is blocked by that fault. Thread safe.
class host_fitness {
public:
  [[nodiscard]] bool has(impairment kind) const { return counts_.at(static_cast<std::size_t>(kind)) > 0; }
  [[nodiscard]] bool is_impaired() const;
  /// False for a peer without a link, and for one whose release does not report impairments.
  [[nodiscard]] bool is_peer_impaired(std::uint64_t node) const { return impaired_peers_.get().contains(node); }
  void set_impaired_peers(std::set<std::uint64_t> nodes);
  /// Raised whenever a result of the functions above changes.
  [[nodiscard]] change_signal& changes() { return changes_; }

private:
  friend class impairment_flag;
  std::array<std::atomic<int>, 4> counts_{};
  reloadable<std::set<std::uint64_t>> impaired_peers_;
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
