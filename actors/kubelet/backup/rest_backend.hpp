#pragma once
#include "storage/restic/backend.hpp"
#include <cstdint>
#include <functional>
#include <memory>

namespace troupe::actors::kubelet {

/// Returns a client of restic's REST protocol on a loopback port. `url_path` ends with a slash. Requests have no
/// timeout, because the control plane retries them. `while_waiting` is called regularly, and throws to give up.
[[nodiscard]] std::unique_ptr<storage::restic::backend> connect_rest_backend(std::uint16_t port, std::string url_path,
                                                                             std::function<void()> while_waiting);

} // namespace troupe::actors::kubelet
