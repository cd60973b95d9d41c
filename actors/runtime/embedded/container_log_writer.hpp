#pragma once
#include "net/process/fd.hpp"
#include "policies/runtime/interface/log_limits.hpp"
#include "policies/text/error.hpp"
#include <string>

namespace troupe::actors::runtime {

/// The process of container_log_writer.c for one container. conmon writes the log into a FIFO in the bundle, which the
/// writer reads and keeps locked. The writer outlives the node, and exits when conmon does. All calls block.
class container_log_writer {
public:
  explicit container_log_writer(std::string bundle) : bundle_(std::move(bundle)) {}

  [[nodiscard]] std::string pipe_path() const { return bundle_ + "/log"; }
  /// Returns a descriptor that keeps the writer alive. Close it after conmon has opened the FIFO.
  [[nodiscard]] error_or<net::process::fd> start(const std::string& log_path,
                                                 const policies::oci::log_limits& limits) const;
  /// The PID of the latest writer, which may have exited; 0 if the container has none.
  [[nodiscard]] std::uint32_t pid() const;
  /// False once the writer has stored the last line, or was killed.
  [[nodiscard]] bool is_writing() const;
  /// Waits for up to two seconds until the log of a container that has exited is complete.
  void await_last_line() const;

private:
  [[nodiscard]] std::string pid_path() const { return bundle_ + "/log-writer.pid"; }

  std::string bundle_;
};

} // namespace troupe::actors::runtime
