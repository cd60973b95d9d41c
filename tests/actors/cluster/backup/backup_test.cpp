#include "actors/framework/base/inspect.hpp"
#include "tests/actors/backup/scene.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::backup {
namespace {

using testing::HasSubstr;
const apiserver::user admin{"admin", "", {"system:masters"}, {}}, somebody{"jane", "", {"system:authenticated"}, {}},
  keeper_of_stores{"joe", "", {"system:authenticated"}, {}};

api::status refused_status() {
  api::status s;
  s.code = 403;
  s.message = "no role for it";
  return s;
}

struct backup_test : scene {
  backup_test() {
    start();
    backup_config c;
    c.identity = {{"id", "10.244.0.0/16", "10.96.0.0/16", "10.96.0.10", "cluster.local"}, "0.1.0", "CA", "CAKEY", "SA"};
    c.session.ahead_bytes = 1;
    c.answer = [this](const apiserver::http_exchange_ptr&) { return clients.emplace_back(std::make_shared<client>()); };
    it = own(sys.spawn(backup, env, dir, std::move(c)));
    run();
  }
  ~backup_test() override { it = nullptr; }
  std::shared_ptr<client> get(const apiserver::user& who, std::string query = {}, std::string method = "GET") {
    auto x = std::make_shared<apiserver::http_exchange>();
    x->request.method = std::move(method);
    x->request.path = "/troupe/v1/store/snapshot";
    x->request.query = std::move(query);
    if (who.name != somebody.name) x->allowed = {};
    else x->allowed = api::failure(refused_status());
    self->send(it, http_atom::value, x, who);
    run();
    return clients.back();
  }
  static policies::joining::cluster_identity identity_in(client& c) {
    storage::backup::reader r(from(c.bytes));
    return *policies::joining::decode_cluster_identity(r.open()->about);
  }
  std::vector<std::shared_ptr<client>> clients;
  backup_actor it;
};

TEST_F(backup_test, is_for_masters_whatever_roles_say) {
  EXPECT_EQ(get(somebody)->refused.code, 403);
  EXPECT_THAT(clients.back()->refused.message, HasSubstr("no role for it"));
  EXPECT_EQ(get(keeper_of_stores)->refused.code, 403);
  EXPECT_THAT(clients.back()->refused.message, HasSubstr("membership in system:masters"));
  EXPECT_EQ(get(admin, "", "POST")->refused.code, 405);
  EXPECT_TRUE(get(admin)->begun);
}

TEST_F(backup_test, has_the_keys_of_the_cluster_unless_they_are_not_wanted) {
  auto with = get(admin), without = get(admin, "keys=False");
  for (int i = 0; i < 100 && !(with->finished && without->finished); ++i) {
    with->drain();
    without->drain();
    run();
  }
  EXPECT_EQ(identity_in(*with).authority_key, "CAKEY");
  EXPECT_FALSE(identity_in(*without).has_keys());
  EXPECT_EQ(identity_in(*without).authority, "CA");
}

TEST_F(backup_test, gives_two_away_at_a_time) {
  put({"", "configmaps"}, "a", "large", R"({"data":")" + std::string(600'000, 'x') + "\"}");
  auto first = get(admin), second = get(admin);
  EXPECT_EQ(get(admin)->refused.code, 429);
  EXPECT_THAT(ask<std::string>(it, inspect_atom::value).value_or(""), HasSubstr(R"("sessions":{"count":2,)"));
  first->on_closed();
  run();
  EXPECT_TRUE(get(admin)->begun);
}

} // namespace
} // namespace troupe::actors::backup
