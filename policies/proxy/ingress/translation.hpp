#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/proxy/interface/routing_table.hpp"
#include <functional>
#include <set>

namespace troupe::policies::ingress {

/// What is wrong with an ingress. The rest of it is served.
struct problem {
  api::object_key ingress;
  std::string reason, message;
  auto operator<=>(const problem&) const = default;
};

struct translation {
  http_routes::routing_table table;
  std::set<problem> problems;
  std::set<api::object_key> services; ///< whose changes, and those of their slices, may change the table
  /// Who uses a certificate of the table, whose name is "<namespace>/<name>" of its Secret.
  std::map<std::string, std::set<api::object_key>> certificate_users;
};

/// Gives the bytes of base64 text.
using decoder = std::function<std::string(std::string_view)>;

/// The routes of all `served_copy`s. Where two ingresses claim the same, the older one gets it.
[[nodiscard]] translation translate(const api::object_table& served, const api::object_table& services,
                                    const api::object_table& slices, const decoder& decode, bool external_names = true);

/// The number of endpoints in all backends of one Ingress or Gateway route. Further backends get one endpoint each.
inline constexpr std::size_t route_endpoints_max = 20'000;
inline constexpr std::string_view too_many_endpoints =
    "the backends have more than 20000 endpoints in total, so some of them use only part of their endpoints";

/// Resolves references to Service ports. Each Service and its slices are read once. The tables must outlive it.
class service_lookup {
public:
  service_lookup(const api::object_table& all_services, const api::object_table& slices)
      : services_(all_services), slices_(slices) {}

  /// The TCP port with this name or decimal number; absent if the Service or the port does not exist.
  [[nodiscard]] corev1::service_port tcp_port(const api::object_key& service, std::string_view name_or_number);
  /// The endpoints of a port count toward the limit of `route`.
  [[nodiscard]] http_routes::backend backend_of(const api::object_key& service, corev1::service_port port,
                                                const std::string& route);
  [[nodiscard]] bool exhausted(const std::string& route) { return used_[route] >= route_endpoints_max; }

private:
  const api::object_table &services_, &slices_;
  std::map<api::object_key, std::map<std::string, corev1::service_port, std::less<>>> ports_;
  std::set<std::string> indexed_; ///< namespaces whose slices are in `slices_of_`
  std::map<api::object_key, std::vector<api::object_ptr>> slices_of_;
  std::map<api::object_key, services::backend_index> endpoints_;
  std::map<std::string, std::size_t> used_; ///< endpoints by route
};

} // namespace troupe::policies::ingress
