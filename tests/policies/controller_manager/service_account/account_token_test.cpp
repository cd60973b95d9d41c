#include "policies/api/trust_anchors.hpp"
#include "policies/controller_manager/service_account/account_token.hpp"
#include "policies/text/base64.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

struct account_token : testing::Test {
  world w;
  std::string certificate = "CA";
  const std::function<std::string(const api::object&, std::string_view)> make = [](auto& account, auto secret) {
    return "token of " + std::string(account.uid()) + " in " + std::string(secret);
  };

  void SetUp() override {
    w.put(secrets_type, document("{'metadata':{'name':'s','namespace':'n','annotations':"
                                 "{'kubernetes.io/service-account.name':'robot'}},"
                                 "'type':'kubernetes.io/service-account-token'}"));
  }
  void add_account(std::string_view uid) {
    auto body = document("{'metadata':{'name':'robot','namespace':'n'}}");
    body["metadata"].as_object()["uid"] = uid;
    w.put(accounts_type, std::move(body));
  }
  plan next() {
    return plan_account_token({w.table(secrets_type), w.table(accounts_type), certificate, make}, {"n", "s"}, w.now);
  }
  std::string value(std::string_view member) {
    auto secret = w.table(secrets_type).find({"n", "s"});
    if (!secret) return "gone";
    const auto decoded = text::decode_base64(api::string_at(secret->body(), {"data", member}));
    EXPECT_TRUE(decoded) << member << " is not base64";
    return decoded.value_or("");
  }
};

TEST_F(account_token, a_secret_is_filled_once) {
  add_account("u1");
  w.run(next());
  EXPECT_EQ(value("token"), "token of u1 in s");
  EXPECT_EQ(value("ca.crt"), "CA");
  EXPECT_EQ(value("namespace"), "n");
  EXPECT_TRUE(next().idle());
  w.edit(secrets_type, {"n", "s"}, [](json::object& body) { body["data"].as_object().erase("ca.crt"); });
  w.run(next());
  EXPECT_EQ(value("ca.crt"), "CA");
}

TEST_F(account_token, api_servers_at_different_rotation_steps_do_not_fight) {
  const auto old = trust::certificate_pem("old"), fresh = trust::certificate_pem("next");
  add_account("u1");
  for (const auto& bundle : {old, fresh + old}) {
    certificate = bundle;
    w.run(next());
    EXPECT_EQ(value("ca.crt"), bundle);
    certificate = old + fresh;
    EXPECT_TRUE(next().idle());
  }
}

TEST_F(account_token, it_goes_with_its_account_and_not_before) {
  auto p = next();
  EXPECT_TRUE(p.idle()) << "the account may be seen a little later";
  ASSERT_EQ(p.requeue_after, api::duration(10s));
  add_account("u1");
  w.run(next());
  add_account("u2");
  w.run(next());
  EXPECT_EQ(value("token"), "gone") << "another account of that name is not its account";
  SetUp();
  w.table(accounts_type).clear();
  w.now += 10s;
  w.run(next());
  EXPECT_EQ(value("token"), "gone");
}

} // namespace

} // namespace troupe::policies::controllers
