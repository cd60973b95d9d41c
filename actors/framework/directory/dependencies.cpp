#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/base/send.hpp"
#include <caf/scheduled_actor.hpp>

namespace troupe::actors {

void dependencies::watch_name(const std::string& role, actor_core::provider_callback changed) const {
  self_.on_provider(role, std::move(changed));
  self_.send(internal::receiver(directory_), make_envelope(watch_atom::value, role, self_.subscriber()));
}

void dependencies::forget_name(const std::string& role) const {
  self_.on_provider(role, {});
  self_.send(internal::receiver(directory_), make_envelope(cancel_atom::value, role, self_.subscriber()));
}

void dependencies::follow(std::string_view type, std::string node,
                          provider_callback<informer::dated_informer_actor> changed) const {
  watch(roles::informer_of(type),
        [&self = self_, node = std::move(node), changed = std::move(changed)](const auto& provider) {
          self.send(internal::receiver(provider), make_envelope(watch_atom::value, self.subscriber(), node));
          if (changed) changed(provider);
        });
}

void dependencies::subscribe_name(const std::string& role, actor_core::provider_callback changed) const {
  watch_name(role, [&self = self_, changed = std::move(changed)](const caf::strong_actor_ptr& provider) {
    if (provider) self.send(provider->get(), make_envelope(watch_atom::value, self.subscriber()));
    changed(provider);
  });
}

} // namespace troupe::actors
