#include "actors/framework/base/fitness.hpp"
#include "actors/framework/base/memory.hpp"
#include "tests/support/api_fixture.hpp"
#include "tests/support/offline.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::apiserver {
namespace {

struct impaired_server_test : api_fixture {
  void SetUp() override { start_api(); }
  std::string readiness_text() {
    auto [pending, responder] = clients.open();
    auto exchange = std::make_shared<http_exchange>();
    exchange->responder = std::move(responder);
    exchange->request.method = "GET";
    exchange->request.path = "/readyz/host";
    auto peer = std::make_shared<net::http::peer>();
    peer->certificate = {true, true, "", "jane", {"system:masters"}, {}};
    exchange->request.peer = std::move(peer);
    entry->accept(std::move(exchange));
    entrance::end_burst();
    pass(std::chrono::milliseconds(200));
    clients.settle();
    return pending.got->body;
  }
  reply create_map(const std::string& name) {
    return call(create(admin(), config_maps, object(R"({"metadata":{"namespace":"a","name":")" + name + R"("}})")));
  }

  offline clients;
};

TEST_F(impaired_server_test, a_sole_node_is_ready_unless_its_disk_hangs) {
  impairment_flag full(env->fitness(), impairment::disk_full), hung(env->fitness(), impairment::disk_hung);
  full.set(true);
  EXPECT_EQ(readiness_text(), "ok");
  hung.set(true);
  EXPECT_THAT(readiness_text(), ::testing::HasSubstr("internal server error"));
  hung.set(false);
  EXPECT_EQ(readiness_text(), "ok");
}

TEST_F(impaired_server_test, a_lagging_server_is_not_ready_while_another_one_is_fit) {
  env->fitness()->set_ranking({.unfit = {}, .has_fit_server = true});
  impairment_flag lagging(env->fitness(), impairment::slow_network);
  lagging.set(true);
  EXPECT_THAT(readiness_text(), ::testing::HasSubstr("error: the network is too slow"));
  lagging.set(false);
  EXPECT_EQ(readiness_text(), "ok");
}

TEST_F(impaired_server_test, a_suspended_type_that_admission_needs_blocks_creation_but_not_deletion) {
  cache_guard unrelated, needed;
  unrelated.attach(env->memory(), "deployments.apps");
  std::ignore = unrelated.suspend({});
  ASSERT_EQ(create_map("first").code, 201);

  needed.attach(env->memory(), "resourcequotas");
  std::ignore = needed.suspend({});
  const auto rejected = create_map("second");
  EXPECT_EQ(rejected.code, 503);
  EXPECT_THAT(rejected.message(), ::testing::HasSubstr("admission needs resourcequotas"));
  EXPECT_EQ(call(remove(admin(), config_maps, {"a", "first"})).code, 200);
  needed.resume();
  EXPECT_EQ(create_map("second").code, 201);
}

} // namespace
} // namespace troupe::actors::apiserver
