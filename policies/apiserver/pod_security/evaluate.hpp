#pragma once
#include "policies/api/object.hpp"
#include "policies/apiserver/pod_security/checks.hpp"
#include "policies/apiserver/pod_security/level.hpp"
#include <optional>
#include <string>
#include <vector>

namespace troupe::policies::pod_security {

/// All that the standard forbids about the pod, in the order of Kubernetes' texts. Versions newer than the newest
/// policy are judged as that one.
[[nodiscard]] std::vector<violation> evaluate(const standard& by, const subject& pod);

/// "host namespaces (hostPID=true), privileged (…)"
[[nodiscard]] std::string details_of(const std::vector<violation>& found);
/// "host namespaces, privileged"
[[nodiscard]] std::string reasons_of(const std::vector<violation>& found);

/// What the pods of a namespace have to be looked at for when its labels change like this: nothing unless `enforce`
/// gets stricter or asks for another version.
[[nodiscard]] std::optional<standard> newly_enforced(const json::object& before, const json::object& after);

/// Warnings about pods that were let in before and would be refused now: one for each set of reasons, with the first
/// pod's name and the number of others. Of many pods 3,000 are looked at, one of each controller first.
[[nodiscard]] std::vector<std::string> warn_of_existing(std::string_view ns, const standard& enforced,
                                                        const std::vector<api::object_ptr>& pods);

} // namespace troupe::policies::pod_security
