#include "actors/runtime/embedded/sandbox_network.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/cni/network.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::actors::runtime {
namespace {

/// The plugins "a" and "b" log their calls and save their input. The file "b.ADD.sh" replaces the ADD of "b".
struct external_network_test : testing::Test {
  std::string dir = std::filesystem::temp_directory_path() / ("external-network-" + std::to_string(::getpid()));
  embedded_config config{.data_dir = dir + "/data", .run_dir = dir + "/run", .cni_conf_dir = dir, .cni_bin_dir = dir};
  sandbox_record pod;

  void SetUp() override {
    std::filesystem::create_directories(dir);
    pod.status.id = "s1";
    pod.status.config.ns = "shop", pod.status.config.name = "web", pod.status.config.uid = "u1";
    for (const auto* name : {"a", "b"})
      write(name, R"(#!/bin/sh
echo "${0##*/} $CNI_COMMAND $CNI_NETNS" >> "${0%/*}/calls"
echo "$CNI_ARGS" > "$0.args"
cat > "$0.$CNI_COMMAND"
[ -e "$0.$CNI_COMMAND.sh" ] && . "$0.$CNI_COMMAND.sh"
echo '{"from":"'${0##*/}'","ips":[{"address":"10.0.0.2/24"}]}'
)");
    use_version("1.0.0");
  }
  void TearDown() override { std::filesystem::remove_all(dir); }

  void write(const std::string& name, std::string_view text) const {
    ASSERT_TRUE(files::write(dir + "/" + name, text, 0700));
  }
  void use_version(const std::string& version) const {
    write("n.conflist", R"({"name":"n","plugins":[{"type":"a"},{"type":"b"}],"cniVersion":")" + version + "\"}");
  }
  void fail(const std::string& call) const { write(call + ".sh", R"(echo '{"code":11,"msg":"broken"}'; exit 1)"); }
  [[nodiscard]] std::string read(const std::string& name) const { return files::read(dir + "/" + name).value_or(""); }
  [[nodiscard]] std::string previous_of(const std::string& call) const {
    return std::string(api::string_at(api::json::parse(read(call)), {"prevResult", "from"}));
  }
  [[nodiscard]] bool is_saved() const { return files::exists(layout(config).attachment("s1")); }
};

TEST_F(external_network_test, del_reverses_add_with_the_saved_configuration_and_result) {
  EXPECT_EQ(external_network(config).attach(pod, "/ns").value(), std::vector<std::string>{"10.0.0.2"});
  EXPECT_EQ(previous_of("a.ADD") + previous_of("b.ADD"), "a");
  write("n.conflist", "");
  config.cni_bin_dir = "/nonexistent";
  for (int repeat = 0; repeat < 2; ++repeat)
    EXPECT_TRUE(external_network(config).detach("s1", "/ns"));
  EXPECT_EQ(read("calls"), "a ADD /ns\nb ADD /ns\nb DEL /ns\na DEL /ns\n");
  EXPECT_EQ(previous_of("a.DEL") + previous_of("b.DEL"), "bb");
  EXPECT_EQ(read("a.args"),
            "IgnoreUnknown=1;K8S_POD_NAMESPACE=shop;K8S_POD_NAME=web;K8S_POD_INFRA_CONTAINER_ID=s1;K8S_POD_UID=u1\n");
}

TEST_F(external_network_test, del_of_version_0_3_has_no_result) {
  use_version("0.3.1");
  ASSERT_TRUE(external_network(config).attach(pod, "/ns"));
  EXPECT_TRUE(external_network(config).detach("s1", "/ns"));
  EXPECT_EQ(previous_of("a.DEL"), "");
}

TEST_F(external_network_test, the_request_is_saved_before_the_first_plugin_runs) {
  write("a.ADD.sh", fmt::format("cp {}/request.json {}/seen", layout(config).attachment("s1"), dir));
  ASSERT_TRUE(external_network(config).attach(pod, "/ns"));
  EXPECT_NE(read("seen"), "");
}

TEST_F(external_network_test, an_orphan_is_detached_without_a_namespace_until_del_succeeds) {
  external_network network(config);
  ASSERT_TRUE(files::make_directories(layout(config).sandbox("s1")));
  ASSERT_TRUE(network.attach(pod, "/ns"));
  EXPECT_TRUE(network.detach_orphans().empty());
  EXPECT_TRUE(is_saved()) << "its sandbox exists";
  std::filesystem::remove_all(config.run_dir);
  fail("b.DEL");
  for (int attempt = 0; attempt < 4; ++attempt)
    EXPECT_EQ(network.detach_orphans().size(), 1u);
  EXPECT_TRUE(read("calls").ends_with("b DEL \na DEL \n")) << "a failure does not skip the other plugin";
  write("b.DEL.sh", R"(echo '{"msg":"endpoint not found"}'; exit 1)");
  EXPECT_TRUE(network.detach_orphans().empty());
  EXPECT_FALSE(is_saved());
}

TEST_F(external_network_test, a_failed_add_whose_del_fails_too_is_eventually_dropped) {
  external_network network(config);
  fail("a.ADD");
  fail("a.DEL");
  EXPECT_EQ(network.attach(pod, "/ns").error().message(), "plugin type=\"a\" failed: broken");
  for (int attempt = 0; attempt < 3; ++attempt)
    EXPECT_EQ(network.detach_orphans().size(), 1u);
  EXPECT_FALSE(is_saved());
}

TEST_F(external_network_test, the_last_attempt_fails_only_for_a_pod_that_was_attached) {
  fail("a.DEL");
  ASSERT_TRUE(external_network(config).attach(pod, "/ns"));
  EXPECT_EQ(external_network(config).detach_orphans(true).size(), 1u);
  std::filesystem::remove(layout(config).attachment("s1") + "/result.json");
  EXPECT_TRUE(external_network(config).detach_orphans(true).empty());
  EXPECT_FALSE(is_saved());
}

TEST_F(external_network_test, a_result_needs_an_address) {
  write("b.ADD.sh", "echo {}; exit 0");
  EXPECT_EQ(external_network(config).attach(pod, "/ns").error().message(),
            "the plugins assigned no IP address to eth0");
  write("b.ADD.sh", "echo done; exit 0");
  EXPECT_FALSE(external_network(config).attach(pod, "/ns"));
}

TEST_F(external_network_test, a_plugin_that_hangs_is_killed) {
  write("a.ADD.sh", "exec sleep 60");
  const auto added = net::cni::add_chain(net::cni::plugins(dir), net::cni::load_network(dir).value(), {},
                                         std::chrono::milliseconds(50));
  EXPECT_EQ(added.error().message(), "plugin type=\"a\" failed: timed out");
}

TEST_F(external_network_test, readiness_needs_the_binaries_and_from_version_1_1_their_status) {
  const external_network network(config);
  fail("b.STATUS");
  const auto problem = [&] {
    const auto ready = network.check();
    return ready ? "" : ready.error().message();
  };
  EXPECT_EQ(problem(), "");
  use_version("1.1.0");
  EXPECT_EQ(problem(), "plugin type=\"b\" failed: broken");
  write("b.VERSION.sh", R"(echo '{"supportedVersions":["1.0.0"]}'; exit 0)");
  EXPECT_TRUE(problem().starts_with("the CNI plugin \"b\" does not support version 1.1.0"));
  std::filesystem::remove(dir + "/b");
  EXPECT_EQ(problem(), "the CNI plugin \"b\" is not installed in " + dir);
  EXPECT_FALSE(network.attach(pod, "/ns"));
  EXPECT_FALSE(is_saved());
}

} // namespace
} // namespace troupe::actors::runtime
