#pragma once
#include "actors/framework/settings/stored.hpp"

namespace troupe::actors::runtime {

/// A directory like containerd's certs.d, with one subdirectory for each registry.
extern const settings::file_format hosts_directory_format;

} // namespace troupe::actors::runtime
