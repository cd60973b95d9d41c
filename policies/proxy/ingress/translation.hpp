#pragma once
#include "policies/api/object_table.hpp"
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

} // namespace troupe::policies::ingress
