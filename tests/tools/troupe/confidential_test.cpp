#include "actors/process/restart.hpp"
#include "tools/troupe/confidential.hpp"
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>

namespace troupe::tools {

using actors::cluster::arguments_to_stay;

namespace {

using words = std::vector<std::string>;

/// What `ps` shows of a program with these arguments.
words shown(words arguments) {
  std::vector<char*> argv;
  for (auto& a : arguments)
    argv.push_back(a.data());
  hide_secrets(static_cast<int>(argv.size()), argv.data());
  return arguments;
}

TEST(confidential, arguments_show_no_secret) {
  EXPECT_EQ(shown({"troupe", "node", "--join", "key", "--detach"}),
            (words{"troupe", "node", "--join", "***", "--detach"}));
  EXPECT_EQ(shown({"troupe", "node", "--join=key"}), (words{"troupe", "node", "--join=***"}));
  EXPECT_EQ(shown({"troupe", "image", "pull", "x", "--password", "word"}),
            (words{"troupe", "image", "pull", "x", "--password", "****"}));
  EXPECT_EQ(shown({"troupe", "bench", "api", "--token", "abc"}), (words{"troupe", "bench", "api", "--token", "***"}));
}

TEST(confidential, what_is_no_secret_stays_readable) {
  const words all{"troupe", "node", "--join", "-", "--join-file", "/run/join", "--data-dir", "/d", "--join"};
  EXPECT_EQ(shown(all), all);
}

TEST(confidential, the_process_that_stays_is_told_nothing_about_joining) {
  EXPECT_EQ(arguments_to_stay({"troupe", "node", "--detach", "--join", "key", "--data-dir", "/d"}),
            (words{"troupe", "node", "--data-dir", "/d"}));
  EXPECT_EQ(arguments_to_stay({"troupe", "node", "--join=key", "--join-file=/f", "--roles", "worker"}),
            (words{"troupe", "node", "--roles", "worker"}));
  EXPECT_EQ(arguments_to_stay({"troupe", "node", "--join-file", "/f", "--detach"}), (words{"troupe", "node"}));
  EXPECT_EQ(arguments_to_stay({"troupe", "node", "--join"}), (words{"troupe", "node"}));
}

TEST(confidential, a_variable_is_gone_and_its_memory_overwritten) {
  ::setenv("TROUPE_TEST_SECRET", "key", 1);
  const auto* memory = std::getenv("TROUPE_TEST_SECRET");
  forget_variable("TROUPE_TEST_SECRET");
  EXPECT_EQ(std::getenv("TROUPE_TEST_SECRET"), nullptr);
  EXPECT_EQ(std::string(memory, 3), "***");
  forget_variable("TROUPE_TEST_SECRET"); // It need not be there.
}

TEST(confidential, a_file_that_everybody_may_read_is_refused) {
  namespace fs = std::filesystem;
  const auto file = fs::path(testing::TempDir()) / "troupe-secret";
  std::ofstream(file) << "key\n";
  fs::permissions(file, fs::perms::owner_read | fs::perms::others_read);
  const auto open = read_secret_file("--join-file", file, "use it to join the cluster");
  ASSERT_FALSE(open.has_value());
  EXPECT_EQ(open.error().message(), "--join-file: all users on this host can read " + file.string() +
                                        ", and use it to join the cluster: chmod 600 " + file.string());
  fs::permissions(file, fs::perms::owner_read | fs::perms::group_read);
  EXPECT_EQ(read_secret_file("--join-file", file, "").value_or("nothing"), "key");
  fs::permissions(file, fs::perms::owner_read | fs::perms::owner_write);
  std::ofstream(file) << "\xef\xbb\xbfkey\r\n";
  EXPECT_EQ(read_secret_file("--join-file", file, "").value_or("nothing"), "key") << "with a byte-order mark";
  fs::remove(file);
  EXPECT_FALSE(read_secret_file("--join-file", file, "").has_value());
}

} // namespace
} // namespace troupe::tools
