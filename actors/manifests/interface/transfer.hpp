#pragma once
#include "actors/framework/base/client.hpp"
#include "actors/framework/directory/role.hpp"
#include <map>
#include <string>

/// Moves the files in `<data-dir>/manifests` with the API server.
namespace troupe::actors::manifests {

using manifest_contents = std::map<std::string, std::string>; ///< By relative path

using merge_manifests_atom = caf::atom_constant<caf::atom("manifests")>;

using manifest_transfer_actor = caf::typed_actor<
    /// Adds the files, which may be none, and returns all files of the host.
    caf::replies_to<merge_manifests_atom, manifest_contents>::with<manifest_contents>>;

class manifest_transfer_client : public basic_client<manifest_transfer_actor> {
public:
  using basic_client::basic_client;
  auto merge(manifest_contents files) const { return request(merge_manifests_atom::value, std::move(files)); }
};

inline auto manifest_transfer_role(std::uint64_t node) {
  return typed_role<manifest_transfer_actor>("manifests/" + std::to_string(node));
}

} // namespace troupe::actors::manifests
