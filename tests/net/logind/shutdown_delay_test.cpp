#include "net/logind/shutdown_delay.hpp"
#include "tests/support/private_bus.hpp"
#include <atomic>
#include <condition_variable>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <functional>
#include <gtest/gtest.h>
#include <mutex>
#include <poll.h>
#include <systemd/sd-bus.h>
#include <thread>
#include <unistd.h>
#include <vector>

namespace troupe::net::logind {
namespace {

using namespace std::chrono_literals;

/// A system bus of its own, on which somebody answers as systemd and its login manager do.
class bus_of_ours : public ::testing::Test {
protected:
  std::string folder = ::testing::TempDir() + "logind-" + std::to_string(getpid());
  private_bus daemon{folder};
  std::thread thread;
  std::atomic<bool> over = false;
  std::atomic<int> announce = -1; ///< a signal to send: 1 for a shutdown, 0 for its end
  std::atomic<std::uint64_t> limit_us = 5'000'000;
  int waits = -1; ///< our end of the lock

  void SetUp() override {
    sd_bus* bus = nullptr;
    ASSERT_GE(sd_bus_open_system(&bus), 0);
    static const sd_bus_vtable login[] = {
        SD_BUS_VTABLE_START(0), SD_BUS_PROPERTY("InhibitDelayMaxUSec", "t", limit, 0, 0),
        SD_BUS_METHOD("Inhibit", "ssss", "h", inhibit, SD_BUS_VTABLE_UNPRIVILEGED), SD_BUS_VTABLE_END};
    static const sd_bus_vtable systemd[] = {SD_BUS_VTABLE_START(0),
                                            SD_BUS_METHOD("KillUnit", "ssi", "", reload, SD_BUS_VTABLE_UNPRIVILEGED),
                                            SD_BUS_VTABLE_END};
    ASSERT_GE(sd_bus_add_object_vtable(bus, nullptr, "/org/freedesktop/login1", "org.freedesktop.login1.Manager", login,
                                       this),
              0);
    ASSERT_GE(sd_bus_add_object_vtable(bus, nullptr, "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager",
                                       systemd, this),
              0);
    ASSERT_GE(sd_bus_request_name(bus, "org.freedesktop.login1", 0), 0);
    ASSERT_GE(sd_bus_request_name(bus, "org.freedesktop.systemd1", 0), 0);
    thread = std::thread([this, bus] { serve(bus); });
  }
  void TearDown() override {
    over = true;
    if (thread.joinable()) thread.join();
    if (waits >= 0) close(waits);
  }
  void serve(sd_bus* bus) {
    while (!over) {
      while (sd_bus_process(bus, nullptr) > 0) {
      }
      if (auto what = announce.exchange(-1); what >= 0)
        sd_bus_emit_signal(bus, "/org/freedesktop/login1", "org.freedesktop.login1.Manager", "PrepareForShutdown", "b",
                           what);
      sd_bus_wait(bus, 5000);
    }
    sd_bus_flush_close_unref(bus);
  }
  static int limit(sd_bus*, const char*, const char*, const char*, sd_bus_message* reply, void* self, sd_bus_error*) {
    return sd_bus_message_append(reply, "t", static_cast<bus_of_ours*>(self)->limit_us.load());
  }
  static int reload(sd_bus_message* m, void* self, sd_bus_error*) {
    auto& all = *static_cast<bus_of_ours*>(self);
    std::ifstream file(all.settings());
    for (std::string line, key = "InhibitDelayMaxSec="; std::getline(file, line);)
      if (line.starts_with(key)) all.limit_us = std::stoull(line.substr(key.size())) * 1'000'000;
    return sd_bus_reply_method_return(m, "");
  }
  static int inhibit(sd_bus_message* m, void* self, sd_bus_error*) {
    int ends[2] = {};
    if (pipe2(ends, O_CLOEXEC) != 0) return -errno;
    auto& all = *static_cast<bus_of_ours*>(self);
    if (all.waits >= 0) close(all.waits);
    all.waits = ends[0];
    auto done = sd_bus_reply_method_return(m, "h", ends[1]);
    close(ends[1]);
    return done;
  }
  [[nodiscard]] std::string settings() const { return folder + "/logind.conf.d/99-troupe.conf"; }
  /// Whether nobody holds the other end of the lock any more.
  [[nodiscard]] bool may_go_down(std::chrono::milliseconds patience) const {
    pollfd end{waits, 0, 0};
    return poll(&end, 1, static_cast<int>(patience.count())) == 1 && (end.revents & POLLHUP) != 0;
  }
  /// What was told, in order.
  struct told {
    void operator()(bool down) {
      std::lock_guard guard(mutex);
      all.push_back(down);
      changed.notify_all();
    }
    bool ends_with(bool down) {
      std::unique_lock guard(mutex);
      return changed.wait_for(guard, 10s, [&] { return !all.empty() && all.back() == down; });
    }
    std::mutex mutex;
    std::condition_variable changed;
    std::vector<bool> all;
  };
};

using shutdown_delay_test = bus_of_ours;

TEST_F(shutdown_delay_test, a_shutdown_waits_until_it_is_released_and_so_does_the_next) {
  told heard;
  auto delay = shutdown_delay::begin({30s, settings()}, std::ref(heard));
  ASSERT_TRUE(delay) << delay.error();
  EXPECT_EQ(limit_us, 30'000'000U) << "the usual five seconds are too few";
  announce = 1;
  ASSERT_TRUE(heard.ends_with(true));
  EXPECT_FALSE(may_go_down(0ms));
  (*delay)->release();
  EXPECT_TRUE(may_go_down(10s));
  announce = 0;
  ASSERT_TRUE(heard.ends_with(false));
  EXPECT_FALSE(may_go_down(0ms)) << "somebody called it off; the next one waits again";
  delay->reset();
  EXPECT_TRUE(may_go_down(10s));
}

TEST_F(shutdown_delay_test, signals_still_arrive_after_the_callback_throws) {
  told heard;
  auto delay = shutdown_delay::begin({30s, settings()}, [&](bool down) {
    heard(down);
    throw std::runtime_error("injected");
  });
  ASSERT_TRUE(delay) << delay.error();
  for (bool down : {true, false, true}) {
    announce = down ? 1 : 0;
    ASSERT_TRUE(heard.ends_with(down));
  }
}

TEST_F(shutdown_delay_test, an_administrators_longer_limit_stays) {
  limit_us = 90'000'000;
  ASSERT_TRUE(shutdown_delay::begin({30s, settings()}, [](bool) {}));
  EXPECT_FALSE(std::filesystem::exists(settings()));
}

TEST(no_logind_test, a_machine_without_it_is_told_so) {
  setenv("DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/nonexistent/bus", 1);
  auto delay = shutdown_delay::begin({30s, "/nonexistent/file"}, [](bool) {});
  ASSERT_FALSE(delay);
  EXPECT_EQ(delay.error().message(), "no system bus: No such file or directory");
}

} // namespace
} // namespace troupe::net::logind
