#pragma once
#include "net/cni/config.hpp"
#include "net/cni/network.hpp"
#include "net/cni/plugin.hpp"
#include "policies/text/error.hpp"
#include <chrono>

/// Runs the plugins of a network as the CNI specification describes. All functions block, and each timeout applies to
/// the whole chain.
namespace troupe::net::cni {

/// Runs ADD in order and passes each result on. After a failure, the caller must run `delete_chain`.
[[nodiscard]] error_or<result> add_chain(const plugins& binaries, const plugin_chain& chain, const attachment& to,
                                         std::chrono::milliseconds timeout);

/// Runs DEL in reverse order and returns the first error. A failure does not skip the other plugins, so that the
/// address is released. `added` is the result of ADD, or empty if ADD did not finish.
[[nodiscard]] error_or<> delete_chain(const plugins& binaries, const plugin_chain& chain, const attachment& to,
                                      const api::json::object& added, std::chrono::milliseconds timeout);

/// Runs STATUS, which exists since version 1.1, to find out whether the plugins can attach pods.
[[nodiscard]] error_or<> chain_status(const plugins& binaries, const plugin_chain& chain,
                                      std::chrono::milliseconds timeout);

} // namespace troupe::net::cni
