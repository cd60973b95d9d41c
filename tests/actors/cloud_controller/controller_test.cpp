#include "actors/cloud_controller/controller.hpp"
#include "actors/cloud_controller/remote_provider.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/cloud_controller/balancer.hpp"
#include "policies/cloud_controller/instance.hpp"
#include "tests/support/api_fixture.hpp"
#include <fmt/format.h>

namespace troupe::actors::cloud {
namespace {

using namespace std::chrono_literals;
namespace json = api::json;
namespace operation = rules::operation;

/// A cloud that goes wrong by chance, and unlike the example provider lets late requests undo newer ones.
struct unreliable_cloud {
  std::mt19937 chance;
  unsigned trouble_percent = 0;
  std::map<std::string, json::object> balancers, routes;
  std::set<std::string> instances;
  std::size_t requests = 0, addresses = 0;
  bool throttles = false;

  json::object carry_out(std::string_view asked, const json::object& request, bool halfway) {
    auto text = [&](api::path where) { return std::string(api::string_at(request, where)); };
    auto items = [](auto& all) {
      json::array out;
      for (auto& [key, each] : all)
        out.push_back(each);
      return json::object{{"items", out}};
    };
    if (asked == operation::describe)
      return object(R"({"name":"test","loadBalancers":true,"instances":true,"routes":true,"timeoutSeconds":1,
                        "resyncSeconds":3})");
    if (asked == operation::list_balancers) return items(balancers);
    if (asked == operation::list_routes) return items(routes);
    if (asked == operation::get_instance)
      return {{"exists", instances.contains(text({"name"}))}, {"providerID", "test://" + text({"name"})}};
    if (asked == operation::create_route) routes[text({"destination"})] = request;
    if (asked == operation::delete_route) routes.erase(text({"destination"}));
    if (asked == operation::delete_balancer && !halfway) balancers.erase(text({"id"}));
    if (asked != operation::ensure_balancer) return {};
    auto& one = balancers[text({"id"})];
    if (one.empty())
      one = {{"id", text({"id"})},
             {"namespace", "a"},
             {"name", text({"service", "metadata", "name"})},
             {"hostname", fmt::format("lb{}.example", ++addresses)}};
    one["version"] = halfway ? "" : text({"version"});
    one["ports"] = halfway ? json::value() : *api::find(request, {"service", "spec", "ports"});
    return object(fmt::format(R"({{"ingress":[{{"hostname":"{}"}}]}})", api::string_at(one, {"hostname"})));
  }
  static json::object object(const std::string& text) { return json::parse(text).as_object(); }
};

struct unreliable_state {
  static inline const char* name = "unreliable_cloud";
};
caf::behavior unreliable_provider(stateful<unreliable_state>* self, const std::shared_ptr<unreliable_cloud>& cloud) {
  return {[=](call_atom, const std::string& asked, const std::string& request) -> caf::result<std::string> {
            ++cloud->requests;
            const auto trouble = cloud->chance() % 100 < cloud->trouble_percent ? 1 + cloud->chance() % 4 : 0;
            if (cloud->throttles || trouble == 1) return std::string(R"({"error":"slow down","retryAfterSeconds":1})");
            if (trouble == 2) {
              self->after("late_request", std::chrono::milliseconds(1000 + cloud->chance() % 4000),
                          [=] { cloud->carry_out(asked, json::parse(request).as_object(), false); });
              return self->make_response_promise<std::string>();
            }
            auto answer = cloud->carry_out(asked, json::parse(request).as_object(), trouble == 3);
            return trouble == 0 ? json::serialize(answer) : std::string(R"({"error":"it may have happened"})");
          },
          [](watch_atom, const caf::actor&) {}};
}

struct cloud_cluster : api_fixture {
  std::shared_ptr<unreliable_cloud> cloud = std::make_shared<unreliable_cloud>();
  const apiserver::resource_path nodes{"", "v1", "nodes"};
  controller_actor running;

  cloud_cluster() {
    start_api();
    actors::notify(dir, offer_atom::value, roles::cloud_provider.name(),
                   caf::actor_cast<caf::strong_actor_ptr>(own(sys.spawn(unreliable_provider, cloud))));
    elect_another();
  }
  ~cloud_cluster() override { running = nullptr; }
  void TestBody() override {}
  void elect_another() {
    if (running) caf::anon_send_exit(running, caf::exit_reason::kill);
    running = own(sys.spawn(controller, env, dir, controller_config{"c", "10.244.0.0/16"}));
  }
  void add_service(const std::string& name) {
    call(apiserver::create(apiserver::admin(), services,
                           object(R"({"apiVersion":"v1","kind":"Service","metadata":{"namespace":"a","name":")" + name +
                                  R"("},"spec":{"type":"LoadBalancer","ports":[{"port":80}]}})")));
  }
  void change(const std::string& name, const std::string& patch) {
    call(apiserver::merge_patch(apiserver::admin(), services, {"a", name}, object(patch)));
  }
  void add_node(unsigned long number) {
    const auto name = fmt::format("n{}", number);
    cloud->instances.insert(name);
    call(apiserver::create(
        apiserver::admin(), nodes,
        object(fmt::format(
            R"({{"apiVersion":"v1","kind":"Node","metadata":{{"name":"{}"}},"spec":{{"podCIDR":"10.244.{}.0/24",
            "taints":[{{"key":"{}","effect":"NoSchedule"}}]}}}})",
            name, number, rules::uninitialized_taint))));
  }
  void do_something() {
    const auto number = cloud->chance() % 4;
    const auto name = fmt::format("s{}", number);
    switch (cloud->chance() % 10) {
    case 0:
      return void(call(apiserver::remove(apiserver::admin(), services, {"a", name})));
    case 1:
      return change(name, R"({"spec":{"type":"NodePort"}})");
    case 2:
      return change(name, R"({"spec":{"type":"LoadBalancer"}})");
    case 3:
      return change(name, fmt::format(R"({{"spec":{{"ports":[{{"port":{}}}]}}}})", 1 + cloud->chance() % 99));
    case 4:
      return change(name, R"({"metadata":{"finalizers":null}})");
    case 5:
      return elect_another();
    case 6:
      return add_node(number);
    case 7:
      return void(cloud->instances.erase(fmt::format("n{}", number)));
    default:
      return add_service(name);
    }
  }
  void expect_order() {
    std::size_t wanted = 0, routed = 0;
    for (auto& service : call(apiserver::list(apiserver::admin(), services)).items) {
      const bool balanced = policies::services::is_balanced(*service);
      EXPECT_FALSE(service->deleting());
      EXPECT_EQ(rules::has_cleanup_finalizer(*service), balanced);
      if (!balanced) continue;
      ++wanted;
      auto& made = cloud->balancers[std::string(service->uid())];
      EXPECT_EQ(made["ports"], service->spec().at("ports"));
      EXPECT_EQ(made["hostname"], policies::services::ingress_of(*service).document().at(0).at("hostname"));
    }
    EXPECT_EQ(cloud->balancers.size(), wanted);
    for (auto& node : call(apiserver::list(apiserver::admin(), nodes)).items) {
      const bool has_instance = cloud->instances.contains(std::string(node->name()));
      EXPECT_EQ(rules::has_taint(*node, rules::uninitialized_taint), !has_instance) << node->name();
      EXPECT_EQ(!rules::network_patch(*node, true, {}), has_instance) << node->name();
      routed += has_instance;
    }
    EXPECT_EQ(cloud->routes.size(), routed);
  }
};

TEST(cloud_controller, whatever_goes_wrong_the_cloud_ends_with_what_the_cluster_wants) {
  const auto* told = std::getenv("TROUPE_SEEDS");
  for (int seed = 0; seed < (told ? std::stoi(told) : 10); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    cloud_cluster c;
    c.cloud->chance.seed(static_cast<unsigned>(seed));
    c.cloud->trouble_percent = 40;
    for (int step = 0; step < 60; ++step) {
      c.do_something();
      c.pass(std::chrono::milliseconds(c.cloud->chance() % 600));
    }
    c.cloud->trouble_percent = 0;
    c.pass(75s);
    c.expect_order();
  }
}

TEST(cloud_controller, a_cloud_that_throttles_is_left_alone_and_holds_back_deletion) {
  cloud_cluster c;
  for (int n = 0; n < 20; ++n)
    c.add_service(fmt::format("s{}", n));
  c.pass(1s);
  EXPECT_EQ(c.cloud->addresses, 20u);
  c.cloud->throttles = true;
  c.cloud->requests = 0;
  for (int n = 0; n < 20; ++n)
    c.call(apiserver::remove(apiserver::admin(), c.services, {"a", fmt::format("s{}", n)}));
  c.pass(5s);
  EXPECT_LE(c.cloud->requests, 6 * controller_config{}.in_work_max);
  EXPECT_EQ(c.call(apiserver::list(apiserver::admin(), c.services)).items.size(), 20u);
  c.cloud->throttles = false;
  c.pass(5s);
  c.expect_order();
  EXPECT_EQ(std::pair(c.cloud->addresses, c.cloud->balancers.size()), (std::pair<std::size_t, std::size_t>(20, 0)));
}

TEST(remote_provider, pages_of_proxies_are_failures) {
  EXPECT_EQ(answer_of_http(502, "", "<html>"), R"({"error":"the provider responded with HTTP status 502"})");
  EXPECT_EQ(answer_of_http(503, "7", R"({"error":"busy"})"), R"({"error":"busy","retryAfterSeconds":7})");
  EXPECT_FALSE(rules::read_answer(operation::delete_balancer, answer_of_http(404, "", "{}")).ok());
  EXPECT_EQ(rules::read_answer(operation::describe, answer_of_http(429, "", "")).retry_after, 1s);
}

TEST(cloud_conflict, the_controller_backs_off_when_another_one_keeps_writing_the_status) {
  cloud_cluster c;
  c.add_service("s");
  c.pass(1s);
  const auto foreign = c.object(R"({"status":{"loadBalancer":{"ingress":[{"hostname":"other.example"}]}}})");
  const auto is_restored = [&] {
    const auto service = c.call(apiserver::get(apiserver::admin(), c.services, {"a", "s"})).object;
    return policies::services::ingress_of(*service)[0].hostname() == "lb1.example";
  };
  int restored = 0;
  for (int i = 0; i < 50; ++i) {
    c.call(apiserver::merge_patch(apiserver::admin(), c.services, {"a", "s"}, foreign, "status"));
    c.pass(100ms);
    restored += is_restored();
  }
  EXPECT_LT(restored, 20);
  EXPECT_EQ(health::problems_of(c.sys).at(0).subject, "services/a/s");
  c.pass(90s);
  EXPECT_TRUE(is_restored());
  EXPECT_TRUE(health::problems_of(c.sys).empty());
}

} // namespace
} // namespace troupe::actors::cloud
