#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/base/send.hpp"
#include <caf/scheduled_actor.hpp>

namespace troupe::actors {

namespace {
caf::actor handle_of(actor_core& core) { return caf::actor_cast<caf::actor>(core.self().ctrl()); }
} // namespace

void dependencies::watch(std::string_view role, actor_core::provider_callback changed) const {
  self_.on_provider(role, std::move(changed));
  self_.send(internal::receiver(directory_), make_envelope(watch_atom::value, std::string(role), handle_of(self_)));
}

void dependencies::forget(std::string_view role) const {
  self_.on_provider(role, {});
  self_.send(internal::receiver(directory_), make_envelope(cancel_atom::value, std::string(role), handle_of(self_)));
}

void dependencies::follow(std::string_view type, std::string node, actor_core::provider_callback changed) const {
  watch("informer/" + std::string(type),
        [&self = self_, node = std::move(node), changed = std::move(changed)](const caf::strong_actor_ptr& informer) {
          if (informer) self.send(informer->get(), make_envelope(watch_atom::value, handle_of(self), node));
          if (changed) changed(informer);
        });
}

void dependencies::subscribe(std::string_view role, actor_core::provider_callback changed) const {
  watch(role, [&self = self_, changed = std::move(changed)](const caf::strong_actor_ptr& provider) {
    if (provider) self.send(provider->get(), make_envelope(watch_atom::value, handle_of(self)));
    if (changed) changed(provider);
  });
}

} // namespace troupe::actors
