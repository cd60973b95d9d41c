#include "net/cni/plugin.hpp"
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::net::cni {
namespace {

/// Plugins that are shell scripts.
struct plugin_test : testing::Test {
  std::filesystem::path dir = std::filesystem::temp_directory_path() / ("cni-test-" + std::to_string(::getpid()));
  bridge_network network{"n", "b", "10.0.0.0/24", "/d"};
  attachment pod{.id = "s1", .netns = "/n"};
  void SetUp() override { std::filesystem::create_directories(dir); }
  void TearDown() override { std::filesystem::remove_all(dir); }
  void script(const std::string& name, const std::string& body) {
    std::ofstream(dir / name) << "#!/bin/sh\n" << body;
    std::filesystem::permissions(dir / name, std::filesystem::perms::owner_all);
  }
};

TEST_F(plugin_test, plugins_are_found_where_distributions_put_them) {
  auto other = dir / "other";
  std::filesystem::create_directories(other);
  script("portmap", "");
  std::ofstream(other / "bridge") << "";
  auto path = "/nonexistent:" + other.string() + ":" + dir.string();
  EXPECT_EQ(find_plugin(path, "portmap"), (dir / "portmap").string());
  EXPECT_EQ(find_plugin(path, "bridge"), "") << "it cannot be run";
  std::filesystem::permissions(other / "bridge", std::filesystem::perms::owner_all);
  EXPECT_EQ(find_plugin(path, "bridge"), (other / "bridge").string());
  EXPECT_EQ(plugins(path).call("ADD", pod, bridge_config(network)).has_value(), false);
  EXPECT_EQ(plugins("/a:/b").call("ADD", pod, bridge_config(network)).error().message(),
            "failed to find plugin \"bridge\" in path [/a:/b]");
}

} // namespace
} // namespace troupe::net::cni
