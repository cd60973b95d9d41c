#include "policies/apiserver/registry/batch/cron_schedule.hpp"
#include "policies/text/cron.hpp"
#include <fmt/format.h>

namespace troupe::policies::validation {

error_or<> validate_schedule(std::string_view schedule) {
  if (schedule.starts_with("TZ=") || schedule.starts_with("CRON_TZ=")) {
    auto blank = schedule.find(' ');
    if (blank == std::string_view::npos)
      return failure(fmt::format("provided bad location {}: unknown time zone", schedule));
    schedule.remove_prefix(blank + 1);
    while (schedule.starts_with(' '))
      schedule.remove_prefix(1);
  }
  const auto parsed = troupe::text::cron_expression::parse(schedule);
  if (!parsed) return failure(parsed.error());
  return {};
}

} // namespace troupe::policies::validation
