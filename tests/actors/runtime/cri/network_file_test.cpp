#include "actors/runtime/cri/network_file.hpp"
#include "net/cni/plugin.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::cri {
namespace {

TEST(cri_network, lies_where_the_runtime_says) {
  google::protobuf::Map<std::string, std::string> info;
  EXPECT_EQ(network_directory(info), "/etc/cni/net.d");
  info["config"] = R"({"cni":{"confDir":"/x/net.d"}})";
  EXPECT_EQ(network_directory(info), "/x/net.d");
}

TEST(cri_network, is_a_list_of_plugins_that_share_its_name) {
  auto list = net::cni::network_list({"troupe-a", "tr-a", "10.244.0.0/24", "/run/ipam", 1400});
  EXPECT_EQ(api::string_at(list, {"name"}), "troupe-a");
  auto& plugins = list.at("plugins").as_array();
  ASSERT_EQ(plugins.size(), 2u);
  EXPECT_EQ(api::string_at(plugins[0], {"type"}), "bridge");
  EXPECT_EQ(api::string_at(plugins[0], {"bridge"}), "tr-a");
  EXPECT_FALSE(plugins[0].as_object().contains("name")) << "it is the list's";
  EXPECT_TRUE(api::bool_at(plugins[1], {"capabilities", "portMappings"}));
}

} // namespace
} // namespace troupe::actors::cri
