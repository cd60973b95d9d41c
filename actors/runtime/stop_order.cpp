#include "actors/runtime/stop_order.hpp"
#include "net/owned/directory.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <set>
#include <spdlog/spdlog.h>

namespace troupe::actors::runtime {

void stop_volume_users_first(const std::string& data_dir, std::vector<container_record> containers,
                             const std::function<void(std::vector<container_record>)>& stop) {
  std::vector<container_record> users, others;
  std::set<std::string> mount_parents;
  for (auto& each : containers) {
    const auto pod = fmt::format("pods/{}", each.status.config.labels["io.kubernetes.pod.uid"]);
    std::error_code missing;
    const bool is_user =
        !std::filesystem::is_empty(fmt::format("{}/{}/volumes/kubernetes.io~csi", data_dir, pod), missing) && !missing;
    if (is_user) mount_parents.insert({pod, "plugins/kubernetes.io/csi"});
    (is_user ? users : others).push_back(std::move(each));
  }
  stop(std::move(users));
  const net::owned::directory home(data_dir);
  for (const auto& path : mount_parents)
    if (const auto done = home.unmount(path); !done)
      spdlog::warn("runtime: volumes_not_unmounted path={} error={:?}", path, done.error().message());
  stop(std::move(others));
}

} // namespace troupe::actors::runtime
