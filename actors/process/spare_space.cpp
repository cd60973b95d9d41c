#include "actors/process/spare_space.hpp"
#include "storage/engine/disk_reserve.hpp"
#include <optional>

namespace troupe::actors::cluster {

void free_space_for_small_file(const std::string& data_dir) {
  constexpr std::uint64_t file_bytes_max = 256 << 10; // Btrfs frees the reserve only in steps of this size.
  std::optional<storage::engine::disk_reserve> reserve;
  if (!storage::engine::has_disk_reserve()) reserve.emplace(data_dir + "/store");
  storage::engine::release_from_reserve(file_bytes_max);
}

} // namespace troupe::actors::cluster
