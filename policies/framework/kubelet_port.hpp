#pragma once
#include <cstdint>

namespace troupe::policies {

/// Kubernetes defines this port, so clients assume it. A kubelet uses another one only if it is taken.
inline constexpr std::uint16_t default_kubelet_port = 10250;

} // namespace troupe::policies
