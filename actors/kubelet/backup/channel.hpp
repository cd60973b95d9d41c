#pragma once
#include "actors/framework/base/memory.hpp"
#include "net/http/message.hpp"
#include "net/http/responder.hpp"
#include "policies/api/json.hpp"
#include "policies/framework/command_error.hpp"
#include <atomic>
#include <deque>
#include <mutex>

namespace troupe::actors::kubelet {

inline constexpr const char* backup_memory_owner = "volume_backup";
/// The control plane stores no larger file.
inline constexpr std::size_t repository_file_bytes_max = std::size_t{64} << 20;

struct repository_request {
  net::http::request request{};
  net::http::responder responder{};
  memory_account memory{};
};

/// Connects the thread of a backup job and restic's HTTP server with the agent.
struct backup_channel {
  void report(std::string_view field, std::string_view value) {
    const std::lock_guard guard(mutex);
    status[field] = value;
  }
  void throw_if_canceled() const {
    if (canceled) throw command_error("the operation was canceled");
  }

  std::atomic<bool> canceled{false};
  std::mutex mutex; ///< Guards the members below
  api::json::object status;
  std::deque<repository_request> requests; ///< At most one for each of restic's connections
};

} // namespace troupe::actors::kubelet
