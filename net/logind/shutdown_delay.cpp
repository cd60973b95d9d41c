#include "net/logind/shutdown_delay.hpp"
#include "net/asio/guard.hpp"
#include "net/systemd/bus.hpp"
#include <array>
#include <atomic>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <poll.h>
#include <sys/eventfd.h>
#include <thread>
#include <unistd.h>
#include <utility>

namespace troupe::net::logind {

namespace {

using namespace std::chrono_literals;
using systemd::bus_ptr, systemd::message_ptr, systemd::reply_error;
using systemd::sd_bus_call_method, systemd::sd_bus_get_events, systemd::sd_bus_get_fd,
    systemd::sd_bus_get_property_trivial, systemd::sd_bus_match_signal, systemd::sd_bus_message_read,
    systemd::sd_bus_open_system, systemd::sd_bus_process;

constexpr auto* service = "org.freedesktop.login1";
constexpr auto* path = "/org/freedesktop/login1";
constexpr auto* manager = "org.freedesktop.login1.Manager";
/// How long the service may take to read its settings again.
constexpr auto reload_patience = 5s;

std::chrono::microseconds limit_of(sd_bus* bus) {
  std::uint64_t us = 0;
  reply_error error;
  sd_bus_get_property_trivial(bus, service, path, manager, "InhibitDelayMaxUSec", error.get(), 't', &us);
  return std::chrono::microseconds(us);
}

/// Delays are cut off after five seconds, unless the service is told otherwise.
error_or<> raise_limit(sd_bus* bus, const shutdown_delay::options& o) {
  if (limit_of(bus) >= o.wanted) return {};
  std::error_code failed;
  std::filesystem::create_directories(std::filesystem::path(o.limit_file).parent_path(), failed);
  std::ofstream file(o.limit_file, std::ios::trunc);
  file
      << "# Written by troupe, whose pods get this time to end (--shutdown-grace-period).\n[Login]\nInhibitDelayMaxSec="
      << o.wanted.count() << "\n";
  file.close();
  if (!file) return failure(fmt::format("cannot write {}", o.limit_file));
  reply_error error;
  auto code = sd_bus_call_method(bus, systemd::manager_service, systemd::manager_path, systemd::manager_interface,
                                 "KillUnit", error.get(), nullptr, "ssi", "systemd-logind.service", "all", SIGHUP);
  if (code < 0) return failure("cannot reload the configuration of systemd-logind: " + error.text(code));
  for (auto end = std::chrono::steady_clock::now() + reload_patience; limit_of(bus) < o.wanted;) {
    if (std::chrono::steady_clock::now() > end)
      return failure(fmt::format("systemd-logind allows delays of {} s at most, not {} s: see InhibitDelayMaxSec "
                                 "in logind.conf(5)",
                                 limit_of(bus) / 1s, o.wanted.count()));
    std::this_thread::sleep_for(50ms);
  }
  return {};
}

/// A descriptor; the shutdown waits until it is closed.
error_or<int> inhibit(sd_bus* bus) {
  reply_error error;
  sd_bus_message* raw = nullptr;
  auto code = sd_bus_call_method(bus, service, path, manager, "Inhibit", error.get(), &raw, "ssss", "shutdown",
                                 "troupe", "Pods need time to terminate", "delay");
  message_ptr reply(raw);
  int fd = -1;
  if (code >= 0) code = sd_bus_message_read(reply.get(), "h", &fd);
  if (code < 0) return failure("systemd-logind does not allow delaying the shutdown: " + error.text(code));
  fd = fcntl(fd, F_DUPFD_CLOEXEC, 3); // The message's own is closed with it.
  if (fd < 0) return failure(std::string(std::strerror(errno)));
  return fd;
}

} // namespace

struct shutdown_delay::parts {
  bus_ptr bus;
  std::function<void(bool)> told;
  std::atomic<int> lock = -1;
  int stop = -1;
  bool stays_up = false; ///< heard, and not told yet
  std::thread thread;

  void release() {
    if (auto fd = lock.exchange(-1); fd >= 0) close(fd);
  }
  void listen() {
    while (true) {
      auto code = sd_bus_process(bus.get(), nullptr);
      if (code < 0) return; // The service is gone, and with it whoever would ask.
      if (std::exchange(stays_up, false)) {
        release();
        guarded("logind", [this] {
          lock = inhibit(bus.get()).value_or(-1);
          told(false);
        });
      }
      if (code > 0) continue;
      std::array<pollfd, 2> wait{pollfd{sd_bus_get_fd(bus.get()), static_cast<short>(sd_bus_get_events(bus.get())), 0},
                                 pollfd{stop, POLLIN, 0}};
      poll(wait.data(), wait.size(), -1);
      if (wait[1].revents != 0) return;
    }
  }
  ~parts() {
    if (thread.joinable()) {
      std::uint64_t one = 1;
      [[maybe_unused]] auto n = write(stop, &one, sizeof one);
      thread.join();
    }
    release();
    if (stop >= 0) close(stop);
  }
};

shutdown_delay::shutdown_delay(std::unique_ptr<parts> p) : parts_(std::move(p)) {}
shutdown_delay::~shutdown_delay() = default;
void shutdown_delay::release() { parts_->release(); }

error_or<std::unique_ptr<shutdown_delay>> shutdown_delay::begin(const options& wanted, std::function<void(bool)> told) {
  if (const auto loaded = systemd::load_library(); !loaded) return failure(loaded.error());
  auto p = std::make_unique<parts>();
  p->told = std::move(told);
  sd_bus* raw = nullptr;
  if (auto code = sd_bus_open_system(&raw); code < 0) return failure(error::from_errno("no system bus", -code));
  p->bus.reset(raw);
  if (auto raised = raise_limit(raw, wanted); !raised) return tl::unexpected(std::move(raised.error()));
  auto heard = [](sd_bus_message* m, void* data, sd_bus_error*) {
    auto& all = *static_cast<parts*>(data);
    int down = 0;
    if (sd_bus_message_read(m, "b", &down) < 0) return 0;
    if (down != 0)
      guarded("logind", [&] { all.told(true); });
    else
      all.stays_up = true;
    return 0;
  };
  auto code = sd_bus_match_signal(raw, nullptr, service, path, manager, "PrepareForShutdown", heard, p.get());
  if (code < 0) return failure(error::from_errno("cannot listen to systemd-logind", -code));
  auto lock = inhibit(raw);
  if (!lock) return tl::unexpected(std::move(lock.error()));
  p->lock = *lock;
  p->stop = eventfd(0, EFD_CLOEXEC);
  auto* all = p.get();
  p->thread = std::thread([all] { all->listen(); });
  return std::unique_ptr<shutdown_delay>(new shutdown_delay(std::move(p)));
}

} // namespace troupe::net::logind
