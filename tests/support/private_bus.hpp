#pragma once
#include <array>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe {

/// Runs a dbus-daemon in `directory`, and makes it the system bus of this process. Deletes the directory at the end.
class private_bus {
public:
  explicit private_bus(std::string directory) : directory_(std::move(directory)) {
    std::filesystem::create_directories(directory_);
    const auto address = "unix:path=" + directory_ + "/bus";
    std::ofstream(directory_ + "/bus.conf")
        << "<busconfig><type>system</type><listen>" << address
        << "</listen><policy context='default'><allow send_destination='*' eavesdrop='true'/><allow eavesdrop='true'/>"
           "<allow own='*'/><allow user='*'/></policy></busconfig>";
    setenv("DBUS_SYSTEM_BUS_ADDRESS", address.c_str(), 1);
    start_daemon();
  }

  ~private_bus() {
    if (daemon_ != 0) {
      kill(daemon_, SIGTERM);
      waitpid(daemon_, nullptr, 0);
    }
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
  }

  private_bus(const private_bus&) = delete;
  private_bus& operator=(const private_bus&) = delete;

private:
  /// The daemon prints its address when it accepts connections.
  void start_daemon() {
    std::array<int, 2> ready{};
    ASSERT_EQ(pipe(ready.data()), 0);
    std::string name = "dbus-daemon", config = "--config-file=" + directory_ + "/bus.conf", stay = "--nofork",
                print = "--print-address=" + std::to_string(ready[1]);
    const std::array<char*, 5> arguments{name.data(), config.data(), stay.data(), print.data(), nullptr};
    EXPECT_EQ(posix_spawnp(&daemon_, name.c_str(), nullptr, nullptr, arguments.data(), environ), 0);
    close(ready[1]);
    char letter = 0;
    EXPECT_EQ(read(ready[0], &letter, 1), 1) << "dbus-daemon did not start";
    close(ready[0]);
  }

  std::string directory_;
  pid_t daemon_ = 0;
};

} // namespace troupe
