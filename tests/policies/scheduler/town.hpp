#pragma once
#include "policies/scheduler/registry.hpp"
#include "tests/policies/scheduler/builders.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::scheduling {

/// Nodes a1, a2 in zone a and b1 in zone b, with pods that have labels.
struct town : testing::Test {
  cluster all;
  algorithm how{default_plugins()};
  std::mt19937_64 chance{1};

  void SetUp() override {
    for (std::string name : {"a1", "a2", "b1"})
      all.put_node(node_object({.name = name, .labels = R"({"host": ")" + name + R"(", "zone": ")" + name[0] + "\"}"}));
  }
  static pod_ptr labelled(std::string_view name, std::string_view labels, std::string_view spec = "{}") {
    auto made = pod(name, spec);
    auto body = made->object->body();
    api::set_at(body, {"metadata", "labels"}, from_json(labels));
    return make_pod_info(api::object::make(std::move(body)));
  }
  void run(std::string_view name, std::string_view labels, std::string node, std::string_view spec = "{}") {
    all.put_pod(labelled(name, labels, spec)->bound_to(std::move(node)));
  }
  /// The node for the pod, or why there is none.
  std::string place(const pod_ptr& p) {
    auto chosen = how.place(*p, all, chance);
    return chosen ? chosen->node : chosen.error().text();
  }
};

} // namespace troupe::policies::scheduling
