#pragma once
#include "policies/text/error.hpp"
#include <chrono>
#include <functional>
#include <memory>
#include <string>

/// systemd-logind, the part that asks before the machine goes down.
namespace troupe::net::logind {

/// Holds a shutdown of the machine up as long as it lives.
class shutdown_delay {
public:
  struct options {
    std::chrono::seconds wanted{0}; ///< the longest that it may be held up
    /// Where the limit of all delays is raised if it is lower than that.
    std::string limit_file = "/etc/systemd/logind.conf.d/99-troupe.conf";
  };
  /// `told` is called on another thread: with true when the machine begins to go down, with false when it stays up
  /// after all; the next shutdown is held up again then. Fails where there is no such service.
  static error_or<std::unique_ptr<shutdown_delay>> begin(const options& wanted, std::function<void(bool)> told);
  ~shutdown_delay();
  /// The machine may go down now.
  void release();
  shutdown_delay(const shutdown_delay&) = delete;
  shutdown_delay& operator=(const shutdown_delay&) = delete;

private:
  struct parts;
  explicit shutdown_delay(std::unique_ptr<parts> p);
  std::unique_ptr<parts> parts_;
};

} // namespace troupe::net::logind
