#include "policies/runtime/interface/listeners.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include "policies/text/tcp_socket.hpp"
#include <set>

namespace troupe::policies::metrics {

std::vector<std::string> parse_listeners(std::string_view table) {
  std::set<std::string> found;
  for (const auto line : text::split(table, '\n'))
    if (const auto socket = text::parse_tcp_socket(line); socket && socket->state == text::tcp_state::listening)
      found.insert(text::join_host_port(socket->address.to_string(), socket->port));
  return {found.begin(), found.end()};
}

} // namespace troupe::policies::metrics
