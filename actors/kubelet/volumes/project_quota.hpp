#pragma once
#include <cstdint>
#include <string>

namespace troupe::actors::kubelet {

/// Sees to it that a directory takes at most so many bytes, by a project quota; 0: any number. False where the file
/// system has none (ext4 with the features `project` and `quota`, or XFS, mounted with `prjquota`).
bool limit_directory(const std::string& path, std::int64_t bytes);

} // namespace troupe::actors::kubelet
