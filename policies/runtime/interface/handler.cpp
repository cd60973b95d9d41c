#include "policies/runtime/interface/handler.hpp"
#include <algorithm>

namespace troupe::policies::oci {

std::string_view program_of_handler(std::string_view handler) noexcept {
  if (handler.empty()) return default_program;
  if (handler == "gvisor") return "runsc";
  const auto* found = std::find(runtime_programs.begin(), runtime_programs.end(), handler);
  return found == runtime_programs.end() ? std::string_view{} : *found;
}

} // namespace troupe::policies::oci
