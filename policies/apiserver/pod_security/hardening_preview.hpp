#pragma once
#include "policies/api/hardening.hpp"
#include "policies/api/json.hpp"
#include <functional>
#include <map>
#include <optional>
#include <set>

namespace troupe::policies::pod_security {

struct broken_object {
  std::string kind, ns, name, reason;
};

/// Finds the workloads and Services that a change of the hardened profile would break. It keeps only names, so that
/// lists can come in pages.
class hardening_preview {
public:
  /// Returns the pod that a workload would get now, after mutating admission. Returns nothing if that is unknown.
  using pod_source =
      std::function<std::optional<api::json::object>(std::string_view kind, const api::json::object& workload)>;

  hardening_preview(hardening current, hardening wanted, pod_source admitted_pod)
      : current_(std::move(current)), wanted_(std::move(wanted)), admitted_pod_(std::move(admitted_pod)) {}

  /// Returns the object or its top owner if it would break, each at most once. Pass Namespaces first, and owners
  /// before their dependents.
  [[nodiscard]] std::optional<broken_object> check(std::string_view kind, const api::json::object& object);

private:
  [[nodiscard]] std::optional<broken_object> check_workload(broken_object named, const api::json::object& object);
  [[nodiscard]] std::optional<broken_object> check_dependent(std::string_view kind, const api::json::object& object,
                                                             std::string_view owner_uid);

  hardening current_, wanted_;
  pod_source admitted_pod_;
  std::set<std::string, std::less<>> labeled_namespaces_;
  std::map<std::string, broken_object, std::less<>> passed_;   ///< The top owners without a finding, by UID.
  std::map<std::string, std::string, std::less<>> top_owners_; ///< The UIDs of ReplicaSets and Jobs, to their owner's.
};

} // namespace troupe::policies::pod_security
