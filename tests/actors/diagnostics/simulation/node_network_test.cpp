#include "actors/diagnostics/simulation/world.hpp"
#include "actors/framework/api_client/client.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::simulation {
namespace {

using namespace std::chrono_literals;

const apiserver::resource_path ingress_path{"networking.k8s.io", "v1", "ingresses"};

apiserver::reply answer_to(world& w, const apiserver::call_ptr& what) {
  std::optional<apiserver::reply> out;
  w.any_control_plane()->call(what, 10s,
                              [&](const apiserver::reply* r) { out = r ? *r : apiserver::reply{.code = 0}; });
  w.pass_until([&] { return out.has_value(); }, 15s);
  return out.value();
}

void make_object(world& w, const apiserver::resource_path& at, const std::string& kind, const std::string& name,
                 const std::string& spec) {
  auto body = api::json::parse(R"({"metadata": {"namespace": "default", "name": ")" + name +
                               R"(", "labels": {"app": "web"}}, "spec": )" + spec + "}")
                  .as_object();
  body["apiVersion"] = at.group.empty() ? at.version : at.group + "/" + at.version;
  body["kind"] = kind;
  ASSERT_TRUE(w.pass_until([&] { return w.any_control_plane()->ready(); }, 60s));
  // The default service account comes a little later.
  for (int i = 0; i < 50 && !answer_to(w, apiserver::create(apiserver::admin(), at, body)).ok(); ++i)
    w.pass(500ms);
}

TEST(node_network, wireguard_nodes_exchange_keys_and_keep_their_peers_after_a_crash) {
  world w({.seed = 1, .shape = {.control_plane = 1, .workers = 3}, .network = "wireguard"});
  const auto device = [&](std::uint64_t node) { return w.at(node)->services().wireguard; };
  const auto is_direct = [&](std::uint64_t from, std::uint64_t to) {
    auto peers = device(from).peers;
    const auto& peer = peers[device(to).public_key];
    return peer.allowed.size() == 2 && peer.received_bytes > 5; // Its probe address and its pod CIDR
  };
  const auto is_full_mesh = [&] { return is_direct(2, 3) && is_direct(3, 2) && is_direct(2, 4) && is_direct(4, 2); };
  EXPECT_TRUE(w.pass_until(is_full_mesh, 60s));
  w.crash(2, false);
  w.start(2);
  EXPECT_TRUE(w.pass_until(is_full_mesh, 60s));
}

TEST(node_network, workers_enforce_policies_and_serve_ingresses_also_after_a_crash) {
  world w({.seed = 1, .shape = {.control_plane = 1, .workers = 2}});
  for (std::uint64_t node : {2, 3})
    make_object(w, {"", "v1", "pods"}, "Pod", w.name(node),
                R"({"containers": [{"name": "c", "image": "web:1"}], "nodeName": ")" + w.name(node) + "\"}");
  make_object(w, {"", "v1", "services"}, "Service", "web", R"({"selector": {"app": "web"}, "ports": [{"port": 80}]})");
  make_object(w, {"networking.k8s.io", "v1", "networkpolicies"}, "NetworkPolicy", "inside",
              R"({"podSelector": {}, "ingress": [{"from": [{"podSelector": {}}]}]})");
  make_object(w, ingress_path, "Ingress", "web",
              R"({"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}})");
  auto knows_both_pods = [&] {
    auto& view = w.at(2)->services();
    return view.policy_layout && view.policy_layout->pods.size() == 1 && view.policy_sets.size() == 1 &&
           view.policy_sets.begin()->second.size() == 2 && view.http_routes &&
           view.http_routes->backends.begin()->second.endpoints.size() == 2;
  };
  EXPECT_TRUE(w.pass_until(knows_both_pods, 60s));
  w.crash(2, false);
  w.start(2);
  EXPECT_TRUE(w.pass_until(knows_both_pods, 60s));
  w.pass(2s);
  auto stored = answer_to(w, apiserver::get(apiserver::admin(), ingress_path, {"default", "web"}));
  auto* addresses = api::array_at(stored.object->status(), {"loadBalancer", "ingress"});
  EXPECT_TRUE(addresses && addresses->size() == 2) << *stored.object->encoded();
  EXPECT_TRUE(answer_to(w, apiserver::remove(apiserver::admin(), ingress_path, {"default", "web"})).ok());
  EXPECT_TRUE(w.pass_until([&] { return !w.at(2)->services().http_routes; }, 10s));
}

} // namespace
} // namespace troupe::actors::simulation
