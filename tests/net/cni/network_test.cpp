#include "net/cni/network.hpp"
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::net::cni {
namespace {

struct cni_network_test : testing::Test {
  std::filesystem::path dir = std::filesystem::temp_directory_path() / ("cni-network-" + std::to_string(::getpid()));
  void SetUp() override { std::filesystem::create_directories(dir / "n"); }
  void TearDown() override { std::filesystem::remove_all(dir); }
  void write(const std::string& name, std::string_view content) const { std::ofstream(dir / name) << content; }
  /// Returns "type@version" for each plugin, or the error.
  [[nodiscard]] std::string loaded() const {
    const auto chain = load_network(dir);
    if (!chain) return chain.error().message();
    std::string out;
    for (const auto& plugin : *chain)
      out.append(api::string_at(plugin, {"type"})).append("@").append(api::string_at(plugin, {"cniVersion"})) += ' ';
    return out;
  }
};

TEST_F(cni_network_test, the_first_valid_file_in_name_order_wins) {
  EXPECT_EQ(loaded(), "no CNI configuration in " + dir.string());
  write("00-backup.conflist.bak", R"({"name":"n","cniVersion":"1.0.0","plugins":[{"type":"ignored"}]})");
  write("30-last.json", R"({"name":"n","cniVersion":"0.3.1","type":"ptp"})");
  EXPECT_EQ(loaded(), "ptp@0.3.1 ");
  write("10-truncated.conflist", R"({"name":)");
  write("20-list.conflist", R"({"name":"n","cniVersion":"0.4.0","plugins":[{"type":"a"},{"type":"b"}]})");
  EXPECT_EQ(loaded(), "a@0.4.0 b@0.4.0 ");
}

TEST_F(cni_network_test, the_error_says_why_a_file_is_invalid) {
  for (const auto& [content, reason] :
       {std::pair{"[]", "not a JSON object"},
        {R"({"name":"../n","cniVersion":"1.0.0","plugins":[{"type":"a"}]})", "\"name\""},
        {R"({"name":"n","cniVersion":"0.2.0","plugins":[{"type":"a"}]})", "between 0.3.0 and 1.1.0"},
        {R"({"name":"n","cniVersion":"1.0.0","plugins":[]})", "no plugins"},
        {R"({"name":"n","cniVersion":"1.0.0","plugins":[7]})", "\"type\""},
        {R"({"name":"n","cniVersion":"1.0.0","plugins":[{"type":"../a"}]})", "\"type\""}}) {
    write("a.conflist", content);
    EXPECT_TRUE(loaded().starts_with("no valid CNI configuration in " + dir.string() + "; a.conflist: ")) << loaded();
    EXPECT_NE(loaded().find(reason), std::string::npos) << loaded();
  }
}

TEST_F(cni_network_test, a_list_can_offer_versions_and_have_plugins_in_a_directory) {
  const std::string list =
      R"({"name":"n","cniVersion":"0.4.0","cniVersions":["1.1.0","9.0.0"],"plugins":[{"type":"a"}])";
  write("n/extra.conf", R"({"type":"b"})");
  write("a.conflist", list + "}");
  EXPECT_EQ(loaded(), "a@1.1.0 b@1.1.0 ");
  write("a.conflist", list + R"(,"loadOnlyInlinedPlugins":true})");
  EXPECT_EQ(loaded(), "a@1.1.0 ");
}

TEST(cni_capabilities, a_plugin_gets_only_those_that_it_declares) {
  policies::oci::sandbox_config pod;
  pod.ports = {{policies::oci::protocol::udp, 53, 5353, "127.0.0.1"}};
  pod.annotations["kubernetes.io/egress-bandwidth"] = "1M";
  plugin_chain chain;
  for (const auto* text :
       {"{}", R"({"capabilities":{"portMappings":true,"bandwidth":false}})", R"({"capabilities":{"bandwidth":true}})"})
    chain.push_back(api::json::parse(text).as_object());
  apply_capabilities(chain, capability_args(pod, "/pod").value());
  EXPECT_FALSE(chain[0].contains("runtimeConfig"));
  EXPECT_EQ(api::json::serialize(chain[1]["runtimeConfig"]),
            R"({"portMappings":[{"hostPort":5353,"containerPort":53,"protocol":"udp","hostIP":"127.0.0.1"}]})");
  EXPECT_EQ(api::json::serialize(chain[2]["runtimeConfig"]),
            R"({"bandwidth":{"egressRate":1000000,"egressBurst":4294967295}})");
  for (const auto* invalid : {"fast", "10", "2P", "-1M"}) {
    pod.annotations["kubernetes.io/egress-bandwidth"] = invalid;
    EXPECT_FALSE(capability_args(pod, "/pod")) << invalid;
  }
}

TEST(cni_result, pod_addresses_are_those_of_its_interface_with_ipv4_first) {
  const auto result = api::json::parse(R"({"interfaces":[{"name":"cni0"},{"name":"eth0"}],"ips":[
      {"address":"fd00::2/64","interface":1},{"address":"10.0.0.1/24","interface":0},{"address":"10.0.0.2/24"}]})");
  EXPECT_EQ(interface_addresses(result.as_object(), "eth0"), (std::vector<std::string>{"10.0.0.2", "fd00::2"}));
}

} // namespace
} // namespace troupe::net::cni
