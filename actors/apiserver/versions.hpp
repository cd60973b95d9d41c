#pragma once
#include "actors/apiserver/worker.hpp"

/// Objects on their way from one version of their type to another, for which a custom resource may have a webhook.
namespace troupe::actors::apiserver {

inline constexpr std::chrono::seconds conversion_timeout{30};

using on_objects = std::function<void(std::vector<object_handle>)>;

/// Whether `served` cannot bring all of them into the version of `to` by itself.
[[nodiscard]] bool needs_webhook(const policies::schema::descriptor& to, std::span<const object_handle> objects);

/// Goes on with the objects as `to` serves them, or fails the operation. They come from the store or, of a custom
/// resource, from any of its versions; null stays null.
void convert(worker_state& w, const operation_ptr& op, const policies::schema::descriptor_ptr& to,
             std::vector<object_handle> objects, on_objects then);

/// Goes on when this server has taken in the definitions up to that revision, or has had its time for that.
void await_definitions(worker_state& w, std::int64_t revision, std::function<void()> then);

} // namespace troupe::actors::apiserver
