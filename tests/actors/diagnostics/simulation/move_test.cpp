#include "actors/diagnostics/simulation/observer.hpp"
#include "actors/diagnostics/simulation/registry.hpp"
#include "actors/diagnostics/simulation/world.hpp"
#include "actors/framework/api_client/client.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::simulation {
namespace {

using namespace std::chrono_literals;
using cluster::component;
using cluster::component_set;
namespace json = api::json;

constexpr std::uint64_t api_host = 1, first_host = 2, second_host = 3;

/// Creates a ReplicaSet every 100 ms and measures the time until its pod is bound, which needs both the
/// controller-manager and the scheduler. Only one host has the component under test.
class graceful_move : public testing::TestWithParam<component> {
protected:
  graceful_move() { spdlog::set_level(std::getenv("TROUPE_LOG") ? spdlog::level::debug : spdlog::level::off); }
  ~graceful_move() override { spdlog::set_level(spdlog::level::info); }

  void SetUp() override {
    ASSERT_TRUE(world_.pass_until([&] { return world_.at(api_host)->ready(); }, 60s));
    pods_->listed = [](std::int64_t) {};
    pods_->changed = [this](const watch_cache::cached_event& event) {
      const auto& pod = event.after->body();
      const auto found = unbound_.find(api::string_at(pod, {"metadata", "labels", "app"}));
      if (found == unbound_.end() || api::string_at(pod, {"spec", "nodeName"}).empty()) return;
      slowest_ = std::max(slowest_, world_.now() - found->second);
      unbound_.erase(found);
    };
    follow(*world_.at(api_host), {"", "pods"}, 0, pods_);
    work_until([&] { return created_ > 0; });
    ASSERT_TRUE(world_.pass_until([&] { return unbound_.empty(); }, 60s)) << "the cluster does not run pods";
    slowest_ = {};
  }

  void work_until(const std::function<bool()>& done) {
    for (const auto deadline = world_.now() + 8s; !done(); world_.pass(100ms)) {
      ASSERT_LT(world_.now(), deadline);
      const auto name = fmt::format("web-{}", ++created_);
      const json::object labels{{"app", name}};
      const json::object pod{{"metadata", {{"labels", labels}}},
                             {"spec", {{"containers", {{{"name", "main"}, {"image", "web:1"}}}}}}};
      json::object set{{"apiVersion", "apps/v1"},
                       {"kind", "ReplicaSet"},
                       {"metadata", {{"name", name}, {"namespace", "default"}}},
                       {"spec", {{"selector", {{"matchLabels", labels}}}, {"template", pod}}}};
      unbound_[name] = world_.now();
      world_.at(api_host)->call(apiserver::create(apiserver::admin(), {"apps", "v1", "replicasets"}, std::move(set)),
                                1s, [this](const apiserver::reply* reply) { failed_ += !reply || !reply->ok(); });
    }
  }

  /// Adds or removes the component, and waits until the host has done so.
  void change(std::uint64_t node, std::string_view verb) {
    const auto body = fmt::format(R"({{"node": "{}", "{}": ["{}"]}})", world_.name(node), verb,
                                  policies::cluster::info_of(GetParam()).name);
    ask_registrar(*world_.at(api_host), {"POST", "components", body}, 5s, [](const join::answer* response) {
      EXPECT_TRUE(response && response->code == 200) << (response ? response->body : "no response");
    });
    work_until([&] { return world_.at(node)->applied().components.has(GetParam()) == (verb == "add"); });
  }

  std::map<std::string, moment, std::less<>> unbound_; ///< The creation time of each ReplicaSet without a bound pod
  std::shared_ptr<follower_listener> pods_ = std::make_shared<follower_listener>();
  moment slowest_{0};
  int created_ = 0, failed_ = 0;
  world world_{{.shape = {.control_plane = 1, .workers = 2},
                .placement = {policies::cluster::control_plane_components - component_set{GetParam()},
                              component_set{GetParam(), component::dns}, policies::cluster::worker_components}}};
};

TEST_P(graceful_move, interrupts_work_for_less_than_a_second_and_fails_no_request) {
  for (const auto& [from, to] : {std::pair(first_host, second_host), std::pair(second_host, api_host)}) {
    change(to, "add");
    change(from, "remove");
    work_until([&, end = world_.now() + 1s] { return world_.now() >= end; });
  }
  EXPECT_TRUE(world_.pass_until([&] { return unbound_.empty(); }, 1s)) << unbound_.size() << " pods are not bound";
  EXPECT_LT(std::chrono::duration_cast<std::chrono::milliseconds>(slowest_).count(), 1'000);
  EXPECT_EQ(failed_, 0);
  for (const auto node : {api_host, first_host, second_host})
    EXPECT_EQ(world_.life(node), 1U) << "a host restarted";
}

INSTANTIATE_TEST_SUITE_P(of, graceful_move, testing::Values(component::scheduler, component::controller_manager),
                         [](const auto& test) { return test.index == 0 ? "scheduler" : "controller_manager"; });

} // namespace
} // namespace troupe::actors::simulation
