#pragma once
#include "policies/api/json.hpp"
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

/// What must hold of an object from one revision to the next. Every function answers a sentence about what is wrong, or
/// nothing.
namespace troupe::policies::chaos {

/// Nobody takes what another controller owns.
class owner_record {
public:
  /// A stored object changed; null: it is gone.
  [[nodiscard]] std::string changed(const std::string& key, const api::json::object* now);

private:
  struct owned {
    std::string uid, controller;
  };
  std::map<std::string, owned> all_;
};

/// The replica sets of a deployment never ask for more pods than it wants and its surge allows. What it wanted before
/// counts as long as its controller may not have seen the change: until `observedGeneration` has passed it, and then
/// for as long as a request of before may be late.
class surge_record {
public:
  /// How long a request may be under way, in milliseconds; 0 unless said.
  void late(std::uint64_t ms) noexcept { late_ms_ = ms; }
  [[nodiscard]] std::string deployment_changed(const api::json::object* was, const api::json::object* now,
                                               std::uint64_t now_ms);
  [[nodiscard]] std::string replica_set_changed(const std::string& key, const api::json::object* now);

private:
  struct size {
    std::int64_t generation = 0, most = 0; ///< number of pods
    std::uint64_t since_ms = 0;
  };
  struct wanted {
    std::string name;
    std::deque<size> sizes; ///< in the order of their generations
  };
  struct part {
    std::string deployment;
    std::int64_t replicas = 0;
  };
  std::map<std::string, wanted> deployments_; ///< by uid
  std::map<std::string, part> parts_;         ///< replica sets by key
  std::uint64_t late_ms_ = 0;
};

/// A replica set has as many pods as it wants, but for a moment. Pods that end do not count.
class size_record {
public:
  /// Nothing but the controller itself is to blame for what lasts from that time on, in milliseconds.
  void steady_since(std::uint64_t ms) noexcept { steady_ms_ = ms; }
  [[nodiscard]] std::string replica_set_changed(const std::string& key, const api::json::object* now,
                                                std::uint64_t now_ms);
  [[nodiscard]] std::string pod_changed(const std::string& key, const api::json::object* now, std::uint64_t now_ms);

private:
  struct set {
    std::string key; ///< empty: not seen yet
    std::int64_t wanted = 0, there = 0;
    std::uint64_t since_ms = 0; ///< its last step towards what is wanted
  };
  /// To be called before a change; tells if the set has stood still for too long until now.
  [[nodiscard]] std::string look(const set& s, std::uint64_t now_ms) const;
  std::map<std::string, set> sets_;          ///< by uid
  std::map<std::string, std::string> owner_; ///< of each pod that is there
  std::uint64_t steady_ms_ = 0;
};

/// Objects whose `data` has a field for each client, who writes something new each time: what was replaced never comes
/// back, or a write was carried out twice.
class token_record {
public:
  [[nodiscard]] std::string changed(const std::string& key, const api::json::object& was, const api::json::object& now);

private:
  std::map<std::string, std::set<std::string>> replaced_; ///< by key and field
};

/// Of two following states of an object whose `data` has a field for each client: a client's write changes its own
/// field only, so more changes are an update that was lost.
[[nodiscard]] std::string lost_update(const api::json::object& was, const api::json::object& now);

/// Objects that people have written: no controller changes or deletes them.
class handwritten_record {
public:
  /// An object of this key in the store is one of them.
  void expect(const std::string& key) { all_.try_emplace(key); }
  [[nodiscard]] bool knows(const std::string& key) const { return all_.contains(key); }
  /// A stored object changed; null: it is gone.
  [[nodiscard]] std::string changed(const std::string& key, const api::json::object* now);

private:
  std::map<std::string, api::json::object> all_; ///< as first stored, without what the server keeps; empty before
};

/// Pods that nobody wants to end. Their names begin with the name of their deployment.
class steady_record {
public:
  static constexpr std::string_view prefix = "steady-";
  [[nodiscard]] std::string changed(const std::string& key, const api::json::object* now) const;
  /// A container of the pod has ended; `name` is "<namespace>/<name>".
  [[nodiscard]] std::string ended(std::uint64_t node, const std::string& name) const;
};

/// Pods whose names mean something, as those of a StatefulSet, never run twice at a time: a new one starts when the old
/// one has ended, wherever that was. Told by the runtimes, not by the API.
class identity_record {
public:
  /// A container of the pod has started on the node; the answer says what is wrong with it, or nothing.
  [[nodiscard]] std::string started(std::uint64_t node, const std::string& name, const std::string& uid);
  /// One of them has ended.
  void ended(std::uint64_t node, const std::string& name, const std::string& uid);
  /// The node is dark, and nothing runs there any more.
  void lost(std::uint64_t node);

private:
  struct place {
    std::uint64_t node;
    std::string uid;
    auto operator<=>(const place&) const = default;
  };
  std::map<std::string, std::map<place, int>> running_; ///< containers by name of the pod, "<namespace>/<name>"
};

// Checks of what pods do on their nodes. A function that returns a string describes a violation, or returns "".

/// A Job with one completion and no retries gets one pod, whose container starts once.
class job_run_record {
public:
  [[nodiscard]] std::string pod_stored(const std::string& job_uid, const std::string& pod);
  [[nodiscard]] std::string started(std::uint64_t node, const std::string& pod);
  [[nodiscard]] std::string succeeded(const std::string& pod) const;
  /// The node's runtime has lost its containers, so the kubelet may start them again.
  void lost(std::uint64_t node) { started_on_.erase(node); }

private:
  std::map<std::string, std::string> pod_of_job_;
  std::map<std::uint64_t, std::set<std::string>> started_on_;
  std::set<std::string> ever_started_;
};

struct pod_demand {
  std::int64_t milli_cpu = 0;
  std::uint16_t host_port = 0; ///< 0 if the pod has none
};

/// The single-container pods that run on a node fit its CPUs, and do not share a host port.
class capacity_record {
public:
  [[nodiscard]] std::string started(std::uint64_t node, std::int64_t allocatable_milli_cpu, const std::string& pod,
                                    pod_demand demand);
  void ended(std::uint64_t node, const std::string& pod) { running_[node].erase(pod); }
  void lost(std::uint64_t node) { running_.erase(node); }

private:
  std::map<std::uint64_t, std::map<std::string, pod_demand>> running_;
};

} // namespace troupe::policies::chaos
