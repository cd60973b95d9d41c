#pragma once
#include "actors/framework/settings/fwd.hpp"

namespace troupe::actors::cluster {

struct discovery_options {
  std::string secret_file{};
  std::string given_secret{}; ///< From this host's flag or variable, which may be readable only once
};

void declare_discovery_setting(settings::table& table);

} // namespace troupe::actors::cluster
