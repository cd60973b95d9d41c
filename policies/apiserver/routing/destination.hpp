#pragma once
#include "policies/api/object_table.hpp"
#include <cstdint>
#include <string>
#include <tl/expected.hpp>
#include <vector>

/// Where the API server's own requests go: those to webhooks and to the servers of API services.
namespace troupe::policies::routing {

/// A server as an object names it: by its URL, or as a Service.
struct destination {
  std::string url;
  std::string ns, service, path;
  std::int64_t port = 443;
  std::string authorities;      ///< PEM; empty: those of the host
  bool unverified = false;      ///< any certificate will do
  bool as_front_proxy = false;  ///< the API server shows who it is, and so that it may speak for users
  std::string certificate, key; ///< PEM: what it shows instead, to a webhook that has a kubeconfig

  /// The name that the Service's certificate must have.
  [[nodiscard]] std::string server_name() const { return service + "." + ns + ".svc"; }
  /// As errors show it.
  [[nodiscard]] std::string text() const;
};

/// Of a WebhookClientConfig.
[[nodiscard]] destination destination_of(const api::json::object* client);
/// Of an APIService.
[[nodiscard]] destination destination_of(const api::object& api_service);

/// One server behind a Service.
struct service_end {
  std::string host; ///< an address, or the name behind an ExternalName
  std::uint16_t port = 0;
  std::string pod, pod_uid, node; ///< empty for what is no pod
};

/// Why there is none, as the condition of an APIService says it.
struct unreachable {
  std::string reason, message;
};

/// Those that are ready; at least one.
[[nodiscard]] tl::expected<std::vector<service_end>, unreachable>
ends_of(const destination& to, const api::object_table& services, const api::object_table& slices);

} // namespace troupe::policies::routing
