#include "net/user_files/text_file.hpp"
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>

namespace troupe::net::user_files {
namespace {

using namespace std::string_view_literals;

struct text_file : testing::Test {
  std::string path = testing::TempDir() + "troupe-text-file";
  ~text_file() override { std::filesystem::remove(path); }
  std::string with(std::string_view bytes) const {
    std::ofstream(path, std::ios::binary) << bytes;
    return path;
  }
};

TEST_F(text_file, is_text_whatever_program_saved_it) {
  constexpr auto wide = "\xff\xfe \0k\0e\0y\0\r\0\n\0"sv;
  EXPECT_EQ(read_text(with(wide)), " key\r\n");
  EXPECT_EQ(read_word(with(wide)), "key");
  EXPECT_EQ(read_pem(with(wide)), " key\r\n");
  EXPECT_EQ(read_pem(with("Subject: M\xfcller\n")), "Subject: M\xfcller\n") << "around a certificate";
  EXPECT_EQ(read_word(with("M\xfcller\n")).error().message(),
            path + ": line 1, column 2: the byte fc is not valid UTF-8; save the file as UTF-8");
}

TEST_F(text_file, names_what_cannot_be_read) {
  EXPECT_EQ(read_bytes("/nowhere/a").error().message(), "/nowhere/a: No such file or directory");
  EXPECT_EQ(read_bytes("/").error().message(), "/: Is a directory");
  EXPECT_EQ(read_bytes(with("12345"), 5), "12345");
  EXPECT_EQ(read_bytes(path, 4).error().message(), path + ": the file is larger than 4 bytes");
  EXPECT_FALSE(read_bytes("/dev/zero")) << "what has no end";
}

} // namespace
} // namespace troupe::net::user_files
