#include "policies/apiserver/registry/host_rules.hpp"
#include <fmt/format.h>

namespace troupe::policies::kinds {

void check_time_zone(const host_questions& host, const api::json::object& body, api::field_errors& errors) {
  auto zone = api::string_at(body, {"spec", "timeZone"});
  if (!host.knows_zone || zone.empty() || host.knows_zone(zone)) return;
  errors.push_back({api::field_error_type::invalid, "spec.timeZone", fmt::format("\"{}\"", zone),
                    fmt::format("unknown time zone {}", zone)});
}

std::string unusable_key_pair(const host_questions& host, const api::json::object& body) {
  if (!host.pair_complaint || api::string_at(body, {"type"}) != "kubernetes.io/tls") return {};
  return host.pair_complaint(api::string_at(body, {"data", "tls.crt"}), api::string_at(body, {"data", "tls.key"}));
}

} // namespace troupe::policies::kinds
