#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::oci {

/// "CAP_CHOWN" and so on, in the kernel's order (bit n of a capability mask is entry n).
[[nodiscard]] const std::vector<std::string>& capability_names();

/// What a container has that asks for nothing: docker's fourteen.
[[nodiscard]] const std::vector<std::string>& default_capabilities();

/// The names of a mask as in /proc/self/status `CapBnd`.
[[nodiscard]] std::vector<std::string> capabilities_of_mask(std::uint64_t mask);

/// The rule of container runtimes: "ALL" in `add` gives all, "ALL" in `drop` takes all, also those; then single names
/// of `add` are given, at last those of `drop` taken. Unknown ones and those outside of `available` are left out: the
/// kernel would refuse the whole container.
[[nodiscard]] std::vector<std::string> effective_capabilities(const std::vector<std::string>& add,
                                                              const std::vector<std::string>& drop,
                                                              const std::vector<std::string>& available);

} // namespace troupe::policies::oci
