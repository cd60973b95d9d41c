#include "actors/kubelet/images/eviction_reserve.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/runtime/interface/image_reserve.hpp"
#include "policies/kubelet/volumes/backup_rules.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

void save_image_reserve(const std::string& data_dir, const std::string& eviction_hard) {
  namespace node = policies::node;
  const auto store = data_dir + "/images";
  // Eviction does not watch a separate disk for images, but it should not be filled either.
  auto disk = file_system_of(store);
  if (disk.capacity_bytes == 0) disk = file_system_of(data_dir);
  const auto saved = node::parse_thresholds(eviction_hard).and_then([&](const auto& thresholds) {
    const runtime::image_reserve reserve{node::eviction_reserve_bytes(thresholds, disk),
                                         node::eviction_reserve_inodes(thresholds, disk)};
    return reserve.save(store);
  });
  if (!saved) spdlog::warn("kubelet: image_reserve_not_saved error={:?}", saved.error().message());
}

} // namespace troupe::actors::kubelet
