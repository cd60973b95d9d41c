#include "tools/troupe/background.hpp"
#include <cstdlib>
#include <cstring>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace troupe::tools {
namespace {

/// As systemd listens: on a name that is no file, written with an @.
struct listening_manager {
  std::string name = "@troupe-test-" + std::to_string(getpid());
  int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
  listening_manager() {
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    std::memcpy(at.sun_path + 1, name.data() + 1, name.size() - 1);
    const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
    EXPECT_EQ(bind(fd, reinterpret_cast<sockaddr*>(&at), length), 0);
  }
  ~listening_manager() { close(fd); }
  /// The next word; empty: there is none.
  [[nodiscard]] std::string heard() const {
    char text[256];
    auto n = recv(fd, text, sizeof text, 0);
    return n < 0 ? "" : std::string(text, static_cast<std::size_t>(n));
  }
};

TEST(service_manager, is_told_each_state_once) {
  const listening_manager there;
  service_manager manager(there.name);
  manager.ready("waits for b");
  manager.ready("waits for b");
  manager.ready("ready");
  EXPECT_EQ(there.heard(), "READY=1\nSTATUS=waits for b\n");
  EXPECT_EQ(there.heard(), "READY=1\nSTATUS=ready\n");
  EXPECT_EQ(there.heard(), "");
}

TEST(service_manager, children_do_not_learn_of_it) {
  const listening_manager there;
  setenv("NOTIFY_SOCKET", there.name.c_str(), 1);
  auto manager = service_manager::of_this_process();
  EXPECT_EQ(std::getenv("NOTIFY_SOCKET"), nullptr);
  manager.ready("ready");
  EXPECT_EQ(there.heard(), "READY=1\nSTATUS=ready\n");
}

TEST(service_manager, need_not_be_there) {
  service_manager::of_this_process().ready("ready");
  service_manager("/nowhere/at/all").ready("ready");
  service_manager(std::string(500, 'x')).ready("ready");
}

} // namespace
} // namespace troupe::tools
