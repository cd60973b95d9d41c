#pragma once
#include "actors/apiserver/interface/extension.hpp"

namespace troupe::actors::backup {

/// Gives backups of the whole cluster away, to whom the authorizers allow it. One on each control-plane node, directory
/// role "backup"; each reads its own members of the store.
///   GET    store/snapshot              a backup (docs/reference/formats/storage.md), as long as the client reads
///   GET    store/snapshot?keys=false   the same without the keys of the cluster's CA and of its tokens
using backup_actor = apiserver::extension_actor;

} // namespace troupe::actors::backup
