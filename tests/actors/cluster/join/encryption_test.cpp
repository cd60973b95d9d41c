#include "actors/store/shards/shards.hpp"
#include "tests/actors/cluster/join/fixture.hpp"

namespace troupe::actors::join {
namespace {

namespace json = api::json;
namespace encryption = storage::encryption;

struct join_encryption : join_fixture {
  ~join_encryption() override {
    caf::anon_send_exit(keeper, caf::exit_reason::user_shutdown);
    keeper = nullptr;
    run();
  }
  void begin() {
    cipher = std::make_shared<const encryption::cipher>("secret");
    start();
    keeper = own(sys.spawn(shards::shards, env, dir, shards::shards_config{}));
    run();
  }
  void upgrade(bool knows) {
    put_record({1, "host1", true, true, "10.0.0.1", 6440, 6443, "10.244.0.0/24", "0.1.0", 0, false, knows});
  }
  json::object told(const answer& a) {
    EXPECT_EQ(a.code, 200) << a.body;
    auto value = json::parse(a.body);
    return value.is_object() ? value.get_object() : json::object{};
  }
  /// All steps through the Secrets; how many were not as they should be.
  std::int64_t pass_over(bool write) {
    std::int64_t stale = 0;
    json::value after = "";
    while (!after.is_null()) {
      auto s = told(as_master("POST", "store/encryption/step",
                              json::serialize(json::object{{"type", "secrets"}, {"after", after}, {"write", write}})));
      stale += api::int_at(s, {"stale"});
      after = s["next"];
    }
    return stale;
  }
  std::vector<store::mvcc::key_value_ptr> secrets() {
    store::mvcc::range_request all;
    all.keys = store::mvcc::key_range::prefix("/registry/secrets/");
    auto found = ask<shared<store::mvcc::range_response>>(shard, list_atom::value, share(std::move(all)));
    return found ? (*found)->kvs : std::vector<store::mvcc::key_value_ptr>();
  }
  shards::shards_actor keeper;
};

TEST_F(join_encryption, values_are_written_anew_with_each_key_and_back) {
  begin();
  upgrade(true);
  constexpr std::int64_t count = 120; // More than one step.
  for (std::int64_t i = 0; i < count; ++i)
    put({"", "secrets"}, "a", "s" + std::to_string(i), R"({"data":{"k":"v"}})");
  auto first = told(as_master("POST", "store/encryption", R"({"do":"enable"})"));
  EXPECT_EQ(json::serialize(first["types"]), R"(["secrets"])");
  EXPECT_EQ(pass_over(false), count);
  EXPECT_EQ(pass_over(true), count);
  EXPECT_EQ(pass_over(true), 0);
  for (auto& kv : secrets())
    EXPECT_EQ(encryption::key_of(*kv->value), api::string_at(first, {"key"})) << kv->key;
  auto same = told(as_master("POST", "store/encryption", R"({"do":"enable"})"));
  EXPECT_EQ(same["key"], first["key"]) << "to enable it twice changes nothing";
  auto second = told(as_master("POST", "store/encryption", R"({"do":"rotate"})"));
  EXPECT_NE(second["key"], first["key"]);
  EXPECT_EQ(pass_over(true), count);
  told(as_master("POST", "store/encryption", R"({"do":"disable"})"));
  EXPECT_EQ(pass_over(true), count);
  auto plain = secrets();
  ASSERT_EQ(plain.size(), static_cast<std::size_t>(count));
  for (auto& kv : plain)
    EXPECT_NE(kv->value->find(R"("data":{"k":"v"})"), std::string::npos) << *kv->value;
}

TEST_F(join_encryption, waits_for_nodes_of_older_versions) {
  begin();
  upgrade(false);
  auto refused = as_master("POST", "store/encryption", R"({"do":"enable"})");
  EXPECT_EQ(refused.code, 400);
  EXPECT_NE(message(refused).find("upgrade them first: host1"), std::string::npos) << refused.body;
  upgrade(true);
  told(as_master("POST", "store/encryption", R"({"do":"enable"})"));
  auto old = request(token(), "host2", key);
  old.control_plane = true;
  old.encryption = false;
  auto turned_away = as_nobody("POST", "join", joining::encode(old));
  EXPECT_EQ(turned_away.code, 400);
  EXPECT_NE(message(turned_away).find("too old for a control-plane node"), std::string::npos) << turned_away.body;
  old.control_plane = false;
  joined(old);
}

TEST_F(join_encryption, refuses_what_it_does_not_know) {
  begin();
  upgrade(true);
  EXPECT_EQ(as_master("POST", "store/encryption", R"({"do":"enable","types":["nonsense"]})").code, 400);
  EXPECT_EQ(as_master("POST", "store/encryption", R"({"do":"nonsense"})").code, 400);
  EXPECT_EQ(as_master("POST", "store/encryption/step", R"({"type":"nonsense"})").code, 400);
  EXPECT_EQ(as_nobody("POST", "store/encryption", R"({"do":"disable"})").code, 403);
}

} // namespace
} // namespace troupe::actors::join
