#include "policies/controller_manager/service_account/account_token.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;
constexpr auto year = 24h * 365;
const api::group_resource some_pods{"", "pods"};

struct unused_token : testing::Test {
  world w;
  void SetUp() override {
    w.put(secrets_type, document("{'metadata':{'name':'s','namespace':'n','annotations':"
                                 "{'kubernetes.io/service-account.name':'robot'}},"
                                 "'type':'kubernetes.io/service-account-token'}"));
    w.put(accounts_type, document("{'metadata':{'name':'robot','namespace':'n'},'secrets':[{'name':'s'}]}"));
  }
  plan next() {
    return plan_unused_token({w.table(secrets_type), w.table(accounts_type), w.table(some_pods)}, {"n", "s"}, w.now);
  }
  void label(std::string_view name) {
    w.edit(secrets_type, {"n", "s"},
           [&](json::object& body) { api::set_at(body, {"metadata", "labels", name}, json::value(date_of(w.now))); });
  }
};

TEST_F(unused_token, what_nobody_uses_for_a_year_is_marked_and_goes_after_another) {
  EXPECT_EQ(next().requeue_after, api::duration(year));
  w.now += year - 24h;
  label(last_used_label);
  w.now += 48h;
  EXPECT_TRUE(next().idle());
  w.now += year;
  w.run(next());
  EXPECT_EQ(api::string_at(w.table(secrets_type).find({"n", "s"})->labels(), {invalid_since_label}), date_of(w.now));
  EXPECT_TRUE(next().idle());
  w.now += year;
  w.run(next());
  EXPECT_TRUE(w.table(secrets_type).empty());
}

TEST_F(unused_token, what_a_pod_mounts_or_somebody_made_stays) {
  w.now += 2 * year;
  w.put(some_pods, document("{'metadata':{'name':'p','namespace':'n'},'spec':{'volumes':[{'name':'v','secret':"
                            "{'secretName':'s'}}]}}"));
  EXPECT_TRUE(next().idle());
  w.table(some_pods).clear();
  EXPECT_FALSE(next().idle());
  w.put(accounts_type, document("{'metadata':{'name':'robot','namespace':'n'}}"));
  EXPECT_TRUE(next().idle()) << "the account does not list it: somebody wants it";
}

} // namespace

} // namespace troupe::policies::controllers
