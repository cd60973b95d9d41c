#include "actors/process/systemd.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/scheduling.hpp"
#include "net/process/fd.hpp"
#include "policies/framework/units.hpp"
#include "policies/text/strings.hpp"
#include <caf/actor_system.hpp>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <future>
#include <spdlog/spdlog.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace troupe::actors::cluster {

namespace {

std::string describe_stall(std::uint64_t actor) {
  for (const auto& row : probe_table::instance().rows())
    if (row.id == actor) return fmt::format("actor {} ({}) does not return from a message", actor, row.name);
  return actor == 0 ? "timers do not fire" : fmt::format("actor {} does not return from a message", actor);
}

void run_watchdog(const std::stop_token& stop, handover_scheduler* scheduler,
                  const systemd_watchdog::options& settings) {
  const auto interval = settings.timeout / 4;
  policies::stall_detector detector(settings.timeout);
  std::promise<void> stopping;
  const auto stopped = stopping.get_future();
  const std::stop_callback on_stop(stop, [&] { stopping.set_value(); });
  // Each ping also arms the watchdog, so a lost message does no harm.
  const auto ping = fmt::format("WATCHDOG_USEC={}\nWATCHDOG=1\n", settings.timeout.count());
  while (!stop.stop_requested()) {
    const auto stalled = detector.observe(scheduler->activity(), interval);
    if (stalled && !settings.is_starting())
      spdlog::error("troupe: watchdog_not_notified reason=\"{}\"", describe_stall(*stalled));
    else
      settings.send(ping);
    stopped.wait_for(interval);
  }
  // The same process may go on with a long upgrade trial, or with a release that sends no pings.
  settings.send("WATCHDOG_USEC=0\n");
}

} // namespace

void notify_systemd(const std::string& socket_name, std::string_view message) {
  sockaddr_un to{};
  to.sun_family = AF_UNIX;
  if (socket_name.empty() || socket_name.size() >= sizeof to.sun_path) return;
  std::memcpy(to.sun_path, socket_name.data(), socket_name.size());
  if (socket_name.front() == '@') to.sun_path[0] = '\0'; // An abstract socket
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket_name.size());
  // The socket stays open, so that a process without free file descriptors can still send pings.
  static const net::process::fd sender(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const auto* address = reinterpret_cast<const sockaddr*>(&to);
  if (::sendto(sender.number(), message.data(), message.size(), MSG_NOSIGNAL, address, length) < 0)
    spdlog::warn("troupe: service_manager_not_told why=\"{}\"", std::strerror(errno));
}

error_or<std::chrono::microseconds> watchdog_timeout() {
  const char* pid = std::getenv("WATCHDOG_PID");
  if (const char* usec = std::getenv("WATCHDOG_USEC"); usec && (!pid || pid == std::to_string(::getpid())))
    if (const auto value = text::parse_integer<std::int64_t>(usec); value && *value > 0)
      return std::chrono::microseconds(*value);
  const char* seconds = std::getenv("TROUPE_WATCHDOG_SECONDS");
  if (!seconds || *seconds == '\0') return std::chrono::microseconds(0);
  const auto timeout = units::parse(seconds, units::whole_seconds());
  if (!timeout) return failure("TROUPE_WATCHDOG_SECONDS", timeout.error());
  return std::chrono::seconds(*timeout / units::second);
}

systemd_watchdog::systemd_watchdog(caf::actor_system& system, options settings)
    : thread_(run_watchdog, &dynamic_cast<handover_scheduler&>(system.scheduler()), std::move(settings)) {}

} // namespace troupe::actors::cluster
