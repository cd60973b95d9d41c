#include "actors/runtime/images/image_store.hpp"
#include "net/process/process.hpp"
#include <cstdlib>
#include <filesystem>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>

namespace troupe::actors::runtime {
namespace {

/// An HTTP proxy on a free port of the loopback interface that refuses everything and notes what it was asked for.
struct refusing_proxy {
  net::process::fd listener{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::uint16_t port = 0;
  std::vector<std::string> asked;
  std::thread thread;

  refusing_proxy() {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof at;
    if (::bind(listener.number(), reinterpret_cast<sockaddr*>(&at), size) != 0)
      throw std::system_error(errno, std::generic_category(), "bind");
    ::listen(listener.number(), 16);
    ::getsockname(listener.number(), reinterpret_cast<sockaddr*>(&at), &size);
    port = ntohs(at.sin_port);
    thread = std::thread([this] {
      while (true) {
        net::process::fd client(::accept(listener.number(), nullptr, nullptr));
        if (!client) return;
        char text[4096];
        auto n = ::recv(client.number(), text, sizeof text, 0);
        std::string line(text, static_cast<std::size_t>(std::max<ssize_t>(n, 0)));
        asked.push_back(line.substr(0, line.find("\r\n")));
        constexpr std::string_view answer = "HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
        ::send(client.number(), answer.data(), answer.size(), MSG_NOSIGNAL);
      }
    });
  }
  void stop() {
    ::shutdown(listener.number(), SHUT_RDWR);
    thread.join();
  }
};

TEST(pull_through_a_proxy, the_environment_says_which_way_registries_are_reached) {
  auto directory = std::filesystem::temp_directory_path() / ("proxy-test-" + std::to_string(::getpid()));
  // In a network of its own: nobody outside is asked for these names, whatever goes wrong.
  std::thread([&] {
    if (::unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "needs root: makes a network namespace";
    ASSERT_TRUE(net::process::run({.argv = {"ip", "link", "set", "lo", "up"}}).ok());
    refusing_proxy proxy;
    ::setenv("HTTPS_PROXY", ("http://127.0.0.1:" + std::to_string(proxy.port)).c_str(), 1);
    ::setenv("NO_PROXY", "near.invalid", 1);
    image_store store(directory.string());
    EXPECT_FALSE(store.pull({.image = "far.invalid/a:1"}));
    EXPECT_FALSE(store.pull({.image = "near.invalid/a:1"}));
    ::unsetenv("HTTPS_PROXY");
    ::unsetenv("NO_PROXY");
    proxy.stop();
    ASSERT_FALSE(proxy.asked.empty());
    for (auto& line : proxy.asked)
      EXPECT_EQ(line, "CONNECT far.invalid:443 HTTP/1.1");
  }).join();
  std::filesystem::remove_all(directory);
}

} // namespace
} // namespace troupe::actors::runtime
