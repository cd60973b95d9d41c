#pragma once
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/informer/dated.hpp"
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
  template <class Provider> using provider_callback = std::type_identity_t<std::function<void(const Provider&)>>;

  template <class Self>
  dependencies(Self* self, directory::directory_actor directory)
      : self_(self->core()), directory_(std::move(directory)) {}

  /// Keeps `handle`, which must be part of the actor's state, set to the provider or to null. Then calls `changed`.
  template <class Provider, class Handle>
    requires implements<Provider, Handle>
  void bind(const typed_role<Provider>& role, Handle& handle, callback changed = {}) const {
    watch(role, [&handle, changed = std::move(changed)](const Provider& provider) {
      handle = provider;
      if (changed) changed();
    });
  }

  /// Calls `changed` with each new provider, and with null when there is none.
  template <class Provider> void watch(const typed_role<Provider>& role, provider_callback<Provider> changed) const {
    watch_name(role.name(), untyped<Provider>(std::move(changed)));
  }

  /// As `watch`, but first sends `(watch_atom, self)` to each new provider.
  template <class Provider>
    requires implements<Provider, publisher_actor>
  void subscribe(const typed_role<Provider>& role, provider_callback<Provider> changed = {}) const {
    subscribe_name(role.name(), untyped<Provider>(std::move(changed)));
  }

  /// Subscribes to the informer of `type`, such as "pods". With a `node`, only the pods of that node are delivered.
  /// While there is no informer, the actor keeps the objects that it has.
  void follow(std::string_view type, std::string node = {},
              provider_callback<informer::dated_informer_actor> changed = {}) const;

  /// Removes a declaration.
  template <class Provider> void forget(const typed_role<Provider>& role) const { forget_name(role.name()); }

private:
  template <class Provider> static actor_core::provider_callback untyped(provider_callback<Provider> changed) {
    return [changed = std::move(changed)](const caf::strong_actor_ptr& provider) {
      if (changed) changed(caf::actor_cast<Provider>(provider));
    };
  }
  void watch_name(const std::string& role, actor_core::provider_callback changed) const;
  void subscribe_name(const std::string& role, actor_core::provider_callback changed) const;
  void forget_name(const std::string& role) const;

  actor_core& self_;
  directory::directory_actor directory_;
};

} // namespace troupe::actors
