#pragma once
#include "policies/cluster/join/placement_change.hpp"
#include "tools/troupe/master.hpp"
#include <cstdint>

namespace troupe::tools {

/// Prints the warnings of a response.
void print_response_warning(const api::json::object& response);

/// Returns true, and prints the progress, if the server waits for a store replica and the request should be repeated.
/// Throws a `command_error` once `timeout` has passed.
[[nodiscard]] bool keeps_waiting_for_store(const api_error& error, std::chrono::steady_clock::time_point started,
                                           std::chrono::seconds timeout);
inline constexpr std::chrono::seconds default_store_wait{300};

/// Calls /troupe/v1/components. A change may restart or remove the API server that it talks to, so it retries, and
/// fails over to the cluster's other API servers. Its methods throw a `command_error`.
class placement_client {
public:
  explicit placement_client(const cluster_choice& choice, std::chrono::seconds store_wait = default_store_wait);

  [[nodiscard]] api::json::object list();
  /// Returns the node's new generation.
  std::int64_t change(const policies::joining::placement_change& change);
  /// Waits until the node has applied the generation, and reports progress on standard error.
  void wait_for(const std::string& node, std::int64_t generation, std::chrono::seconds timeout);
  /// Sends a GET if `body` is empty, and otherwise a POST. `feature` names what a release without the path lacks.
  [[nodiscard]] api::json::object request(const std::string& path, const std::string& body, std::string_view feature,
                                          std::chrono::seconds retry_for);

private:
  [[nodiscard]] api::json::object request(const std::string& body);

  std::unique_ptr<api_client> client_;
  std::vector<endpoint> servers_; ///< The first is the one that the user chose.
  std::size_t current_ = 0;
  std::chrono::seconds store_wait_;
};

} // namespace troupe::tools
