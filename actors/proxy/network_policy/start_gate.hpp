#pragma once
#include "actors/framework/base/promise.hpp"
#include "actors/framework/base/timers.hpp"
#include "policies/api/object_table.hpp"

namespace troupe::actors::network_policy {

/// Holds back the start of a pod until the kernel has the NetworkPolicies that select it. Other pods pass at once.
class start_gate {
public:
  /// `policies` must outlive the gate.
  start_gate(actor_core& owner, const api::object_table& policies);

  /// Takes over a request of `roles::policy_gate_of`.
  [[nodiscard]] response_promise<std::string> hold(const std::string& pod);

  /// The first call means that all policies are known.
  void policies_changed();
  /// A write begins, with all policies that are known now.
  void write_started() { writing_ = revision_; }
  void write_succeeded();
  /// The kernel has lost the table or has rejected a write. `cause` is empty if a retry is likely to succeed.
  void table_lost(std::string cause);

private:
  struct waiting_pod {
    api::json::object pod;
    std::uint64_t revision;
    response_promise<std::string> response;
  };
  /// Responds to the pods that have a result. If `timed_out`, the others get an error.
  void release(bool timed_out = false);

  actor_core& owner_;
  const api::object_table& policies_;
  /// These count changes of the policies. 0 means none, and no table.
  std::uint64_t revision_ = 0, writing_ = 0, enforced_ = 0;
  std::string failure_;
  std::vector<waiting_pod> waiting_; ///< At most one entry for each pod of the node, because the timer is shorter than
                                     ///< the kubelet's timeout
  actor_timer timeout_;
};

} // namespace troupe::actors::network_policy
