#pragma once
#include <cstddef>
#include <string>
#include <vector>

namespace troupe::net::http {

struct open_connection {
  std::string address;
  std::string credential; ///< Equal for connections with the same credential, and empty without a valid one.
  std::size_t bytes = 0;
};

/// Returns the indexes of the connections to close, so that at most `bytes_max` and `count_max` remain. `connections`
/// is ordered from the oldest to the newest.
///
/// The address that holds the most loses first, and within it the credential that holds the most. All unauthenticated
/// clients count as one address, so that they cannot displace users by having many. A client's largest connection is
/// closed first, and of equal ones the oldest.
[[nodiscard]] std::vector<std::size_t> connections_to_close(const std::vector<open_connection>& connections,
                                                            std::size_t bytes_max, std::size_t count_max);

} // namespace troupe::net::http
