#pragma once
#include "actors/framework/settings/fwd.hpp"
#include "actors/framework/settings/process_config.hpp"

namespace troupe::actors::runtime {

struct program_options {
  settings::joined_list preferred; ///< "bundled" or "host". If it is unset, the saved value applies.
};

void declare_program_settings(settings::table& table);

/// Makes this process look for programs as the node's settings say.
void apply_program_settings(const process_config& host);

} // namespace troupe::actors::runtime
