#pragma once
#include "net/process/fd.hpp"
#include <string>

namespace troupe::actors::runtime {

/// A temporary directory of an image store. It is locked while this object lives, and removed with it.
class work_directory {
public:
  explicit work_directory(const std::string& store);
  ~work_directory();
  work_directory(const work_directory&) = delete;
  work_directory& operator=(const work_directory&) = delete;
  [[nodiscard]] const std::string& path() const { return path_; }

  /// Removes the directories that crashed processes left.
  static void remove_abandoned(const std::string& store);

private:
  std::string parent_, name_, path_;
  net::process::fd lock_;
};

} // namespace troupe::actors::runtime
