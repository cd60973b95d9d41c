#pragma once
#include "net/certificates/files.hpp"
#include <cstdint>
#include <string>

// A data directory remembers the revision at which its last restore started. The next restore starts above it, even if
// the replaced store is unreadable.
namespace troupe::actors::cluster {

inline constexpr const char* restored_revision_file = "restored-revision";

/// Returns 0 if the file is missing or damaged. The next restore then behaves like one on a new host.
[[nodiscard]] std::int64_t load_restored_revision(const std::string& data_dir, net::certificates::disk& disk);
[[nodiscard]] error_or<> save_restored_revision(const std::string& data_dir, std::int64_t revision,
                                                net::certificates::disk& disk);

} // namespace troupe::actors::cluster
