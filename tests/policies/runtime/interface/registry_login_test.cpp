#include "policies/runtime/interface/registry_login.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

TEST(registry_login, places_cover_images_as_in_kubernetes) {
  EXPECT_TRUE(covers("reg.test", "reg.test/a/b"));
  EXPECT_TRUE(covers("reg.test/a", "reg.test/a/b"));
  EXPECT_FALSE(covers("reg.test/b", "reg.test/a/b"));
  EXPECT_TRUE(covers("*.reg.test", "eu.reg.test/a"));
  EXPECT_FALSE(covers("*.reg.test", "reg.test/a"));
  EXPECT_FALSE(covers("*.test", "eu.reg.test/a")) << "a wildcard stands for one part";
  EXPECT_TRUE(covers("*.*.test:5000/x", "eu.reg.test:5000/x/y"));
  EXPECT_FALSE(covers("reg.test", "reg.test:5000/a")) << "a port must be named";
  EXPECT_TRUE(covers("reg?.test", "reg1.test/a"));
}

std::string users(std::string_view json, std::string_view image, login_file form = login_file::config_json) {
  std::string out;
  for (auto& login : logins_for(parse_logins(json, form), image))
    out += login.user + ":" + login.password + " ";
  return out;
}

TEST(registry_login, files_of_docker_are_read) {
  constexpr auto config = R"({"auths":{"https://index.docker.io/v1/":{"auth":"YTpi"},
      "http://reg.test:5000/v2/":{"username":"u","password":"p:q"},"reg.test/team":{"auth":"dDpx"},
      "reg.test":{"username":"r","password":"s"},"empty.test":{},"odd.test":{"auth":"?"}},"credsStore":"x"})";
  EXPECT_EQ(users(config, "busybox"), "a:b ");
  EXPECT_EQ(users(config, "docker.io/library/busybox:1"), "a:b ");
  EXPECT_EQ(users(config, "reg.test:5000/x@sha256:" + std::string(64, '0')), "u:p:q ");
  EXPECT_EQ(users(config, "reg.test/team/x"), "t:q r:s ") << "the longest place first";
  EXPECT_EQ(users(config, "reg.test/other"), "r:s ");
  EXPECT_EQ(users(config, "empty.test/x") + users(config, "odd.test/x") + users(config, "none.test/x"), "");
  EXPECT_EQ(users(R"({"reg.test":{"auth":"dDpx"}})", "reg.test/x", login_file::dockercfg), "t:q ");
  EXPECT_EQ(users("no json", "reg.test/x") + users("[]", "reg.test/x") + users(config, "No Name"), "");
}

} // namespace
} // namespace troupe::policies::oci
