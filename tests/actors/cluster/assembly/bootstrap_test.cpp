#include "actors/apiserver/operation.hpp"
#include "actors/cluster/assembly/bootstrap.hpp"
#include "tests/support/api_fixture.hpp"
#include "tests/support/problems.hpp"

namespace troupe::actors::cluster {
namespace {

using namespace std::chrono_literals;

struct busy_api_state {
  static inline const char* name = "busy_api";
};

using bootstrap_test = api_fixture;

TEST_F(bootstrap_test, a_create_that_is_rejected_with_429_is_retried) {
  start_api();
  int rejections = 3;
  const auto busy = own(sys.spawn([&](stateful<busy_api_state, apiserver::apiserver_actor::base>* me) {
    return apiserver::apiserver_actor::behavior_type{
        [&, me](call_atom, const shared<apiserver::call>& c) -> caf::result<shared<apiserver::reply>> {
          if (c->what == apiserver::verb::create && rejections-- > 0)
            return share(apiserver::failed(api::too_many_requests("too many requests")));
          return me->delegate(api, call_atom::value, c);
        }};
  }));
  const auto other_directory = own(sys.spawn(directory::directory));
  actors::notify(other_directory, offer_atom::value, std::string("apiserver"),
                 caf::actor_cast<caf::strong_actor_ptr>(busy));
  own(sys.spawn(bootstrap, cluster_config{}, other_directory, [] {}, env, nullptr, trusted_authorities{}));
  pass(100ms); // The start waits for these retries.
  EXPECT_LT(rejections, 0);
  EXPECT_EQ(call(apiserver::get(apiserver::admin(), namespaces, {"", "kube-system"})).code, 200);
}

TEST_F(bootstrap_test, the_api_service_may_be_created_between_the_read_and_the_create) {
  start_api();
  ASSERT_TRUE(call(apiserver::create(apiserver::admin(), services, kubernetes_service(cluster_config{}))).ok());
  int hidden = 0;
  const auto late = own(sys.spawn([&](stateful<busy_api_state, apiserver::apiserver_actor::base>* me) {
    return apiserver::apiserver_actor::behavior_type{
        [&, me](call_atom, const shared<apiserver::call>& c) -> caf::result<shared<apiserver::reply>> {
          if (c->what != apiserver::verb::get || c->resource != "services" || c->name != "kubernetes")
            return me->delegate(api, call_atom::value, c);
          ++hidden;
          return me->delegate(api, call_atom::value,
                              apiserver::get(apiserver::admin(), services, {"default", "missing"}));
        }};
  }));
  const auto other_directory = own(sys.spawn(directory::directory));
  actors::notify(other_directory, offer_atom::value, std::string("apiserver"),
                 caf::actor_cast<caf::strong_actor_ptr>(late));
  cluster_config config;
  config.node_ip = "192.0.2.1";
  own(sys.spawn(bootstrap, config, other_directory, [] {}, env, nullptr, trusted_authorities{}));
  pass(100ms);
  EXPECT_EQ(hidden, 1);
  EXPECT_FALSE(lists_problem(sys, "DefaultObjectRejected"));
}

} // namespace
} // namespace troupe::actors::cluster
