#include "net/process/error_text.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::net::process {

std::string error_of(const outcome& result) {
  constexpr std::size_t shown_max = 1000;
  if (result.ok()) return {};
  const auto both = result.out + result.err;
  const auto output = text::trim(both);
  const auto status = result.timed_out ? "timed out" : fmt::format("exit status {}", result.code);
  return output.empty() ? status : fmt::format("{}: {}", status, text::last_bytes(output, shown_max));
}

} // namespace troupe::net::process
