#pragma once
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/environment.hpp"
#include "policies/scheduler/algorithm.hpp"
#include "policies/scheduler/plugins/dynamic_resources.hpp"
#include "policies/scheduler/plugins/volume_binding.hpp"
#include <map>

namespace troupe::actors::scheduler {

namespace scheduling = policies::scheduling;

inline const apiserver::resource_path resource_claims_path{"resource.k8s.io", "v1", "resourceclaims"};

/// The identity of the scheduler's writes: "system:kube-scheduler".
[[nodiscard]] const apiserver::user& identity();

/// Null if the API server did not respond in time.
using write_reply = shared<apiserver::reply>;
/// Describes a write that is known to have failed.
[[nodiscard]] std::string write_error(const write_reply& reply);

/// The operations of the scheduler that reservations use.
class pod_binder {
public:
  virtual ~pod_binder() = default;

  /// Counts the pod on the node before the informer shows it there.
  virtual void assume(const scheduling::pod_ptr& pod, const std::string& node) = 0;
  /// Binds the pod and returns true if its PVCs are bound. Otherwise, reserves volumes for it.
  virtual bool bind_or_reserve(const scheduling::pod_ptr& pod, const std::string& node) = 0;
  /// Ends the pod's reservations and queues it for another attempt. The arguments must outlive the reservations.
  virtual void release(const scheduling::pod_ptr& pod, const std::string& node, std::string why) = 0;
  /// Retries the pods that use the claim or, if it is null, all that wait for devices.
  virtual void wake_for_devices(const api::object* claim) = 0;
  /// Records an Event with the message, and finishes when the pod has waited too long for its devices.
  virtual task<> await_binding_timeout(scheduling::pod_ptr pod, std::string message) = 0;
  [[nodiscard]] virtual bool can_write() const = 0;
  virtual task<write_reply> write(apiserver::call_ptr call) = 0;
  /// Runs a task that writes, and then resumes scheduling, which pauses while too many writes are in flight.
  virtual task<> run_writes(task<> work) = 0;
};

/// A pod that is assumed on its node and waits for its claims.
struct reservation {
  scheduling::pod_ptr pod;
  std::string node;
  std::size_t open = 0;                                 ///< The number of writes in flight.
  std::map<api::object_key, std::int64_t> written = {}; ///< The chosen claims and volumes, with their revisions.
};

/// The pods that wait for their volumes (claims.cpp).
class volume_reservations {
public:
  volume_reservations(pod_binder& binder, scheduling::cluster& all) : binder_(binder), all_(all) {}

  void reserve(const scheduling::pod_ptr& pod, const std::string& node);
  void check();
  void expire(const api::object_key& pod, const std::string& uid);
  void forget(const api::object_key& pod) { waiting_.erase(pod); }
  [[nodiscard]] std::size_t size() const { return waiting_.size(); }

private:
  task<> write_choice(scheduling::pod_ptr pod, std::string node, scheduling::volume_choice choice);

  pod_binder& binder_;
  scheduling::cluster& all_;
  std::map<api::object_key, reservation> waiting_;
};

/// The pods that wait for their devices (devices.cpp). They get their volumes afterwards.
class device_reservations {
public:
  device_reservations(pod_binder& binder, scheduling::cluster& all, volume_reservations& next,
                      const environment_ptr& env)
      : binder_(binder), all_(all), volumes_(next), env_(env) {}

  void reserve(const scheduling::pod_ptr& pod, const std::string& node);
  void check();
  void claims_seen(std::int64_t revision) { claims_revision_ = revision; }
  /// `freed` means that the allocations that were assumed for the pod may not have been written.
  void forget(const api::object_key& pod, bool freed);
  [[nodiscard]] std::size_t size() const { return waiting_.size(); }

private:
  struct entry : reservation {
    std::vector<api::object_key> allocating = {}; ///< The claims whose allocations are assumed.
    std::vector<api::object_key> claims = {};     ///< All claims of the pod.
    bool has_timer = false;
  };
  using entry_ptr = std::shared_ptr<entry>;

  task<> reserve_claim(entry_ptr mine, scheduling::device_choice choice);
  task<> write_pod_status(entry_ptr mine, apiserver::call_ptr call);
  /// Returns the written object, or null if the reservation has ended.
  task<api::object_ptr> write_object(const entry_ptr& mine, apiserver::call_ptr call);
  /// Returns true if a binding condition is pending, and then starts the timeout.
  bool waits_for_binding(const entry_ptr& mine);
  task<> time_out(std::weak_ptr<entry> weak, task<> timeout);
  void fail(const reservation& failed, std::string_view reason);

  pod_binder& binder_;
  scheduling::cluster& all_;
  volume_reservations& volumes_;
  const environment_ptr& env_;
  std::map<api::object_key, entry_ptr> waiting_;
  std::int64_t claims_revision_ = 0; ///< The informer has shown all writes of claims up to this revision.
};

/// The writes that release the claims that keep an unschedulable pod from being scheduled.
[[nodiscard]] std::vector<apiserver::call_ptr>
claim_releases(const scheduling::pod_info& pod, const scheduling::cluster& all, const scheduling::diagnosis& why);

} // namespace troupe::actors::scheduler
