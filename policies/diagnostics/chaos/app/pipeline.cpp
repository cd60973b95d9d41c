#include "policies/diagnostics/chaos/app/pipeline.hpp"
#include <fmt/format.h>
#include <re2/re2.h>

namespace troupe::policies::chaos::app {

std::string pipeline_doubt(std::string_view command) {
  // The arguments must be plain or fully quoted, so that a pipe inside "$(...)" does not match.
  const RE2 last_stage(R"re([^|]\|\s*(tee|cat|head|tail|wc|sort|uniq|cut|tr))re"
                       R"re((?: (?:[^|;&()`"'\n]|"[^"]*"|'[^']*')*)?\s*$)re");
  std::string filter;
  if (command.find("pipefail") != command.npos || !RE2::PartialMatch(std::string(command), last_stage, &filter))
    return {};
  return fmt::format("A check ends with '| {}', which hides the exit status of the command before it. Remove that "
                     "pipe, or test the output with grep",
                     filter);
}

} // namespace troupe::policies::chaos::app
