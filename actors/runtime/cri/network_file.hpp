#pragma once
#include "actors/runtime/embedded/pod_network.hpp"
#include "net/cri/client.hpp"
#include "policies/text/error.hpp"
#include <google/protobuf/map.h>
#include <string>

namespace troupe::actors::cri {

/// Where the runtime looks for the networks of pods, from what it says of its configuration.
[[nodiscard]] std::string network_directory(const google::protobuf::Map<std::string, std::string>& info);

/// Fails if the runtime cannot attach pods to a network. Blocks.
[[nodiscard]] error_or<> check_network(net::cri::client& client);

/// Makes the node's network the one that the runtime attaches pods to. A network that somebody else has put there is
/// left in place, and ours is not made.
[[nodiscard]] error_or<> write_network_file(const std::string& directory, runtime::pod_network& network);
void remove_network_file(const std::string& directory, const runtime::pod_network& network);

} // namespace troupe::actors::cri
