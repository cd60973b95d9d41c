#include "tools/troupe/actor_exits.hpp"
#include "actors/framework/base/probe.hpp"
#include <cstdlib>
#include <spdlog/spdlog.h>
#include <thread>

namespace troupe::tools {

void await_actor_exits() {
  auto living = [] { return actors::probe_table::instance().rows(); };
  auto all_exit_within = [&](std::chrono::seconds timeout) {
    auto until = std::chrono::steady_clock::now() + timeout;
    while (!living().empty() && std::chrono::steady_clock::now() < until)
      std::this_thread::sleep_for(std::chrono::milliseconds(2));
    return living().empty();
  };
  if (all_exit_within(std::chrono::seconds(3))) return;
  for (auto& a : living())
    spdlog::warn("troupe: shutdown waits for actor={} id={} mail={}", a.name, a.id, a.mailbox_depth);
  if (all_exit_within(std::chrono::seconds(20))) return;
  // systemd cannot restart a process that hangs, and the store is safe without a clean shutdown.
  spdlog::error("troupe: shutdown timed out");
  spdlog::shutdown();
  std::_Exit(1);
}

} // namespace troupe::tools
