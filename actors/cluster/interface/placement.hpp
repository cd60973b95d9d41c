#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/client.hpp"
#include "actors/framework/directory/role.hpp"
#include <caf/typed_actor.hpp>
#include <cstdint>
#include <string>

namespace troupe::actors::cluster {

/// Runs the components that are assigned to one host. Every host offers it to the control-plane nodes.
using placement_actor = caf::typed_actor<
    /// Returns the generation of the placement that the host has applied, and the components that it runs, as a list
    /// for `known_components`. A generation counts as applied when the new components have their data.
    caf::replies_to<status_atom>::with<std::uint64_t, std::string>>;

class placement_client : public basic_client<placement_actor> {
public:
  using basic_client::basic_client;
  auto status() const { return request(status_atom::value); }
};

} // namespace troupe::actors::cluster

namespace troupe::actors::roles {
inline auto placement_of(std::uint64_t node) {
  return typed_role<cluster::placement_actor>("placement/" + std::to_string(node));
}
} // namespace troupe::actors::roles
