#pragma once
#include "policies/text/encoding.hpp"

namespace troupe::tools {

using text::shell_word;

} // namespace troupe::tools
