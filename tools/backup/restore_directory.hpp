#pragma once
#include "policies/text/error.hpp"
#include "storage/backup/restore.hpp"

namespace troupe::tools::backup {

/// Makes the store of one member, which serves nothing but itself, from a backup that was verified. The target must not
/// exist or be empty; after an error nothing of it is left. The answer is the newest revision.
[[nodiscard]] error_or<storage::mvcc::revision> restore_directory(storage::backup::reader& from,
                                                                  const std::string& target,
                                                                  const storage::backup::restore_config& config);

} // namespace troupe::tools::backup
