#pragma once
#include "actors/apiserver/context.hpp"
#include "actors/apiserver/outbound/messages.hpp"
#include "actors/framework/watch/interface.hpp"
#include <span>

namespace troupe::actors::apiserver {

/// Lists and watches load, convert and encode about this many bytes at a time.
inline constexpr std::size_t batch_bytes = 256 << 10;

/// Returns the first objects that reach `batch_bytes` together, or all of them.
[[nodiscard]] std::span<const object_handle> first_batch(std::span<const object_handle> objects);
[[nodiscard]] bool fits_in(std::span<const object_handle> objects, std::size_t bytes);
/// Whether `served` is enough for these stored objects: they are complete and need no conversion webhook.
[[nodiscard]] bool is_servable(const policies::schema::descriptor& type, std::span<const object_handle> objects);

/// Turns stored objects, which may be partial, into complete ones in the version that a client has requested.
struct object_source {
  context_ptr context{};
  policies::schema::descriptor_ptr type{};
  watch_cache::watch_cache_actor cache{};
  outbound::outbound_actor webhooks{};
  std::int64_t revision = 0; ///< At which the objects were current.

  /// Does not throw. Null stays null. This source and `stored` must outlive the task.
  task<api::result<std::vector<object_handle>>> load(actor_core& caller, std::span<const object_handle> stored) const;
};

} // namespace troupe::actors::apiserver
