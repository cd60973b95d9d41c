#pragma once
#include "policies/apiserver/pod_security/level.hpp"
#include "policies/apiserver/pod_security/subject.hpp"

namespace troupe::policies::pod_security {

/// All that the standard forbids about the pod, in the order of Kubernetes' texts. Versions newer than the newest
/// policy are judged as that one.
[[nodiscard]] std::vector<violation> evaluate(const standard& by, const subject& pod);

/// "host namespaces (hostPID=true), privileged (…)"
[[nodiscard]] std::string details_of(const std::vector<violation>& found);
/// "host namespaces, privileged"
[[nodiscard]] std::string reasons_of(const std::vector<violation>& found);

} // namespace troupe::policies::pod_security
