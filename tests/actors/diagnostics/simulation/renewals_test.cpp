#include "actors/diagnostics/simulation/world.hpp"
#include "actors/framework/api_client/client.hpp"
#include "tests/support/problems.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::simulation {
namespace {

using namespace std::chrono_literals;

/// An idle cluster in which an operator holds a Lease.
class renewing_cluster {
public:
  explicit renewing_cluster(std::uint32_t size, const char* lease_namespace = "default", std::uint32_t workers = 0)
      : hosts({.seed = size, .shape = {size, workers}}), namespace_(lease_namespace) {
    hosts.pass(15s);
    const api::json::object spec{{"holderIdentity", "a"}, {"leaseDurationSeconds", 15}, {"renewTime", time_text()}};
    lease = send(1, apiserver::create(apiserver::admin(), leases_, manifest("operator", spec))).object;
  }

  /// Renews the Lease every two seconds, and reads each renewal from every API server.
  void renew(std::uint64_t times) {
    for (std::uint64_t i = 0; i < times; ++i) {
      hosts.pass(2s);
      const auto response = update(1 + i % hosts.masters().size(), lease, "a");
      ASSERT_EQ(response.code, 200);
      lease = response.object;
      for (const auto node : hosts.masters())
        EXPECT_EQ(read(node)->revision(), lease->revision());
    }
  }
  apiserver::reply update(std::uint64_t node, const object_handle& from, const char* holder) {
    auto body = from->body();
    body["spec"].as_object()["holderIdentity"] = holder;
    body["spec"].as_object()["renewTime"] = time_text();
    return send(node, apiserver::update(apiserver::admin(), leases_, std::move(body)));
  }
  apiserver::reply create_another() {
    return send(1, apiserver::create(apiserver::admin(), leases_, manifest("other", {})));
  }
  apiserver::reply annotate_node(const char* value) {
    const apiserver::resource_path nodes{"", "v1", "nodes"};
    auto found = send(1, apiserver::get(apiserver::admin(), nodes, {"", hosts.name(hosts.size())}));
    if (found.code != 200) return found;
    auto body = found.object->body();
    auto& annotations = body["metadata"].as_object()["annotations"];
    (annotations.is_object() ? annotations.as_object() : annotations.emplace_object())["report"] = value;
    return send(1, apiserver::update(apiserver::admin(), nodes, std::move(body)));
  }
  object_handle read(std::uint64_t node) {
    for (int attempt = 0; attempt < 200; ++attempt, hosts.pass(100ms)) {
      const auto response = send(node, apiserver::get(apiserver::admin(), leases_, {namespace_, "operator"}));
      if (response.code == 200) return response.object;
    }
    throw std::runtime_error("the Lease cannot be read");
  }
  void fail_power(std::uint64_t first, std::uint64_t last) {
    for (auto node = first; node <= last; ++node)
      hosts.crash(node, /*silent=*/true);
    hosts.pass(100ms);
    for (auto node = first; node <= last; ++node)
      hosts.start(node);
  }
  [[nodiscard]] bool is_only_in_memory() const { return hosts.files(1)->state->current() < lease->revision(); }

  world hosts;
  object_handle lease;

private:
  [[nodiscard]] api::json::object manifest(const char* name, const api::json::object& spec) const {
    return {{"apiVersion", "coordination.k8s.io/v1"},
            {"kind", "Lease"},
            {"metadata", {{"name", name}, {"namespace", namespace_}}},
            {"spec", spec}};
  }
  [[nodiscard]] std::string time_text() const { return api::format_micro_time(hosts.at(1)->env()->now()); }
  apiserver::reply send(std::uint64_t node, const apiserver::call_ptr& request) {
    const auto response = std::make_shared<apiserver::reply>();
    response->code = -1;
    hosts.at(node)->call(request, 10s, [response](const apiserver::reply* received) {
      response->code = 0;
      if (received) *response = *received;
    });
    hosts.pass_until([&] { return response->code >= 0; }, 15s);
    return *response;
  }

  std::string namespace_;
  apiserver::resource_path leases_{"coordination.k8s.io", "v1", "leases"};
};

TEST(lease_renewals, stay_out_of_the_log_and_keep_their_revision_after_another_write) {
  for (const auto size : {1U, 3U}) {
    renewing_cluster idle(size);
    ASSERT_TRUE(idle.lease);
    idle.renew(35); // The history of the start is compacted meanwhile.
    const auto last_index = idle.hosts.files(size)->log->last_index().value;
    idle.renew(15);
    EXPECT_EQ(idle.hosts.files(size)->log->last_index().value, last_index);

    EXPECT_EQ(idle.create_another().code, 201);
    EXPECT_FALSE(idle.is_only_in_memory());
    idle.renew(4);
    EXPECT_TRUE(idle.is_only_in_memory());
    EXPECT_EQ(idle.update(1, idle.lease, "b").code, 200);
    idle.fail_power(1, size);
    EXPECT_EQ(api::string_at(idle.read(1)->spec(), {"holderIdentity"}), "b");
  }
}

TEST(lease_renewals, a_node_report_shares_its_sync_with_the_next_window_and_the_compaction) {
  for (const auto size : {1U, 3U}) {
    renewing_cluster idle(size, "default", /*workers=*/1);
    ASSERT_TRUE(idle.lease);
    idle.renew(60); // The burst of the start is forgotten after two minutes.
    const auto first = idle.annotate_node("first");
    ASSERT_EQ(first.code, 200);
    idle.hosts.pass(100ms);
    const auto last_index = idle.hosts.files(size)->log->last_index().value;
    idle.renew(25); // This is longer than the history is kept.
    EXPECT_EQ(idle.hosts.files(size)->log->last_index().value, last_index);

    const auto second = idle.annotate_node("second");
    ASSERT_EQ(second.code, 200);
    idle.renew(1);
    EXPECT_TRUE(idle.hosts.files(size)->state->compacted() >= first.object->revision());
    idle.fail_power(1, size);
    EXPECT_GT(idle.read(1)->revision(), idle.lease->revision());
  }
}

TEST(lease_renewals, a_surviving_member_does_not_renew_the_lease_of_a_node) {
  renewing_cluster idle(3, "kube-node-lease");
  ASSERT_TRUE(idle.lease);
  idle.renew(15);
  ASSERT_TRUE(idle.is_only_in_memory());
  idle.hosts.crash(1, /*silent=*/true); // The founder leads the store.
  idle.hosts.pass(5s);
  const auto recovered = idle.read(2);
  EXPECT_GT(recovered->revision(), idle.lease->revision());
  EXPECT_EQ(api::string_at(recovered->spec(), {"renewTime"}), api::string_at(idle.lease->spec(), {"renewTime"}));
}

TEST(lease_renewals, keep_testing_the_slow_disk_of_a_follower) {
  renewing_cluster idle(3);
  idle.hosts.set_limits(3, {.sync_time = 500ms});
  EXPECT_EQ(idle.create_another().code, 201);
  idle.hosts.pass(60s);
  EXPECT_TRUE(lists_problem(idle.hosts.at(3)->system(), "DiskSlow"));
}

TEST(lease_renewals, never_move_back_after_a_power_failure) {
  for (const auto size : {1U, 3U}) {
    renewing_cluster idle(size);
    ASSERT_TRUE(idle.lease);
    for (std::uint64_t node = 0; node <= size; ++node) { // 0 stands for all nodes.
      std::vector<object_handle> outdated;
      for (int i = 0; i < 15; ++i) {
        outdated.push_back(idle.lease);
        idle.renew(1);
      }
      ASSERT_TRUE(idle.is_only_in_memory());
      const auto restarted = node == 0 ? size : node;
      idle.fail_power(node == 0 ? 1 : node, restarted);

      // A candidate that saw an earlier record again would take the Lease while its holder still relies on it.
      const auto recovered = idle.read(restarted);
      EXPECT_GE(api::string_at(recovered->spec(), {"renewTime"}), api::string_at(idle.lease->spec(), {"renewTime"}));
      EXPECT_GE(recovered->revision(), idle.lease->revision() + (recovered->spec() == idle.lease->spec() ? 0 : 1));
      idle.hosts.pass(3s);
      for (const auto& seen : outdated)
        EXPECT_EQ(idle.update(restarted, seen, "b").code, 409);
      idle.lease = idle.read(restarted);
    }
  }
}

} // namespace
} // namespace troupe::actors::simulation
