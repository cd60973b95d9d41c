#include "actors/diagnostics/simulation/observer.hpp"
#include "actors/diagnostics/simulation/world.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/health/reporter.hpp"
#include <algorithm>
#include <gtest/gtest.h>

namespace troupe::actors::simulation {
namespace {

/// Node 1 is the only server, and node 2 is a worker. `snapshot` is a copy of the running, idle server.
struct server_copy_test : testing::Test {
  using seconds = std::chrono::seconds;

  void SetUp() override {
    ASSERT_TRUE(hosts.pass_until([this] { return hosts.next_to_join() == 0; }, seconds(60)));
    hosts.pass(seconds(30));
    snapshot = copy_of_server();
  }
  disk_image copy_of_server() {
    std::optional<disk_image> image;
    hosts.pass_until([&] { return (image = hosts.copy_disk(1)).has_value(); }, seconds(5));
    return std::move(image).value();
  }
  void start_server(disk_image image, const char* address) {
    hosts.replace_disk(1, std::move(image));
    hosts.wires().set_address(1, address);
    hosts.start(1);
    ASSERT_TRUE(hosts.pass_until([this] { return hosts.at(1) && hosts.at(1)->ready(); }, seconds(30)));
  }
  void create_services(const std::string& prefix, int count) {
    for (int i = 0; i < count; ++i) {
      const api::json::object service{{"apiVersion", "v1"},
                                      {"kind", "Service"},
                                      {"metadata", {{"name", prefix + std::to_string(i)}, {"namespace", "default"}}},
                                      {"spec", {{"type", "ExternalName"}, {"externalName", "example.com"}}}};
      int code = 0;
      hosts.at(1)->call(apiserver::create(apiserver::admin(), {"", "v1", "services"}, service), seconds(5),
                        [&code](const apiserver::reply* response) { code = response ? response->code : -1; });
      hosts.pass_until([&code] { return code != 0; }, seconds(10));
      ASSERT_EQ(code, 201);
    }
  }
  int services_on_worker(std::string_view prefix) {
    int count = 0;
    for (const auto& informer : informers_of(*hosts.at(2)))
      for (const auto& object : informer.objects)
        count += informer.type.resource == "services" && object->name().starts_with(prefix) ? 1 : 0;
    return count;
  }
  bool reports_outdated_server() {
    return std::ranges::any_of(health::problems_of(hosts.at(2)->system()),
                               [](const auto& each) { return each.reason == "ServerDataOutdated"; });
  }
  bool links_within(seconds limit) {
    return hosts.pass_until([this] { return hosts.at(2)->has_link_to(1); }, limit);
  }

  world hosts{{.shape = {.control_plane = 1, .workers = 1}}};
  std::optional<disk_image> snapshot;
};

TEST_F(server_copy_test, a_worker_rejects_a_copy_that_has_overtaken_it_and_returns_to_its_server) {
  create_services("lost", 1);
  hosts.pass(seconds(5));
  auto original = copy_of_server();
  hosts.crash(1, false);
  hosts.pass(seconds(1)); // The worker saves its position when the link closes.
  hosts.crash(2, false);
  // The copy writes and restarts elsewhere first, so it records its last address at a high revision.
  start_server(std::move(snapshot).value(), "192.0.2.10");
  create_services("other", 30);
  start_server(copy_of_server(), "192.0.2.11");
  hosts.start(2);
  EXPECT_FALSE(links_within(seconds(25)));
  EXPECT_TRUE(reports_outdated_server());

  start_server(std::move(original), "192.0.2.1");
  EXPECT_TRUE(links_within(seconds(25)));
  EXPECT_FALSE(reports_outdated_server());
}

TEST_F(server_copy_test, a_worker_follows_an_idle_server_that_crashes_and_moves) {
  start_server(copy_of_server(), "192.0.2.11");
  EXPECT_TRUE(links_within(seconds(25)));
}

TEST_F(server_copy_test, informers_drop_abandoned_objects_after_a_rollback_in_place) {
  // Both histories then skip the same reserved revisions, so the copy soon reuses those of the worker.
  start_server(copy_of_server(), "192.0.2.1");
  ASSERT_TRUE(links_within(seconds(25)));
  create_services("lost", 3);
  hosts.pass(seconds(1));
  ASSERT_EQ(services_on_worker("lost"), 3);

  hosts.pause(2, true);
  start_server(std::move(snapshot).value(), "192.0.2.1");
  create_services("other", 30);
  hosts.pause(2, false);
  hosts.pass(seconds(15));
  EXPECT_EQ(services_on_worker("lost"), 0);
  EXPECT_EQ(services_on_worker("other"), 30);
  for (const auto& problem : health::problems_of(hosts.at(2)->system()))
    EXPECT_NE(problem.reason, "InformerInconsistent");
}

} // namespace
} // namespace troupe::actors::simulation
