#include "policies/api/documents/fault.hpp"
#include <fmt/format.h>

namespace troupe::policies::documents {

std::string fault::text(std::string_view file) const {
  std::string out;
  if (!file.empty()) out += fmt::format("{}: ", file);
  if (at.line != 0) out += fmt::format("line {}, column {}: ", at.line, at.column);
  out += what;
  if (!advice.empty()) out += "; " + advice;
  return out;
}

} // namespace troupe::policies::documents
