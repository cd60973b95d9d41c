#include "actors/kubelet/machine.hpp"
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::actors::kubelet {
namespace {

TEST(machine, servers_behind_the_stub_of_systemd_resolved_are_found) {
  auto directory = std::filesystem::temp_directory_path() / ("resolv-test-" + std::to_string(::getpid()));
  std::filesystem::create_directories(directory);
  auto usual = (directory / "usual").string(), resolved = (directory / "resolved").string();
  auto text = [&](const std::string& content) {
    std::ofstream(usual) << content;
    return resolv_conf_for_pods({usual, resolved});
  };
  const std::string stub = "# made by systemd-resolved\nnameserver 127.0.0.53\noptions edns0 trust-ad\nsearch lan\n";
  EXPECT_EQ(text(stub), stub) << "there is nothing better";
  std::ofstream(resolved) << "nameserver 192.0.2.53\nsearch lan\n";
  EXPECT_EQ(text(stub), "nameserver 192.0.2.53\nsearch lan\n");
  EXPECT_EQ(resolv_conf_for_host("10.96.0.10", {usual, resolved}), stub);
  EXPECT_EQ(resolv_conf_for_host("192.0.2.53", {usual, resolved}), "nameserver 192.0.2.53\nsearch lan\n");
  for (std::string other :
       {"nameserver 127.0.0.1\n", "nameserver 127.0.0.53\nnameserver 192.0.2.1\n", "search lan\n", ""})
    EXPECT_EQ(text(other), other);
  std::filesystem::remove_all(directory);
}

} // namespace
} // namespace troupe::actors::kubelet
