#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/node/volume_agent.hpp"
#include "actors/kubelet/volumes/volume_space.hpp"

namespace troupe::actors::kubelet {

/// Reads and writes the data of moving volumes. Each request has the move's "id" and the volume's "handle".
///
/// | Operation | Node | Effect |
/// |---|---|---|
/// | move/measure | Source | Returns at least the "bytes" in use. |
/// | move/prepare | Target | Checks that the volume is absent, and that "bytes" fit. |
/// | move/send, move/receive | Source, target | Open the volume, and create its hidden copy with a "capacity". |
/// | move/read | Source | Returns the next changes, the totals of the pass, and whether it is "done". |
/// | move/write | Target | Applies them. "done" means that the pass is synced and verified. |
/// | move/hide | Source | Returns whether the "volume" is "hidden" from pods. The next pass is then exact. |
/// | move/renew, move/end | Both | Keep and release the move's memory and descriptors. |
///
/// The agent never deletes a copy or shows it to pods: the volume controller decides that.
[[nodiscard]] volume_agent_actor spawn_move_agent(caf::local_actor& parent, const environment& env, std::string home,
                                                  disk_guard disk);

} // namespace troupe::actors::kubelet
