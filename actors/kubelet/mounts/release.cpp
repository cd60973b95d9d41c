#include "actors/kubelet/mounts/mounter.hpp"
#include <filesystem>
#include <fmt/format.h>

/// How volumes leave a pod that has ended, whether their servers answer or not.
namespace troupe::actors::mounts {

namespace fs = std::filesystem;
namespace volumes = policies::volumes;

task<> mounter_state::release(std::string pod_directory) {
  programs.stop(pod_directory);
  const auto paths = volumes::mounts_of_pod(table(), real(pod_directory));
  for (const auto& path : paths) {
    const volumes::command_line plain{"umount", path};
    auto result = co_await programs.run("", plain, config.unmount_limit);
    if (result.code != 0 && is_mounted(path)) {
      // The server may be unreachable. Data that has not been written yet is lost.
      const volumes::command_line force{"umount", "-i", "-f", "-l", path};
      result = co_await programs.run("", force, config.unmount_limit);
      if (is_mounted(path))
        throw step_error(fmt::format("UnmountVolume.TearDown failed for volume \"{}\" : unmount failed: {}\n"
                                     "Unmounting arguments: {}\nOutput: {}",
                                     fs::path(path).filename().string(), result.status(), path, result.output));
    }
    std::error_code ignored;
    fs::remove(path, ignored); // This removes only an empty directory.
  }
  co_await iscsi.release(pod_directory);
}

} // namespace troupe::actors::mounts
