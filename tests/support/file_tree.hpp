#pragma once
#include "net/process/fd.hpp"
#include <array>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <gtest/gtest.h>
#include <map>
#include <random>
#include <sstream>
#include <sys/stat.h>
#include <sys/xattr.h>

/// For tests that copy or back up a directory.
namespace troupe::file_tree {

namespace fs = std::filesystem;

inline bool put(const fs::path& path, const std::string& data, off_t offset = 0) {
  const net::process::fd opened(::open(path.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW, 0644));
  return ::pwrite(opened.number(), data.data(), data.size(), offset) == std::ssize(data);
}

inline struct stat status_of(const fs::path& path) {
  struct stat status{};
  EXPECT_EQ(::lstat(path.c_str(), &status), 0) << path;
  return status;
}

inline std::string content(const fs::path& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

/// Returns the metadata and a hash of the content of each entry, by its relative path.
inline std::map<std::string, std::string> describe(const fs::path& root) {
  std::vector<fs::path> paths{root};
  paths.insert(paths.end(), fs::recursive_directory_iterator(root), {});
  std::map<std::string, std::string> all;
  for (const auto& path : paths) {
    const auto s = status_of(path);
    std::array<char, 16> note{};
    ::lgetxattr(path.c_str(), "user.note", note.data(), note.size() - 1);
    auto& text = all[path.lexically_relative(root)];
    text = fmt::format("{:o} {}:{} {} {}.{} {} ", s.st_mode, s.st_uid, s.st_gid, s.st_nlink, s.st_mtim.tv_sec,
                       s.st_mtim.tv_nsec, note.data());
    if (S_ISLNK(s.st_mode)) text += fs::read_symlink(path);
    if (S_ISREG(s.st_mode)) text += std::to_string(std::hash<std::string>()(content(path)));
  }
  return all;
}

inline void change_randomly(const fs::path& root, std::mt19937& random) {
  const auto pick = [&] {
    auto path = root;
    for (auto depth = random() % 2 + 1; depth > 0; --depth)
      path /= std::to_string(random() % 4);
    return path;
  };
  const auto path = pick(), other = pick();
  const auto size = random() % 600'000, offset = random() % 600'000;
  std::error_code ignored;
  switch (random() % 9) {
  case 0:
    fs::create_directory(path, ignored);
    break;
  case 1:
    fs::remove_all(path, ignored);
    break;
  case 2:
    fs::rename(path, other, ignored);
    break;
  case 3:
    fs::create_hard_link(path, other, ignored);
    break;
  case 4:
    fs::create_symlink("missing", path, ignored);
    break;
  case 5:
    fs::resize_file(path, size, ignored);
    break;
  default:
    put(path, std::string(size, static_cast<char>(random())), static_cast<off_t>(offset));
  }
}

} // namespace troupe::file_tree
