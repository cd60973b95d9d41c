#include "actors/runtime/embedded/sandbox_network.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/layout.hpp"
#include <filesystem>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::actors::runtime {
namespace {

struct published_network_test : testing::Test {
  std::string dir = std::filesystem::temp_directory_path() / ("published-network-" + std::to_string(::getpid()));
  embedded_config config{.data_dir = dir + "/data",
                         .run_dir = dir + "/run",
                         .cni_path = dir + "/lib",
                         .cni_conf_dir = dir + "/net.d",
                         .cni_bin_dir = dir + "/bin",
                         .publishes_network = true};
  net::cni::bridge_network network{"troupe-a", "tr-a", "10.1.0.0/24", layout(config).ipam()};
  std::string own = "net.d/10-troupe.conflist";

  void TearDown() override { std::filesystem::remove_all(dir); }

  void write(const std::string& name, std::string_view text) const {
    std::filesystem::create_directories(std::filesystem::path(dir + "/" + name).parent_path());
    ASSERT_TRUE(files::write(dir + "/" + name, text, 0700));
  }
  [[nodiscard]] std::string read(const std::string& name) const { return files::read(dir + "/" + name).value_or(""); }
  /// Returns the types of the plugins for a new pod, or "error".
  std::string chain_of(published_network& published) const {
    const auto extension = published.sync(network, {});
    if (!extension) return "error";
    std::string types;
    for (const auto& plugin : extension->chain)
      types.append(api::string_at(plugin, {"type"})).append(" ");
    return types;
  }
};

TEST_F(published_network_test, an_appended_plugin_survives_a_restart_and_a_new_cidr) {
  published_network first(config);
  EXPECT_EQ(chain_of(first), "");
  EXPECT_FALSE(net::cni::load_network(config.cni_conf_dir)) << "it is not an external network";
  auto list = api::json::parse(read(own));
  list.at("plugins").as_array().push_back(boost::json::object{{"type", "mesh"}});
  write(own, api::json::serialize(list));
  ASSERT_TRUE(first.withdraw(false));

  network.subnet = "10.2.0.0/24";
  published_network second(config);
  write("bin/bridge", "");
  write("bin/portmap", "");
  EXPECT_EQ(chain_of(second), "error") << "the plugin is not installed";
  write("bin/mesh", "");
  EXPECT_EQ(chain_of(second), "bridge portmap mesh ");
  EXPECT_NE(read(own).find(network.subnet), std::string::npos);
  ASSERT_TRUE(second.withdraw(true));
  EXPECT_EQ(read(own), "");
}

TEST_F(published_network_test, only_a_file_that_refers_to_the_network_is_used) {
  write("lib/bridge", "packaged");
  write("lib/portmap", "packaged");
  write("bin/portmap", "installed");
  write("bin/wrapper", "");
  write("net.d/00-leftover.conf", R"({"cniVersion":"1.0.0","name":"n","type":"leftover"})");
  published_network published(config);
  EXPECT_EQ(chain_of(published), "");
  EXPECT_EQ(read("bin/bridge"), "");

  const auto wrapper = R"({"cniVersion":"0.3.1","name":"n","type":"wrapper","clusterNetwork":"/host/)" + own + "\"";
  write("net.d/00-wrapper.conf", wrapper);
  EXPECT_EQ(chain_of(published), "error");
  write("net.d/00-wrapper.conf", wrapper + "}");
  write("lib/bridge", "a newer package");
  EXPECT_EQ(chain_of(published), "wrapper ");
  EXPECT_EQ(read("bin/bridge"), "a newer package");
  ASSERT_TRUE(published.withdraw(true));
  EXPECT_EQ(read("bin/bridge") + read("bin/portmap"), "installed");
}

TEST_F(published_network_test, a_damaged_file_is_replaced_only_at_the_start) {
  write(own, "");
  published_network published(config);
  EXPECT_EQ(chain_of(published), "");
  write(own, "{");
  EXPECT_EQ(chain_of(published), "error");
  std::filesystem::remove_all(config.cni_conf_dir);
  EXPECT_EQ(chain_of(published), "");
  EXPECT_NE(read(own), "");
}

TEST_F(published_network_test, a_second_node_leaves_the_directory_alone) {
  published_network first(config);
  EXPECT_EQ(chain_of(first), "");
  const auto before = read(own);
  config.data_dir += "2", config.run_dir += "2";
  network.data_dir = layout(config).ipam();
  published_network second(config);
  EXPECT_EQ(chain_of(second), "");
  ASSERT_TRUE(second.withdraw(true));
  EXPECT_EQ(read(own), before);
}

} // namespace
} // namespace troupe::actors::runtime
