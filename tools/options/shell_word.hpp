#pragma once
#include "policies/text/shell_word.hpp"

namespace troupe::tools {

using text::shell_word;

} // namespace troupe::tools
