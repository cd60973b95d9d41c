#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::authorization {

/// Which right on a node a request to its kubelet needs: one of the subresources will do.
struct kubelet_request {
  std::string verb;                      ///< "get", "create", …
  std::vector<std::string> subresources; ///< of "nodes": "stats", "metrics", "pods", "proxy"
};
[[nodiscard]] kubelet_request kubelet_request_of(std::string_view method, std::string_view path);

/// What a kubelet says to who lacks it.
[[nodiscard]] std::string kubelet_refusal(std::string_view user, const kubelet_request& asked);

} // namespace troupe::policies::authorization
