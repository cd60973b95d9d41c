#include "actors/cluster/assembly/machine_shutdown.hpp"
#include "net/logind/shutdown_delay.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

using net::logind::shutdown_delay;

class logind_hold final : public kubelet::machine_hold {
public:
  explicit logind_hold(std::unique_ptr<shutdown_delay> delay) : delay_(std::move(delay)) {}
  void release() override { delay_->release(); }

private:
  std::unique_ptr<shutdown_delay> delay_;
};

} // namespace

kubelet::shutdown_config shutdown_of(const cluster_config& c) {
  auto whole = std::chrono::ceil<std::chrono::seconds>(std::chrono::milliseconds(c.shutdown_grace_ms));
  auto critical = std::chrono::ceil<std::chrono::seconds>(std::chrono::milliseconds(c.shutdown_grace_critical_ms));
  kubelet::shutdown_config out;
  out.graces = policies::node::shutdown_graces(whole.count(), critical.count());
  out.hold = [whole](std::function<void(bool)> told) -> std::unique_ptr<kubelet::machine_hold> {
    shutdown_delay::options how;
    how.wanted = whole;
    auto delay = shutdown_delay::begin(how, std::move(told));
    if (delay) return std::make_unique<logind_hold>(std::move(*delay));
    spdlog::warn("kubelet: pods_end_with_the_machine why=\"{}\"", delay.error());
    return nullptr;
  };
  return out;
}

} // namespace troupe::actors::cluster
