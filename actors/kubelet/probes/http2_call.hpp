#pragma once
#include "actors/kubelet/probes/check_connection.hpp"
#include <map>
#include <optional>
#include <vector>

namespace troupe::actors::kubelet {

using header_list = std::vector<std::pair<std::string, std::string>>;

struct http2_response {
  std::map<std::string, std::string, std::less<>> fields; ///< Headers and trailers
  std::string body;                                       ///< Only the start of a long one
};

/// Sends one request on a new connection. `headers` starts with the pseudo-headers. Returns nothing if the server does
/// not speak HTTP/2, resets the stream or does not respond in time.
[[nodiscard]] std::optional<http2_response> call_http2(check_connection& wire, const header_list& headers,
                                                       std::string_view body = {});

} // namespace troupe::actors::kubelet
