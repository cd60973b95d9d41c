#pragma once
#include "policies/api/json.hpp"
#include "policies/api/time.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// What the cloud controller and a provider say to each other; docs/reference/nodes.md#cloud-providers has the
/// documents.
namespace troupe::policies::cloud {

namespace json = boost::json;

namespace operation {
inline constexpr std::string_view describe = "describe", ensure_balancer = "ensureLoadBalancer",
                                  delete_balancer = "deleteLoadBalancer", list_balancers = "listLoadBalancers",
                                  get_instance = "getInstance", list_routes = "listRoutes",
                                  create_route = "createRoute", delete_route = "deleteRoute";
} // namespace operation

struct answer {
  json::object body;
  std::string error;                        ///< empty: it is done
  std::optional<api::duration> retry_after; ///< the provider wants no request for so long
  bool final = false;                       ///< the same request would fail again: it is not repeated
  [[nodiscard]] bool ok() const noexcept { return error.empty(); }
};

/// Takes any text. An answer that lacks what its operation is about is a failure, never an empty result.
[[nodiscard]] answer read_answer(std::string_view operation_name, std::string_view text);

/// What a provider says of itself.
struct provider_facts {
  std::string name;
  bool balancers = false, instances = false, routes = false;
  std::string balancer_class; ///< Services of this class are its own, beside those of none
  bool endpoints = false;     ///< it wants to know which nodes have endpoints of Services with the policy Local
  api::duration timeout = std::chrono::seconds(30);
  api::duration resync = std::chrono::seconds(60); ///< between two comparisons of all that it has; 0: none
};
[[nodiscard]] provider_facts facts_of(const json::object& description);

/// What `--cloud-provider` takes beside a URL. `external`: a node waits to be initialized, by whomever.
inline constexpr std::string_view builtin_provider = "builtin", no_provider = "none", external_provider = "external";

/// Where a provider in another process listens.
struct provider_url {
  bool tls = true;
  std::string host;
  std::uint16_t port = 443;
  std::string path; ///< empty, or with a slash in front and none behind
};

/// "https://host[:port][/path]". Answers decide about addresses and delete nodes, so "http://" is for loopback alone.
[[nodiscard]] error_or<provider_url> parse_provider_url(std::string_view text);

} // namespace troupe::policies::cloud
