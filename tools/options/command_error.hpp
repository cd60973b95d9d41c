#pragma once
#include "policies/framework/command_error.hpp"

namespace troupe::tools {

using troupe::command_error, troupe::unwrap;

} // namespace troupe::tools
