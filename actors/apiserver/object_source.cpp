#include "actors/apiserver/object_source.hpp"
#include "actors/apiserver/cache_client.hpp"
#include "actors/apiserver/operation.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/watch/body_client.hpp"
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

std::span<const object_handle> first_batch(std::span<const object_handle> objects) {
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < objects.size() && bytes < batch_bytes; ++count)
    bytes += objects[count]->text_bytes();
  return objects.first(count);
}

bool fits_in(std::span<const object_handle> objects, std::size_t bytes) {
  std::size_t total = 0;
  for (std::size_t i = 0; i < objects.size() && total <= bytes; ++i)
    total += objects[i]->text_bytes();
  return total <= bytes;
}

bool is_servable(const policies::schema::descriptor& type, std::span<const object_handle> objects) {
  return std::ranges::none_of(objects, watch_cache::is_partial) && !needs_webhook(type, objects);
}

task<api::result<std::vector<object_handle>>> object_source::load(actor_core& caller,
                                                                  std::span<const object_handle> stored) const {
  std::vector<object_handle> objects(stored.begin(), stored.end());
  if (std::ranges::any_of(stored, watch_cache::is_partial)) {
    if (!cache) co_return api::failure(cache_not_ready(type->storage.text()));
    const watch_cache::body_client bodies(caller, cache, context->store_timeout);
    const auto loaded = co_await bodies.load(stored, revision).or_error();
    if (!loaded) co_return api::failure(status_of(loaded.error()));
    objects = (*loaded)->objects;
  }
  if (needs_webhook(*type, objects)) {
    auto random = context->env->random();
    const policies::custom_resources::conversion_review review(
        type, std::vector<api::object_ptr>(objects.begin(), objects.end()),
        policies::strategy::random_uuid(std::ref(random)));
    auto request = outbound::review(review.destination(), review.request(), conversion_timeout);
    const auto response = co_await outbound::client(caller, webhooks).send(std::move(request));
    const auto converted = review.objects(response.success());
    if (!converted) co_return api::failure(converted.error());
    objects.assign(converted->begin(), converted->end());
  }
  for (auto& one : objects)
    one = served(*type, one);
  co_return std::move(objects);
}

} // namespace troupe::actors::apiserver
