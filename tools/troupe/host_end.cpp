#include "tools/troupe/host_end.hpp"
#include "actors/cluster/assembly/runtime.hpp"
#include "net/process/process.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::tools {

bool host_is_stopping() {
  std::error_code error;
  if (!std::filesystem::exists("/run/systemd/system", error)) return false;
  return net::process::run({.argv = {"systemctl", "is-system-running"}}).out.starts_with("stopping");
}

int end_with_host(cluster_process& cluster) {
  fmt::print(stderr, "troupe: the host is shutting down; stopping containers too\n");
  auto config = cluster.config();
  cluster.stop();
  if (actors::cluster::runs_containers(config)) actors::cluster::end_containers(config);
  return 0;
}

} // namespace troupe::tools
