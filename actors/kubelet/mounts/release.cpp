#include "actors/framework/base/error.hpp"
#include "actors/kubelet/mounts/mounter.hpp"
#include <filesystem>
#include <fmt/format.h>

/// How volumes leave a pod that has ended, whether their servers answer or not.
namespace troupe::actors::mounts {

namespace fs = std::filesystem;
namespace volumes = policies::volumes;

caf::result<void> mounter_state::release(const std::string& pod_directory) {
  programs->stop(pod_directory);
  auto answer = self->make_promise<void>();
  unmount(
      volumes::mounts_of_pod(table(), real(pod_directory)), pod_directory,
      [=, this] { give_back_disks(pod_directory, [answer] { answer.deliver(); }); },
      [answer](const std::string& why) mutable { answer.deliver(make_error(errc::runtime_failed, why)); });
  return answer;
}

void mounter_state::unmount(std::vector<std::string> left, const std::string& whose, const step& done,
                            const failure& failed) {
  if (left.empty()) return done();
  auto path = left.front();
  left.erase(left.begin());
  auto next = [=, this] {
    std::error_code ignored;
    fs::remove(path, ignored); // Only if it is empty.
    unmount(left, whose, done, failed);
  };
  run("", {"umount", path}, config.unmount_limit, [=, this](const tools::end& first) {
    if (first.code == 0 || !is_mounted(path)) return next();
    // Its server may be gone: what was not written by now is lost.
    const volumes::command_line force{"umount", "-i", "-f", "-l", path};
    run("", force, config.unmount_limit, [=, this](const tools::end& how) {
      if (!is_mounted(path)) return next();
      failed(fmt::format("UnmountVolume.TearDown failed for volume \"{}\" : unmount failed: {}\nUnmounting arguments: "
                         "{}\nOutput: {}",
                         fs::path(path).filename().string(), volumes::end_text(how), path, how.output));
    });
  });
}

} // namespace troupe::actors::mounts
