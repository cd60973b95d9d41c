#include "net/process/fd.hpp"
#include "net/process/log_output.hpp"
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <gtest/gtest.h>
#include <sstream>

namespace troupe::net::process {
namespace {

struct log_output_test : testing::Test {
  std::string directory = fmt::format("{}troupe-log-output-test-{}/", testing::TempDir(), ::getpid());

  void SetUp() override { std::filesystem::create_directories(directory); }
  void TearDown() override { std::filesystem::remove_all(directory); }

  fd create(const std::string& name, const std::string& text, int flags = O_APPEND) const {
    fd file(::open((directory + name).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0600));
    EXPECT_EQ(::write(file.number(), text.data(), text.size()), std::ssize(text));
    return file;
  }
  std::string content(const std::string& name) const {
    std::ostringstream text;
    text << std::ifstream(directory + name).rdbuf();
    return text.str();
  }
};

TEST_F(log_output_test, two_files_keep_the_latest_lines) {
  for (const int flags : {O_APPEND, O_TRUNC}) {
    const auto file = create("troupe.log", "", flags);
    log_output output(file.number(), 8);
    for (int i = 100; i < 109; ++i)
      EXPECT_EQ(output.write(fmt::format("{}\n", i)), "");
    EXPECT_EQ(content("troupe.log.1"), "106\n107\n");
    EXPECT_EQ(content("troupe.log"), "108\n");
  }
}

TEST_F(log_output_test, only_the_end_of_an_oversized_log_is_kept) {
  const auto file = create("troupe.log", std::string(1000, 'a') + "\nlast\n");
  EXPECT_EQ(log_output(file.number(), 8).write("new\n"), "");
  EXPECT_EQ(content("troupe.log.1") + content("troupe.log"), "last\nnew\n");
}

TEST_F(log_output_test, the_earlier_content_of_another_file_stays) {
  const auto file = create("shared.txt", "from another process\n");
  log_output output(file.number(), 8);
  for (const auto* line : {"one\n", "two\n", "three\n"})
    EXPECT_EQ(output.write(line), "");
  EXPECT_EQ(content("shared.txt"), "from another process\nthree\n");
  EXPECT_EQ(content("shared.txt.1"), "one\ntwo\n");
}

TEST_F(log_output_test, the_limit_holds_if_the_copy_fails) {
  std::filesystem::create_directories(directory + "troupe.log.1/obstacle");
  const auto file = create("troupe.log", std::string(999, 'a') + "\n");
  EXPECT_EQ(log_output(file.number(), 1000).write("new\n"), "");
  EXPECT_TRUE(content("troupe.log").starts_with("troupe: earlier lines of this log were discarded"));
}

TEST_F(log_output_test, a_full_disk_returns_the_lines) {
  const fd full(::open("/dev/full", O_WRONLY | O_CLOEXEC));
  EXPECT_EQ(log_output(full.number()).write("line\n"), "line\n");
}

} // namespace
} // namespace troupe::net::process
