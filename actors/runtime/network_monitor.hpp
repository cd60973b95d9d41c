#pragma once
#include "actors/runtime/embedded/io_thread.hpp"
#include "actors/runtime/interface/messages.hpp"
#include "policies/text/error.hpp"
#include <atomic>
#include <functional>
#include <optional>

namespace troupe::actors::runtime {

/// Polls an external pod network. It has its own threads, because plugins can hang and must not delay the node status.
class network_monitor {
public:
  /// `check` returns why the network is not ready, and runs once before the constructor returns. `clean_up` is
  /// optional, runs at the start and then rarely, and returns errors for the log.
  explicit network_monitor(std::function<error_or<>()> check, std::function<std::vector<std::string>()> clean_up = {});

  /// Adds a fatal condition while the network is not ready. Does not block.
  void report(std::vector<condition>& conditions) const;

private:
  std::atomic<std::shared_ptr<const error_or<>>> last_check_;
  std::optional<io_thread> checker_, cleaner_; ///< last, so that they stop first
};

} // namespace troupe::actors::runtime
