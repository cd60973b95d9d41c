#pragma once
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/directory/interface.hpp"
#include <caf/actor_cast.hpp>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::actors {

/// Declares the roles that an actor needs. The directory finds a provider for each, on this host if possible, and
/// reports when it appears, is replaced or is lost. Callbacks run in the actor, like handlers.
///
/// Declarations belong to the actor, so this object may be a temporary. A second declaration of a role replaces the
/// first.
class dependencies {
public:
  using callback = std::function<void()>;

  template <class Self>
  dependencies(Self* self, directory::directory_actor directory)
      : self_(self->core()), directory_(std::move(directory)) {}

  /// Keeps `handle`, which must be part of the actor's state, set to the provider or to null. Then calls `changed`.
  template <class Handle> void bind(std::string_view role, Handle& handle, callback changed = {}) const {
    watch(role, [&handle, changed = std::move(changed)](const caf::strong_actor_ptr& provider) {
      handle = caf::actor_cast<Handle>(provider);
      if (changed) changed();
    });
  }

  /// Subscribes to the informer of `type`, such as "pods". With a `node`, only the pods of that node are delivered.
  /// While there is no informer, the actor keeps the objects that it has.
  void follow(std::string_view type, std::string node = {}, actor_core::provider_callback changed = {}) const;

  /// Sends `(watch_atom, self)` to each new provider.
  void subscribe(std::string_view role, actor_core::provider_callback changed = {}) const;

  /// Calls `changed` with each new provider, and with null when there is none.
  void watch(std::string_view role, actor_core::provider_callback changed) const;

  /// Removes a declaration.
  void forget(std::string_view role) const;

private:
  actor_core& self_;
  directory::directory_actor directory_;
};

} // namespace troupe::actors
