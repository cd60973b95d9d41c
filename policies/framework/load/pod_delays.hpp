#pragma once
#include "policies/api/typed_document.hpp"
#include <array>
#include <chrono>
#include <deque>
#include <map>
#include <string>
#include <vector>

namespace troupe::policies::inspection {

/// The steps of a pod whose duration depends on the user's images and programs. Reports contain these names.
namespace pod_steps {
inline constexpr std::string_view pull = "image pull", init = "init container";
inline constexpr std::string_view post_start = "postStart hook", pre_stop = "preStop hook";
/// One check, in the order of `probe_kind`
inline constexpr std::array<std::string_view, 3> probe_checks{"startup probe", "readiness probe", "liveness probe"};
/// These last until the probe passes.
inline constexpr std::string_view startup = "wait for the startup probe", readiness = "wait for the readiness probe";
} // namespace pod_steps

struct container_step {
  std::string pod{}; ///< Such as "pods/default/web"
  std::string step{};
  std::string detail{}; ///< Names the container. It quotes the pod's spec.

  bool operator==(const container_step&) const = default;
};

struct pod_delay {
  container_step source{};
  std::uint64_t duration_ns = 0;
  bool running = false;

  static void fields(auto& self, auto field) {
    field("object", self.source.pod);
    field("step", self.source.step);
    field("detail", self.source.detail);
    field("durationNs", self.duration_ns);
    field("running", self.running);
  }
};

struct pod_delay_report {
  std::vector<pod_delay> delays{}; ///< Longest first
  std::uint64_t omitted = 0;

  static void fields(auto& self, auto field) {
    field("delays", self.delays);
    field("omittedDelays", self.omitted);
  }
};

/// The running steps of one node's pods, and the slow ones that have recently ended.
class pod_delay_table {
public:
  using instant = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::milliseconds threshold{500};
  static constexpr std::chrono::seconds retention{30};
  static constexpr std::size_t running_max = 1024, ended_max = 128, detail_bytes_max = 320;
  /// The limit is per kind of step, so that many unready pods cannot hide a slow pull.
  static constexpr std::size_t reported_per_step = 8;

  /// Returns the argument for `end`. Each call needs one.
  [[nodiscard]] std::uint64_t begin(container_step step, instant now);
  void end(std::uint64_t id, instant now);
  /// Lists each step of a container once, with its longest duration.
  [[nodiscard]] pod_delay_report report(instant now) const;

private:
  struct timed_step {
    container_step source;
    instant begun, ended;
  };
  std::map<std::uint64_t, timed_step> running_;
  std::deque<timed_step> ended_; ///< Oldest first
  std::uint64_t last_id_ = 0;
  std::uint64_t untracked_ = 0; ///< The running steps beyond `running_max`, which have the ID 0
};

} // namespace troupe::policies::inspection
