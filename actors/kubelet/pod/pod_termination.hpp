#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/pod/pod_containers.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include "actors/kubelet/pod/pod_resource_claims.hpp"
#include "actors/kubelet/pod/pod_status_manager.hpp"
#include "actors/kubelet/pod/pod_volumes.hpp"
#include <limits>

namespace troupe::actors::kubelet {

/// Ends a deleted pod: stops its containers, removes its sandbox and files, reports its final status, and deletes it
/// from the API. Then the actor quits.
class pod_termination {
public:
  pod_termination(pod_context& context, pod_containers& containers, pod_volumes& volumes,
                  pod_resource_claims& resource_claims, const pod_status_manager& status)
      : context_(context), containers_(containers), volumes_(volumes), resource_claims_(resource_claims),
        status_(status) {}

  /// Takes the next step.
  void sync();
  /// Fails the pod, which has at most `seconds` to stop.
  void on_node_shutdown(std::int64_t seconds);
  [[nodiscard]] std::int64_t limit_grace(std::int64_t seconds) const { return std::min(seconds, grace_max_); }

  [[nodiscard]] bool cleaning_up() const { return finishing_ && !cleaned_up_; }
  [[nodiscard]] bool cleaned_up() const { return cleaned_up_; }
  /// These two are for a pod that is cleaned up.
  void report_and_delete();
  void delete_object();

private:
  task<> clean_up();
  void retry(std::string_view cause);

  pod_context& context_;
  pod_containers& containers_;
  pod_volumes& volumes_;
  pod_resource_claims& resource_claims_;
  const pod_status_manager& status_;
  std::int64_t current_grace_ = -1; ///< Seconds. Negative until the first container is stopped.
  std::int64_t grace_max_ = std::numeric_limits<std::int64_t>::max();
  bool finishing_ = false;
  bool cleaned_up_ = false;
};

} // namespace troupe::actors::kubelet
