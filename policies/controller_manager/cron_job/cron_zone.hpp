#pragma once
#include "policies/controller_manager/cron_job/cron_zone_rule.hpp"
#include <vector>

namespace troupe::policies::controllers {

/// A time zone: how far its clocks are ahead of UTC at any time. Standard C++ has this, the library of our compiler has
/// it not yet.
class cron_zone {
public:
  cron_zone() = default; ///< UTC
  /// From the bytes of a file of the system's time zone database (RFC 8536); empty if it is none.
  [[nodiscard]] static std::optional<cron_zone> parse(std::string_view file);

  [[nodiscard]] std::chrono::seconds offset_at(std::chrono::sys_seconds t) const;

private:
  struct change {
    std::chrono::sys_seconds at;
    std::chrono::seconds offset;
  };
  std::chrono::seconds before_{0};   ///< the first change
  std::vector<change> changes_;      ///< in order of time
  std::optional<cron_zone_rule> after_; ///< the last change
};

} // namespace troupe::policies::controllers
