#include "tests/actors/cluster/join/fixture.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::join {
namespace {

using testing::HasSubstr;

struct join_keys : join_fixture {
  void begin(const std::vector<std::string>& secrets) {
    cipher = std::make_shared<const storage::encryption::cipher>("root", secrets);
    start();
    put_record(host);
  }

  node_record host{.id = 1,
                   .name = "host1",
                   .control_plane = true,
                   .address = "10.0.0.1",
                   .link_port = 6440,
                   .api_port = 6443,
                   .keys = policies::cluster::key_status{}};
};

TEST_F(join_keys, only_an_authorized_user_starts_a_rotation_and_a_repeated_request_starts_no_second_one) {
  begin({"secret"});
  const std::string request = R"({"step":"add-ca","after":0})";
  EXPECT_EQ(as_nobody("POST", "keys", request).code, 403);
  EXPECT_EQ(as_node(host, "POST", "keys", request).code, 403);
  const auto first = as_master("POST", "keys", request);
  EXPECT_THAT(first.body, HasSubstr(R"("step":"add-ca","pending":["host1"])"));
  EXPECT_EQ(as_master("POST", "keys", request).body, first.body);
}

TEST_F(join_keys, the_ca_stays_while_encryption_keys_derive_from_it) {
  begin({});
  EXPECT_THAT(as_master("POST", "keys", R"({"step":"add-ca"})").body, HasSubstr("troupe rotate encryption-key"));
}

TEST_F(join_keys, a_server_with_older_keys_does_not_send_them) {
  begin({"secret"});
  const joining::renew_request request{.program = "0.1.0", .wants_keys = true, .oldest_keys = 1};
  EXPECT_EQ(as_node(host, "POST", "renew", joining::encode(request)).code, 503);
}

TEST_F(join_keys, a_worker_that_is_behind_gets_a_certificate_only_for_its_recorded_key) {
  begin({"secret"});
  auto worker = joined(request(token(), "worker", key)).node;
  const auto catch_up = [&](const certificates::key& holder) {
    const joining::renew_request wanted{.program = "0.1.0",
                                        .signing_request = certificates::make_signing_request(holder, "x").value(),
                                        .wants_keys = true};
    return as_nobody("POST", "catch-up", joining::encode(wanted));
  };
  EXPECT_EQ(catch_up(key).code, 409);
  worker.keys = policies::cluster::key_status{.reloads = true, .deferred = true};
  put_record(worker);
  EXPECT_THAT(as_master("GET", "keys").body, HasSubstr(R"("behind":["worker"])"));
  EXPECT_EQ(catch_up(ca.key).code, 401);
  const auto reply = joining::decode_renew_reply(catch_up(key).body).value();
  EXPECT_THAT(certificates::inspect(reply.certificate).value().organizations, testing::ElementsAre("system:nodes"));
  EXPECT_EQ(reply.authority_key + reply.service_account_key, "");
  worker.control_plane = true;
  put_record(worker);
  EXPECT_EQ(catch_up(key).code, 403);
  worker.removed = true;
  put_record(worker);
  EXPECT_THAT(catch_up(key).body, HasSubstr("removed"));
}

} // namespace
} // namespace troupe::actors::join
