#pragma once
#include "policies/diagnostics/doctor/finding.hpp"

namespace troupe::policies::doctor {

struct program_facts {
  std::string name;
  std::string path; ///< Empty if the program was not found.
  bool is_bundled = false;
};
/// Lists where each program comes from. The check of the runtime reports the missing ones that every node needs.
[[nodiscard]] findings check_programs(const std::string& bundle, const std::vector<program_facts>& programs);

/// `file` is empty if the host has none.
[[nodiscard]] finding check_authorities(const std::string& file, bool is_readable);

} // namespace troupe::policies::doctor
