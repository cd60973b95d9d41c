#pragma once
#include "actors/runtime/interface/messages.hpp"
#include <functional>
#include <mutex>
#include <thread>

namespace troupe::actors::runtime {

/// Polls an external pod network. It has its own threads, because plugins can hang and must not delay the node status.
class network_monitor {
public:
  /// `check` returns why the network is not ready, and runs once before the constructor returns. `clean_up` is
  /// optional, runs at the start and then rarely, and returns errors for the log.
  explicit network_monitor(std::function<std::string()> check, std::function<std::vector<std::string>()> clean_up = {});

  /// Adds a fatal condition while the network is not ready. Does not block.
  void report(std::vector<condition>& conditions) const;

private:
  mutable std::mutex mutex_;
  std::string problem_;
  std::jthread checker_, cleaner_; ///< last, so that they stop first
};

} // namespace troupe::actors::runtime
