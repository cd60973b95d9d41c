#include "policies/runtime/interface/registry_hosts.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

using std::chrono::milliseconds;

TEST(registry_hosts, files_of_containerd_are_read) {
  auto found = parse_hosts(R"(
server = "https://registry-1.docker.io"   # a comment

[host."https://zzz.test"]
  capabilities = ["pull"]
  ca = "zzz.crt"
  dial_timeout = "1.5s"

[host."http://192.168.31.250:5000"]
  capabilities = ["pull", "resolve", "push"]
  skip_verify = true
  client = [["/etc/certs/client.cert", "client.key"], ["both.pem", ""]]
  [host."http://192.168.31.250:5000".header]
    x-custom = ["a", "b"]
    x-other = "c"

[host."https://harbor.test/v2/hub"]
  override_path = true
  ca = ["/a.pem", "b.pem"]
  client = "client.pem"
)",
                           "/certs/docker.io", "docker.io");
  ASSERT_TRUE(found) << found.error();
  ASSERT_EQ(found->size(), 4u);
  EXPECT_EQ((*found)[0], (registry_host{.url = "https://zzz.test/v2",
                                        .can_resolve = false,
                                        .ca_files = {"/certs/docker.io/zzz.crt"},
                                        .dial_timeout = milliseconds(1500)}));
  EXPECT_EQ((*found)[1], (registry_host{.url = "http://192.168.31.250:5000/v2",
                                        .skip_verify = true,
                                        .client_files = {{"/etc/certs/client.cert", "/certs/docker.io/client.key"},
                                                         {"/certs/docker.io/both.pem", ""}},
                                        .headers = {{"x-custom", "a"}, {"x-custom", "b"}, {"x-other", "c"}}}));
  EXPECT_EQ((*found)[2], (registry_host{.url = "https://harbor.test/v2/hub",
                                        .ca_files = {"/a.pem", "/certs/docker.io/b.pem"},
                                        .client_files = {{"/certs/docker.io/client.pem", ""}}}));
  EXPECT_EQ((*found)[3], (registry_host{.url = "https://registry-1.docker.io/v2"}));
}

TEST(registry_hosts, the_registry_itself_is_the_last_resort) {
  auto found = parse_hosts("[host.\"mirror.test\"]", "/", "reg.test");
  ASSERT_TRUE(found);
  EXPECT_EQ((*found)[0].url, "https://mirror.test/v2");
  EXPECT_EQ((*found)[1].url, "https://reg.test/v2");
  EXPECT_EQ(parse_hosts("skip_verify = true", "/", "reg.test")->at(0),
            (registry_host{.url = "https://reg.test/v2", .skip_verify = true}));
  EXPECT_EQ(own_host("docker.io").url, "https://registry-1.docker.io/v2");
  EXPECT_EQ(own_host("127.0.0.1:5000"), (registry_host{.url = "http://127.0.0.1:5000/v2", .guess_scheme = true}));
}

TEST(registry_hosts, mistakes_are_told) {
  EXPECT_EQ(parse_hosts("a = 1\nserver = [", "/", "reg.test").error().message().substr(0, 7), "line 2:");
  EXPECT_EQ(parse_hosts("capabilities = [\"fly\"]", "/", "reg.test").error().message(), "unknown capability fly");
  EXPECT_EQ(parse_hosts("dial_timeout = \"soon\"", "/", "reg.test").error().message(), "invalid dial_timeout \"soon\"");
}

TEST(registry_hosts, folders_and_dockers_files) {
  EXPECT_EQ(host_directories("reg.test:5000"),
            (std::vector<std::string>{"reg.test_5000_", "reg.test:5000", "_default"}));
  EXPECT_EQ(host_directories("docker.io"), (std::vector<std::string>{"docker.io", "_default"}));
  EXPECT_EQ(host_with_files("reg.test", "/d", {"a.crt", "b.cert", "b.key", "c.cert", "note"}),
            (registry_host{.url = "https://reg.test/v2",
                           .ca_files = {"/d/a.crt"},
                           .client_files = {{"/d/b.cert", "/d/b.key"}, {"/d/c.cert", ""}}}));
}

TEST(registry_hosts, mirrors_are_told_from_the_registry) {
  EXPECT_FALSE(is_mirror(own_host("docker.io"), "docker.io"));
  EXPECT_FALSE(is_mirror({.url = "http://reg.test:5000/v2"}, "reg.test:5000"));
  EXPECT_TRUE(is_mirror({.url = "http://reg.test/v2"}, "reg.test:5000"));
  EXPECT_TRUE(is_mirror({.url = "https://mirror.test/v2"}, "docker.io"));
}

} // namespace
} // namespace troupe::policies::oci
