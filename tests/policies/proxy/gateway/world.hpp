#pragma once
#include "policies/proxy/gateway/reconciliation.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::gateway {

/// A cluster with our class and the Service a/web, in which the controller's writes take effect.
struct gateway_world : testing::Test {
  gateway_world() {
    tables[classes_type].put(api::object::make(own_class()));
    put(services_type, "a/web", R"({"ports": [{"port": 80}]})");
  }
  void put(const api::group_resource& type, const std::string& key, const std::string& spec,
           const std::string& status = "{}") {
    auto slash = key.find('/');
    json::object body{{"spec", json::parse(spec)}, {"status", json::parse(status)}};
    body["metadata"] = json::object{{"namespace", key.substr(0, slash)},
                                    {"name", key.substr(slash + 1)},
                                    {"uid", key},
                                    {"generation", 1},
                                    {"creationTimestamp", api::format_time(now += std::chrono::seconds(1))}};
    tables[type].put(api::object::make(std::move(body)));
  }
  void put_gateway(const std::string& listeners, const std::string& more = "") {
    put(gateways_type, "a/g", R"({"gatewayClassName": "troupe", "listeners": [)" + listeners + "]" + more + "}");
  }
  void put_route(const std::string& key, const std::string& members, const std::string& status = "{}") {
    put(routes, key, R"({"parentRefs": [{"name": "g", "namespace": "a"}], )" + members + "}", status);
  }
  resolution resolve() {
    return under_test.resolve([this](const api::group_resource& type) -> auto& { return tables[type]; });
  }
  /// Until nothing is left to write. Services get a cluster IP and node ports.
  void settle() {
    for (int round = 0; round < 5; ++round) {
      auto steps = reconcile(resolve(), now += std::chrono::seconds(1));
      if (steps.empty()) return;
      for (auto& step : steps) {
        if (step.type == services_type) {
          auto& spec = api::ensure_object(step.body, {"spec"});
          spec["clusterIP"] = "10.96.0.9";
          for (auto& port : spec["ports"].as_array())
            port.as_object().emplace("nodePort", 30000 + api::int_at(port, {"port"}));
        }
        tables[step.type].put(api::object::make(std::move(step.body)));
      }
    }
    ADD_FAILURE() << "the controller does not come to rest";
  }
  /// "True Accepted", or "none".
  static std::string said(const json::value& status, std::string_view type) {
    for (auto& each : list_at(status, {"conditions"}))
      if (api::string_at(each, {"type"}) == type)
        return std::string(api::string_at(each, {"status"})) + ' ' + std::string(api::string_at(each, {"reason"}));
    return "none";
  }
  json::value gateway_status() {
    settle();
    return tables[gateways_type].find({"a", "g"})->status();
  }
  json::value listener_status(std::size_t place) { return gateway_status().at("listeners").at(place); }
  json::value parent_status(const api::object_key& route, std::size_t place = 0) {
    settle();
    return tables[routes].find(route)->status().at("parents").at(place);
  }

  const api::group_resource routes = route_kinds[0].type();
  const std::string http = R"({"name": "http", "protocol": "HTTP", "port": 80})";
  std::map<api::group_resource, api::object_table> tables;
  api::time_point now{};
  int checks = 0;
  resolver under_test{[this](const api::object& secret) {
    ++checks;
    return std::string(api::string_at(secret.spec(), {"wrong"}));
  }};
};

} // namespace troupe::policies::gateway
