#pragma once
#include <string_view>

namespace troupe::policies::admission {

/// Finalizers that hold a claim or a volume while it is in use.
inline constexpr std::string_view claim_finalizer = "kubernetes.io/pvc-protection",
                                  volume_finalizer = "kubernetes.io/pv-protection";

} // namespace troupe::policies::admission
