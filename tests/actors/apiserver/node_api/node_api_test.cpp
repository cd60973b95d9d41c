#include "actors/framework/api_client/client.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "actors/store/interface/problems.hpp"
#include "policies/framework/health/problems/quorum_lost.hpp"
#include "tests/actors/apiserver/node_api/fixture.hpp"

namespace troupe::actors::node_api {
namespace {

using namespace std::chrono_literals;
using policies::cluster::component;
using policies::cluster::component_set;

struct node_api_test : node_api_fixture {
  /// Returns the encoded objects in every cache that is offered and that responds.
  std::string readable(const role_players& api) {
    std::string out;
    for (const auto& [role, player] : api) {
      if (role.find("_cache/") == std::string::npos) continue;
      const auto cache = caf::actor_cast<watch_cache::watch_cache_actor>(player);
      if (const auto found =
              ask<shared<watch_cache::list_result>>(cache, list_atom::value, share(watch_cache::list_query{})))
        for (const auto& object : (*found)->items)
          out += *object->encoded();
    }
    return out;
  }
  void close() { kill(provider); }
};

struct fake_kubelet_state {
  static inline const char* name = "fake_kubelet";
};

caf::behavior fake_kubelet(stateful<fake_kubelet_state>*) {
  return {[](stats_atom) { return std::string("usage"); }, [](read_atom, const std::string&) { return 200; }};
}

// The authorization property for links, checked for every set of components that a host without keys can have.
TEST_F(node_api_test, a_host_reads_only_what_one_of_its_components_needs) {
  start();
  put(secrets, "a", "unused", R"({"data": {"key": "UNUSED"}})");
  put(secrets, "a", "mounted", R"({"data": {"key": "MOUNTED"}})");
  put(secrets, "a", "tls", R"({"data": {"tls.crt": "x", "tls.key": "TLSKEY"}})");
  put(pods, "a", "own", on("n1", {"mounted"}));
  put(pods, "a", "foreign", R"({"spec": {"nodeName": "n2", "hostname": "FOREIGN"}})");
  put(policies::ingress::classes_type, "", "c", R"({"spec": {"controller": "troupe.dev/ingress"}})");
  put(policies::ingress::ingresses_type, "a", "web",
      R"({"spec": {"ingressClassName": "c", "tls": [{"secretName": "tls"}]}})");
  const std::pair<std::string_view, component_set> readers[] = {
      {"UNUSED", {component::controller_manager}},
      {"MOUNTED", {component::controller_manager, component::kubelet}},
      {"TLSKEY", {component::controller_manager, component::ingress}},
      {"FOREIGN", {component::controller_manager, component::scheduler}}};
  const auto candidates = policies::cluster::component_table().subspan(2, 8);
  for (unsigned subset = 0; subset < 1U << candidates.size(); ++subset) {
    component_set components;
    for (std::size_t i = 0; i < candidates.size(); ++i)
      if ((subset >> i & 1U) != 0) components = components | component_set{candidates[i].id};
    const auto text = readable(open("n1", {}, to_text(components)));
    for (const auto& [word, allowed] : readers)
      EXPECT_EQ(text.find(word) != std::string::npos, components.has_any(allowed))
          << word << " with " << to_text(components);
    close();
  }
}

TEST_F(node_api_test, a_removed_component_keeps_its_rights_for_a_moment) {
  start();
  const auto before = open("n1", {}, "kubelet,scheduler");
  EXPECT_TRUE(assign("kubelet").contains("full_cache/pods"));
  pass(6s);
  EXPECT_FALSE(offered->contains("full_cache/pods"));
  EXPECT_EQ(offered->at("watch_cache/pods"), before.at("watch_cache/pods"));
  EXPECT_EQ(offered->at("apiserver"), before.at("apiserver"));
}

TEST_F(node_api_test, only_the_metrics_component_reads_another_kubelets_usage) {
  start();
  put({"", "nodes"}, "", "n2");
  const auto kubelet = own(sys.spawn(fake_kubelet));
  actors::notify(dir, offer_atom::value, std::string("kubelet/n2"), caf::actor_cast<caf::strong_actor_ptr>(kubelet));
  EXPECT_FALSE(open("n1", {}, "worker,scheduler").contains("kubelet/n2"));
  const auto relay = caf::actor_cast<caf::actor>(assign("controller-manager").at("kubelet/n2"));
  EXPECT_FALSE(ask<std::string>(relay, stats_atom::value));
  assign("metrics");
  EXPECT_EQ(ask<std::string>(relay, stats_atom::value), "usage");
  EXPECT_FALSE(ask<int>(relay, read_atom::value, std::string("/pods")));
  assign("dns");
  pass(6s);
  EXPECT_FALSE(offered->contains("kubelet/n2"));
  EXPECT_TRUE(assign("metrics").contains("kubelet/n2"));
  kill(kubelet);
  EXPECT_FALSE(offered->contains("kubelet/n2"));
}

TEST_F(node_api_test, the_controller_manager_sees_which_hosts_that_serve_traffic_are_linked) {
  start();
  const auto process = own(sys.spawn(fake_kubelet));
  actors::notify(dir, offer_atom::value, std::string("node/2"), caf::actor_cast<caf::strong_actor_ptr>(process));
  open("n1", {}, "scheduler");
  node_list members{{.id = 2, .name = "n2"}};
  members[0].place({component::proxy});
  actors::notify(provider, nodes_atom::value, share(std::move(members)));
  run();
  EXPECT_FALSE(offered->contains("node/2"));
  EXPECT_TRUE(assign("controller-manager").contains("node/2"));
  kill(process);
  EXPECT_FALSE(offered->contains("node/2"));
}

TEST_F(node_api_test, a_large_list_arrives_in_pages) {
  start();
  for (const auto* name : {"p", "q", "r"})
    put(pods, "a", name, on("n2"));
  const auto api = open("n1", {.page_bytes = 1}, "scheduler");
  const auto cache = caf::actor_cast<watch_cache::paged_cache_actor>(api.at("full_cache/pods"));
  const auto page = ask<shared<watch_cache::list_result>>(cache, list_atom::value, std::uint64_t{0});
  EXPECT_EQ(page ? (*page)->items.size() : 0, 1U);
  worker host(*this, pods, {.type = {}, .cache_role = "full_cache/pods", .paged = true});
  host.connect(api);
  EXPECT_EQ(host.names(), (list{"a/p", "a/q", "a/r"}));
}

TEST_F(node_api_test, a_watch_resumes_on_a_new_link_without_a_list) {
  start();
  put(services, "a", "kept");
  worker host(*this, services, {.type = {}, .resumes = true});
  host.connect(open("n1"));
  ASSERT_EQ(host.names(), list{"a/kept"});
  close();
  // A list would hide an object that came and went meanwhile.
  put(services, "a", "brief");
  erase(services, "a", "brief");
  put(services, "a", "new");
  host.connect(open("n1"));
  EXPECT_EQ(host.names(), (list{"a/kept", "a/new"}));
  EXPECT_EQ(host.changes, 4U);
}

TEST_F(node_api_test, a_watch_that_is_too_old_falls_back_to_a_list) {
  start();
  worker host(*this, services, {.type = {}, .resumes = true});
  host.connect(open("n1"));
  close();
  put(services, "a", "missed");
  kill(caf::actor_cast<caf::actor>(caches.at("services")));
  start_cache(services);
  host.connect(open("n1"));
  pass(2s);
  EXPECT_EQ(host.names(), list{"a/missed"});
}

TEST_F(node_api_test, a_failed_cache_is_replaced) {
  start();
  put(pods, "a", "x", on("n1"));
  kill(caf::actor_cast<caf::actor>(cache_of(open("n1"), "pods")));
  pass(1100ms);
  EXPECT_EQ(names(cache_of(*offered, "pods")), list{"a/x"});
}

TEST_F(node_api_test, a_host_without_a_quorum_withdraws_its_offers_and_the_node_keeps_its_pods) {
  start();
  put(pods, "a", "x", on("n1"));
  worker node(*this, pods);
  node.connect(open("n1"));
  const health::reporter member(*self.ptr());
  member.raise(store::quorum_problem(0));
  actors::notify(caf::actor_cast<caf::actor>(offered->at("apiserver")), call_atom::value,
                 apiserver::get(apiserver::node("n1"), {"", "v1", "pods"}, {"a", "x"}));
  pass(9s);
  EXPECT_TRUE(offered->empty());
  EXPECT_EQ(node.names(), list{"a/x"});
  member.clear_all(health::quorum_lost);
  pass(2s);
  EXPECT_TRUE(offered->contains("apiserver"));
  EXPECT_EQ(names(cache_of(*offered, "pods")), list{"a/x"});
}

TEST_F(node_api_test, the_periodic_check_repairs_only_an_informer_that_differs) {
  start();
  put(pods, "a", "x", on("n1"));
  worker node(*this, pods);
  node.connect(open("n1"));
  const auto check = [this] {
    sched.advance_time(8min);
    run();
  };
  check();
  EXPECT_TRUE(health::problems_of(sys).empty());

  const auto followed = caf::actor_cast<caf::abstract_actor*>(node.informer_handle);
  static_cast<informer::informer_state::self_pointer>(followed)->state.objects.clear();
  check();
  EXPECT_EQ(health::problems_of(sys).at(0).reason, "InformerInconsistent");
  EXPECT_EQ(node.names(), list{"a/x"});
}

} // namespace
} // namespace troupe::actors::node_api
