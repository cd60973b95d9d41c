#pragma once
#include "policies/proxy/hosts/host_table.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::traffic {

struct sample_cluster : testing::Test {
  std::vector<cluster::node_record> members;
  std::set<std::uint64_t> live;
  api::object_table nodes, leases;

  /// Adds a connected member with the address 192.0.2.<machine>. IDs start at 1.
  cluster::node_record& add(const std::string& name, int machine, std::string_view components) {
    auto& member = members.emplace_back();
    member.id = members.size();
    member.name = name;
    member.address = "192.0.2." + std::to_string(machine);
    member.place(cluster::known_components(components));
    live.insert(member.id);
    if (member.worker) report(member, {});
    return member;
  }

  /// Replaces the member's Node or Lease.
  void report(const cluster::node_record& member, const api::json::object& annotations) {
    api::json::object body;
    api::set_at(body, {"metadata", "name"}, api::json::value(member.name));
    api::set_at(body, {"metadata", "annotations"}, annotations);
    if (member.worker) {
      api::json::array addresses;
      addresses.push_back(api::json::object{{"type", "InternalIP"}, {"address", member.address}});
      api::set_at(body, {"status", "addresses"}, addresses);
      return nodes.put(api::object::make(std::move(body)));
    }
    api::set_at(body, {"metadata", "namespace"}, "kube-node-lease");
    api::set_at(body, {"metadata", "labels", "troupe.dev/host"}, "true");
    leases.put(api::object::make(std::move(body)));
  }

  static void disable(cluster::node_record& member, component c) {
    member.placed = cluster::placement{member.components(), {c}};
  }

  [[nodiscard]] host_table hosts() const { return host_table_of(members, live); }
  [[nodiscard]] host_reports reports() const { return {nodes, leases}; }

  static std::string summary(const controllers::plan& plan) {
    constexpr const char* verbs[] = {"create ", "update ", "delete "};
    std::string out;
    for (const auto& batch : plan.batches)
      for (const auto& step : batch)
        out.append(out.empty() ? "" : ", ").append(verbs[static_cast<int>(step.what)]).append(step.key.name);
    return out;
  }
};

} // namespace troupe::policies::traffic
