#pragma once
#include "net/process/process.hpp"
#include "policies/text/error.hpp"
#include <memory>

namespace troupe::net::process {

/// A child in its own session that is expected to exit when its standard input ends. That happens when this object is
/// destroyed or this process dies, so the child can clean up even after SIGKILL.
class companion {
public:
  [[nodiscard]] static error_or<std::unique_ptr<companion>> start(command_line argv, std::vector<std::string> env = {});
  companion(child process, fd socket) : child_(std::move(process)), socket_(std::move(socket)) {}
  companion(const companion&) = delete;
  companion& operator=(const companion&) = delete;
  /// Waits for the child to exit.
  ~companion();

  /// Blocks until the child prints a line. The result is empty at the end of its output.
  [[nodiscard]] std::string read_line() const;
  /// Kills the child if it prints nothing in time, so that a child that hangs or is stopped cannot block the caller.
  [[nodiscard]] std::string read_line_or_kill(std::chrono::milliseconds timeout) const;
  void write_line(const std::string& line) const;
  void close_input() const;

private:
  child child_;
  fd socket_;
};

} // namespace troupe::net::process
