#pragma once
#include "policies/api/object.hpp"
#include "policies/text/address.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::network_policy {

inline services::ip_address ip(std::string_view text) { return services::parse_address(text).value_or(0); }

/// Has the label "app", and a port "http".
inline api::object_ptr pod(std::string_view ns, std::string_view name, std::string_view app, std::string_view address,
                           int http = 8080) {
  return api::object::parse(fmt::format(R"({{"metadata": {{"namespace": "{}", "name": "{}", "labels": {{"app": "{}"}}}},
    "spec": {{"containers": [{{"ports": [{{"name": "http", "containerPort": {}}}]}}]}}, "status": {{"podIP": "{}"}}}})",
                                        ns, name, app, http, address));
}

inline api::object_ptr team_namespace(std::string_view name, std::string_view team) {
  return api::object::parse(fmt::format(R"({{"metadata": {{"name": "{}", "labels": {{"team": "{}"}}}}}})", name, team));
}

inline api::object_ptr policy_object(std::string_view spec, std::string_view name = "p", std::string_view ns = "shop") {
  return api::object::parse(
      fmt::format(R"({{"metadata": {{"namespace": "{}", "name": "{}"}}, "spec": {}}})", ns, name, spec));
}

} // namespace troupe::policies::network_policy
