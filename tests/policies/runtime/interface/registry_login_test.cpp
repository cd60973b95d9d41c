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

TEST(mirror_login_test, matches_the_host_port_and_path_of_the_mirror) {
  const std::vector<registry_login> all{{"m", "", ""}, {"m/hub", "", ""}, {"n:443", "", ""}, {"docker.io", "", ""}};
  EXPECT_EQ(mirror_login(all, "https://m:443/v2", "web"), &all[0]);
  EXPECT_EQ(mirror_login(all, "https://m/v2/hub", "web"), &all[1]);
  EXPECT_EQ(mirror_login(all, "https://n/v2", "web"), &all[2]);
  for (const auto* url : {"http://n/v2", "https://m:5000/v2", "https://other/v2"})
    EXPECT_EQ(mirror_login(all, url, "web"), nullptr) << url;
}

TEST(login_file_error_test, does_not_quote_credentials) {
  for (const auto* invalid : {R"({"auths": {"a": {"password": "hush")", R"({"auths": {"a": {"auth": "hush"}}})"}) {
    const auto checked = check_login_file(invalid, login_file::config_json);
    ASSERT_FALSE(checked);
    const auto& error = checked.error().message();
    EXPECT_NE(error, "");
    EXPECT_EQ(error.find("hush"), std::string::npos) << error;
  }
}

TEST(login_file_error_test, reports_only_malformed_files) {
  for (const auto* valid : {"", "{}", R"({"auths": {"a": {}}, "credsStore": "pass"})"})
    EXPECT_TRUE(check_login_file(valid, login_file::config_json)) << valid;
  for (const auto* invalid : {"{", R"({"auths": []})", R"({"auths": {"a": {"auth": "bWU="}}})"})
    EXPECT_FALSE(check_login_file(invalid, login_file::config_json)) << invalid;
}

TEST(registry_login, field_names_are_case_insensitive) {
  constexpr auto config = R"({"auths": {"a.test": {"Username": "a", "Password": "b"},
      "b.test": {"Auth": "YTpi", "identityToken": "t"}}})";
  EXPECT_EQ(users(config, "a.test/x"), "a:b ");
  EXPECT_EQ(users(config, "b.test/x"), "a:b :t ");
}

TEST(registry_login, an_identity_token_is_a_password_without_a_user) {
  constexpr auto config = R"({"auths": {"a.test": {"auth": "MDA6", "identitytoken": "t"},
      "b.test": {"identitytoken": "t"}, "c.test": {"auth": "YTpi", "identitytoken": "t"}}})";
  EXPECT_EQ(users(config, "a.test/x"), ":t ");
  EXPECT_EQ(users(config, "b.test/x"), ":t ");
  EXPECT_EQ(users(config, "c.test/x"), "a:b :t ");
}

} // namespace
} // namespace troupe::policies::oci
