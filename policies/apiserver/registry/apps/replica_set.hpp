#pragma once
#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

void check_replica_set_status(report& out, const json::object& body, const json::object&);

} // namespace troupe::policies::kinds
