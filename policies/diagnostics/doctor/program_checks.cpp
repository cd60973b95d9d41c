#include "policies/diagnostics/doctor/program_checks.hpp"
#include "policies/text/strings.hpp"

namespace troupe::policies::doctor {

findings check_programs(const std::string& bundle, const std::vector<program_facts>& programs) {
  std::vector<std::string> bundled, from_host, missing;
  for (const auto& each : programs) {
    if (each.path.empty())
      missing.push_back(each.name);
    else if (each.is_bundled)
      bundled.push_back(each.name);
    else
      from_host.push_back(each.path);
  }
  findings out;
  const auto list = [&](const std::string& heading, const std::vector<std::string>& items) {
    if (!items.empty()) out.push_back({"programs", verdict::passed, heading + ": " + text::join(items, ", ")});
  };
  list("From the bundle in " + bundle, bundled);
  list("From the host", from_host);
  list("Not installed", missing);
  return out;
}

finding check_authorities(const std::string& file, bool is_readable) {
  if (is_readable) return {"trust", verdict::passed, "The CA certificates are in " + file};
  return {"trust", verdict::warning,
          (file.empty() ? "This host has no CA certificates" : "Cannot read the CA certificates in " + file) +
              ", so image pulls over HTTPS can fail",
          "Install the package ca-certificates, or set SSL_CERT_FILE to your CA bundle."};
}

} // namespace troupe::policies::doctor
