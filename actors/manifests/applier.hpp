#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/manifests/source.hpp"
#include <memory>

namespace troupe::actors::manifests {

struct applier_config {
  std::string node_name;
  std::shared_ptr<const manifest_source> source;
};

/// Starts the actor that applies the manifests with server-side apply: when a file changes, after a failure, and every
/// minute. It never deletes an object. It has no thread until the source exists.
[[nodiscard]] caf::actor spawn_manifest_applier(caf::local_actor& parent, const environment_ptr& env,
                                                const directory::directory_actor& directory, applier_config config);

} // namespace troupe::actors::manifests
