#pragma once
#include "actors/framework/base/message.hpp"
#include "policies/apiserver/custom_resources/version_conversion.hpp"
#include <algorithm>
#include <chrono>
#include <span>

namespace troupe::actors::apiserver {

inline constexpr std::chrono::seconds conversion_timeout{30};

/// Whether converting the objects to the version of `to` requires the conversion webhook.
[[nodiscard]] inline bool needs_webhook(const policies::schema::descriptor& to,
                                        std::span<const object_handle> objects) {
  return to.custom && std::ranges::any_of(objects, [&](auto& one) {
           return one && policies::custom_resources::needs_webhook(to, one->resident_fields());
         });
}

} // namespace troupe::actors::apiserver
