#include "policies/cluster/certificate_expiry.hpp"
#include "policies/framework/health/problems/certificate_expiring.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::cluster {

node::component_failure expiry_problem(const certificate_expirations& certificates, api::time_point now) {
  constexpr std::chrono::days warning_period{90};
  std::vector<std::string> expiring;
  for (const auto& [name, expiration] : certificates)
    if (expiration < now + warning_period)
      expiring.push_back(fmt::format("pki/{}.crt {} at {}", name, expiration < now ? "expired" : "expires",
                                     api::format_time(expiration)));
  if (expiring.empty()) return {};
  return {health::certificate_expiring.reason, text::join(expiring, "; ")};
}

} // namespace troupe::policies::cluster
