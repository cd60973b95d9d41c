#pragma once
#include "policies/api/schema/descriptor.hpp"
#include "policies/api/status.hpp"
#include "policies/apiserver/routing/request_path.hpp"
#include <string_view>

namespace troupe::policies::pipeline {

/// Whether the API has a request of this form. What a path means to the authorizers is wider than that: a form that is
/// let through here must be carried out exactly as it was authorized. `type` is null for one that is not known. 404 for
/// what no resource has, 405 for a method that it does not take.
[[nodiscard]] api::result<void> check_route(const schema::descriptor* type, const routing::request_path& path,
                                            std::string_view method);
/// Whether a path leads through the API server to a pod, a service or a node.
[[nodiscard]] bool is_proxy(const routing::request_path& path) noexcept;
/// Whether a path leads to something with a connection of its own: a log, a session with a container, a proxy.
[[nodiscard]] bool is_stream(const routing::request_path& path) noexcept;
/// 405 in the words of the API machinery, which name no resource.
[[nodiscard]] api::status method_refused();

} // namespace troupe::policies::pipeline
