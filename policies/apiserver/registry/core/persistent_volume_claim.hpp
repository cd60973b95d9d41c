#pragma once
#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

void set_persistent_volume_claim(json::object& body);

} // namespace troupe::policies::kinds
