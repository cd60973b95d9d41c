#pragma once
#include "policies/api/time.hpp"
#include <string>
#include <string_view>
#include <vector>

/// Files of a log that was full, with the names that kube-apiserver gives them.
namespace troupe::policies::audit {

struct rotation {
  std::int64_t megabytes = 0; ///< size from which the file is put aside; 0: never
  std::int64_t days = 0;      ///< how long old files are kept; 0: for ever
  std::int64_t backups = 0;   ///< how many are kept; 0: all
};

/// "audit-2026-11-22T16-02-28.123.log" for "audit.log".
[[nodiscard]] std::string backup_name(std::string_view file, api::time_point now);
/// Which of the files in the folder of `file` are old ones of it that go.
[[nodiscard]] std::vector<std::string> outdated(std::string_view file, const std::vector<std::string>& there,
                                                const rotation& keep, api::time_point now);

} // namespace troupe::policies::audit
