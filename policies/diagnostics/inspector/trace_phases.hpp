#pragma once
#include "policies/diagnostics/inspector/critical_path.hpp"
#include <span>

/// Describes a trace in Kubernetes' terms.
namespace troupe::policies::inspection {

inline constexpr std::size_t max_phases = 16;

/// All steps of the critical path that serve one purpose.
struct trace_phase {
  std::string name{};                 ///< Such as "Pod created" or "Init container migrate"
  std::vector<std::string> objects{}; ///< The distinct objects that it worked on
  /// Runs of consecutive steps. A rolling update, or a command with several writes, repeats its phases.
  std::vector<std::span<const trace_step>> runs{};
  bool failed = false; ///< Its last run has failed.
  bool unfinished = false;

  [[nodiscard]] std::int64_t duration_ns() const;
};

/// Assigns each step to one phase, and orders the phases by their starts. With `is_pending`, the last step's phase is
/// unfinished. The shortest phases beyond `max_phases` are combined.
[[nodiscard]] std::vector<trace_phase> phases_of(std::span<const trace_step> steps, bool is_pending);

/// Names the calls to the runtime and the prober after the hook, probe, image or container that they serve.
void name_pod_work(aligned_trace& trace);

/// Whether the trace shows that no object was written. False if spans may be missing.
[[nodiscard]] bool changed_nothing(const aligned_trace& trace);

} // namespace troupe::policies::inspection
