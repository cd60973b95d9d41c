#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::policies::cluster {

/// Another node, as the links of a node that starts see it.
struct seen_peer {
  std::uint64_t id = 0;
  std::string name, address;
  bool control_plane = false, up = false;
  std::string error; ///< why it is not up, if this node dials it
};

/// What a node that does not get ready waits for, for its user: "2 of 3 …; missing: …". Empty: not for other nodes.
/// `voters` are those of the store as this node knows them; none on a worker, and on one that has just joined.
/// `control_plane` marks the peers that have what this node needs: the store, or else an API server.
[[nodiscard]] std::string awaited_nodes(std::uint64_t self, const std::vector<std::uint64_t>& voters,
                                        const std::vector<seen_peer>& peers);

} // namespace troupe::policies::cluster
