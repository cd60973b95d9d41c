#pragma once
#include "actors/diagnostics/simulation/host.hpp"
#include "actors/framework/watch/interface.hpp"
#include "actors/store/interface/interface.hpp"
#include "policies/diagnostics/chaos/informer_check.hpp"

namespace troupe::actors::simulation {

/// What an observer tells about the store's member of one process.
struct observer_listener {
  std::function<void(const store::event_batch&)> changed;  ///< of its watch of everything; each batch once
  std::function<void(const store::store_status&)> status;  ///< May be null
  std::function<void(std::string)> violated;               ///< the member told what it must not
  std::function<void(store::mvcc::revision upto)> skipped; ///< it has compacted what it had not told yet
};

/// Watches everything at the member of the shard on `where`, from revision `from` on, as long as the process lives, and
/// asks for its state ten times a second.
void observe(host& where, store::mvcc::revision from, std::shared_ptr<const observer_listener> listener,
             std::uint32_t shard = 0);

/// What a follower tells about its watch of a type.
struct follower_listener {
  std::function<void(std::int64_t revision)> listed; ///< a list gave the state at that revision; changes follow
  std::function<void(const watch_cache::cached_event&)> changed;
};

/// Watches a type at the API server's cache of `where`, as `kubectl get --watch` does: from `after` on, or behind a
/// list if that is 0 or too long ago. Ends with the process, or when the listener is gone.
void follow(host& where, const api::group_resource& type, std::int64_t after,
            const std::shared_ptr<const follower_listener>& listener);

/// Returns the contents of the host's informers of stored types. It sends no message, so it does not affect the run.
[[nodiscard]] std::vector<policies::chaos::informer_contents> informers_of(host& where);

} // namespace troupe::actors::simulation
