#pragma once
#include "actors/framework/base/client.hpp"
#include "actors/framework/base/handle.hpp"
#include "actors/framework/directory/interface.hpp"

namespace troupe::actors::directory {

/// Finds a provider once. An actor that keeps the handle uses `dependencies` instead.
class client : public basic_client<directory_actor> {
public:
  using basic_client::basic_client;

  /// Waits up to five seconds for a provider. Throws `request_error` if there is none.
  template <class Handle> task<Handle> find(const typed_role<Handle>& role) const {
    return look_up<Handle, lookup_atom>(*this, role.name());
  }
  /// Does not wait. Returns null if there is no provider.
  template <class Handle> task<Handle> current(const typed_role<Handle>& role) const {
    return look_up<Handle, status_atom>(*this, role.name());
  }

private:
  template <class Handle, class Atom> static task<Handle> look_up(client directory, std::string name) {
    const auto provider = co_await directory.request(Atom::value, std::move(name));
    co_return caf::actor_cast<Handle>(provider);
  }
};

/// Makes `provider`, a handle or `self`, the provider of a role in this process. A null handle withdraws the offer. The
/// compiler checks the interface, unless the provider is untyped.
template <class Handle, class Provider>
void offer(const directory_actor& directory, const typed_role<Handle>& role, const Provider& provider) {
  if constexpr (caf::statically_typed<Provider>())
    static_assert(implements<caf::detail::tl_apply_t<caf::signatures_of_t<Provider>, caf::typed_actor>, Handle>,
                  "the provider does not implement the role's interface");
  auto* const actor = internal::receiver(provider);
  notify(directory, offer_atom::value, role.name(), caf::strong_actor_ptr(actor ? actor->ctrl() : nullptr));
}

} // namespace troupe::actors::directory
