#include "actors/process/admin_kubeconfig.hpp"
#include "net/user_files/text_file.hpp"
#include "policies/api/documents/document.hpp"
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::cluster {
namespace {

struct admin_kubeconfig_test : testing::Test {
  const std::string dir = testing::TempDir() + "/troupe-kubeconfig-" + std::to_string(getpid()), file = dir + "/config";
  const admin_access first{"11111111-a", "https://127.0.0.1:1", "ca 1", "certificate", "key"},
      second{"22222222-b", "https://127.0.0.1:2", "ca 2", "certificate", "key"};
  const std::string foreign = R"(apiVersion: v1
kind: Config
preferences: {colors: true}
clusters: [{name: work, cluster: {server: "https://work.example"}}]
contexts: [{name: work, context: {cluster: work, user: "007"}}]
users: [{name: "007", user: {exec: {command: login, args: ["1.10", "no"]}}}]
)";

  admin_kubeconfig_test() { std::filesystem::create_directories(dir + "/pki"); }
  ~admin_kubeconfig_test() override { std::filesystem::remove_all(dir); }
  static api::json::object parsed(const std::string& text) {
    return policies::documents::document::read(text).value().value().as_object();
  }
};

TEST_F(admin_kubeconfig_test, two_clusters_get_two_contexts_and_a_restart_keeps_the_users_choices) {
  auto config = parsed(foreign);
  EXPECT_EQ(merge_admin(config, first).name, "troupe");
  EXPECT_EQ(merge_admin(config, second).name, "troupe-22222222");
  EXPECT_EQ(config["current-context"], "troupe-22222222");
  config["contexts"].at(1).at("context").as_object()["namespace"] = "mine";
  const auto before = config;
  EXPECT_FALSE(merge_admin(config, first).is_current);
  EXPECT_EQ(config, before);
  remove_admin(config, first.cluster_id, first.authority_pem);
  EXPECT_EQ(merge_admin(config, second).name, "troupe-22222222");
  remove_admin(config, second.cluster_id, second.authority_pem);
  EXPECT_EQ(config, parsed(foreign));
}

TEST_F(admin_kubeconfig_test, a_file_keeps_its_entries_its_owner_and_its_symbolic_link) {
  std::ofstream(file) << foreign;
  std::ofstream(dir + "/pki/ca.crt") << first.authority_pem;
  std::filesystem::create_symlink(file, dir + "/link");
  const uid_t owner = geteuid() == 0 ? 65534 : geteuid();
  for (const auto& path : {dir, file})
    ASSERT_EQ(chown(path.c_str(), owner, getegid()), 0);
  ASSERT_TRUE(write_kubeconfigs(dir, dir + "/link", first));
  EXPECT_EQ(parsed(net::user_files::read_bytes(file).value())["contexts"].as_array().size(), 2U);
  EXPECT_EQ(parsed(net::user_files::read_bytes(dir + "/kubeconfig").value())["current-context"], "troupe");
  struct stat status{};
  ASSERT_EQ(stat(file.c_str(), &status), 0);
  EXPECT_EQ(status.st_uid, owner);
  EXPECT_EQ(status.st_mode & 0777, 0600U);
  ASSERT_TRUE(remove_from_kubeconfig(dir, first.cluster_id));
  EXPECT_EQ(parsed(net::user_files::read_bytes(file).value()), parsed(foreign));
}

TEST_F(admin_kubeconfig_test, a_file_that_is_not_a_kubeconfig_is_left_alone) {
  for (const std::string text : {"clusters: [", "some notes\n", "kind: Pod\n", "users: me\n"}) {
    std::ofstream(file) << text;
    EXPECT_FALSE(write_kubeconfigs(dir, file, first)) << text;
    EXPECT_EQ(net::user_files::read_bytes(file).value(), text);
  }
}

} // namespace
} // namespace troupe::actors::cluster
