#include "net/registry/repository.hpp"
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::net::registry {
namespace {

namespace fs = std::filesystem;

struct hosts_test : testing::Test {
  fs::path root = fs::temp_directory_path() / ("hosts-test-" + std::to_string(::getpid()));
  void TearDown() override { fs::remove_all(root); }
  void write(const std::string& name, const std::string& text) {
    fs::create_directories((root / name).parent_path());
    std::ofstream(root / name) << text;
  }
  std::string urls(const std::string& registry) {
    auto found = hosts_of(registry, {(root / "own").string(), (root / "others").string()});
    if (!found) return "error: " + found.error().message();
    std::string out;
    for (auto& h : *found)
      out += h.settings.url + (h.mirror ? "* " : " ");
    return out;
  }
};

TEST_F(hosts_test, the_first_folder_that_tells_of_a_registry_counts) {
  EXPECT_EQ(urls("reg.test:5000"), "https://reg.test:5000/v2 ");
  write("others/_default/hosts.toml", "[host.\"http://any\"]");
  EXPECT_EQ(urls("reg.test:5000"), "http://any/v2* https://reg.test:5000/v2 ");
  write("others/reg.test:5000/hosts.toml", "[host.\"http://b\"]");
  EXPECT_EQ(urls("reg.test:5000"), "http://b/v2* https://reg.test:5000/v2 ");
  write("own/reg.test_5000_/hosts.toml", "server = \"http://c\"");
  EXPECT_EQ(urls("reg.test:5000"), "http://c/v2* ");
}

TEST_F(hosts_test, what_cannot_be_read_is_named) {
  write("own/a.test/hosts.toml", "server = [");
  EXPECT_NE(urls("a.test").find("a.test/hosts.toml: line 1"), std::string::npos) << urls("a.test");
  write("own/b.test/hosts.toml", "ca = \"none.pem\"");
  EXPECT_NE(urls("b.test").find("b.test/none.pem"), std::string::npos) << urls("b.test");
}

} // namespace
} // namespace troupe::net::registry
