#pragma once
#include "actors/runtime/interface/messages.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <caf/error.hpp>
#include <tl/expected.hpp>

namespace troupe::actors::kubelet {

/// Resolves a request for logs, exec, attach or port forwarding to a container and its files.
[[nodiscard]] tl::expected<runtime::session_request, caf::error> session_for(const streams::request& request,
                                                                             corev1::pod pod,
                                                                             const policies::node::pod_record& record,
                                                                             const std::string& logs_dir);

} // namespace troupe::actors::kubelet
