#pragma once
#include "net/process/fd.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <sys/types.h>

namespace troupe::actors::cluster {

/// Holds `<data-dir>/lock`, so that two processes never share a data directory.
class data_dir_lock {
public:
  [[nodiscard]] static error_or<data_dir_lock> take(const std::string& data_dir);
  /// Restores a lock file that was deleted, replaced or overwritten. Returns whether it was.
  [[nodiscard]] error_or<bool> repair(const std::string& data_dir);

private:
  explicit data_dir_lock(net::process::fd file) : file_(std::move(file)) {}
  net::process::fd file_;
};

/// Returns the process that holds the lock of a data directory, if any.
[[nodiscard]] std::optional<pid_t> running_in(const std::string& data_dir);

/// Calls `is_done` now, after each change of `file`, and at short intervals. Returns whether it became true in time.
bool await_lock_file(const std::string& file, std::chrono::milliseconds timeout, const std::function<bool()>& is_done);

} // namespace troupe::actors::cluster
