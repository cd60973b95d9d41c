#pragma once
#include "net/process/fd.hpp"
#include "policies/apiserver/audit/rotation.hpp"
#include "policies/text/error.hpp"
#include <filesystem>

namespace troupe::actors::audit {

/// The destination of the audit log.
class line_sink {
public:
  virtual ~line_sink() = default;
  /// Writes whole lines. May block.
  virtual error_or<> write(std::string_view lines, api::time_point now) = 0;
};

/// A file that only its owner can read, and that is rotated when it is full. The path "-" means standard output.
class log_file final : public line_sink {
public:
  log_file(std::filesystem::path path, policies::audit::rotation limits) : path_(std::move(path)), limits_(limits) {}

  /// Also creates the directory if it is missing.
  error_or<> open();
  error_or<> write(std::string_view lines, api::time_point now) override;

private:
  [[nodiscard]] bool is_standard_output() const { return path_ == "-"; }
  [[nodiscard]] std::filesystem::path directory() const { return path_.has_parent_path() ? path_.parent_path() : "."; }
  [[nodiscard]] tl::unexpected<error> system_failure(std::string_view action) const;
  error_or<> rotate(api::time_point now);
  void delete_expired_backups(api::time_point now) const;

  std::filesystem::path path_;
  policies::audit::rotation limits_;
  net::process::fd file_;
  std::uint64_t size_ = 0;
};

} // namespace troupe::actors::audit
