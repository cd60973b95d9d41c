#pragma once
#include "policies/text/error.hpp"
#include <cstdint>
#include <map>
#include <string>

namespace troupe::policies::oci {

/// An exec session has a process on the node. Attach, log, port-forward and proxy sessions have only buffers.
enum class session_class : std::uint8_t { exec, stream };

/// Counts the open sessions of a node. One pod can have a quarter of them, so that it cannot lock out the others.
class session_limits {
public:
  static constexpr std::size_t exec_max = 256, streams_max = 4096, pod_share = 4;

  /// Counts the session, or fails with `limit_exceeded`.
  [[nodiscard]] error_or<> acquire(session_class kind, const std::string& pod);
  void release(session_class kind, const std::string& pod);

private:
  std::map<session_class, std::size_t> of_node_;
  std::map<std::pair<session_class, std::string>, std::size_t> of_pod_;
};

} // namespace troupe::policies::oci
