#pragma once
#include <string>
#include <vector>

namespace troupe::net::certificates {

/// A node can miss this many CA rotations.
inline constexpr std::size_t successions_max = 32;

/// Whether `authority` has the key of a `trusted` CA, or of a CA that descends from one. `successions` are results of
/// `cross_sign`, newest first, and may come from anywhere. Unlike TLS, this ignores times and path length limits.
[[nodiscard]] bool is_successor(const std::string& authority, const std::vector<std::string>& trusted,
                                const std::vector<std::string>& successions);

} // namespace troupe::net::certificates
