#include "policies/api/json_fields.hpp"
#include <gtest/gtest.h>

namespace troupe::api {
namespace {

struct declared_peer {
  std::string name;
  bool ready = true;
  std::uint64_t restarts = 0;
  std::vector<std::string> roles;
};

constexpr auto declared_status_fields = [](auto& peer, auto field) {
  field("ready", peer.ready);
  field.count("restarts", peer.restarts);
};

constexpr auto declared_peer_fields = [](auto& peer, auto field) {
  field.write_only("version", 1);
  field("name", peer.name);
  field.nested("status", peer, declared_status_fields);
  field.omit_empty("roles", peer.roles);
};

std::string rewritten_peer(std::string_view input) {
  const auto peer = decode_fields<declared_peer>(parse_or_null(input), declared_peer_fields);
  return json::serialize(encode_fields(peer, declared_peer_fields));
}

TEST(json_fields, writes_declared_keys_in_order) {
  EXPECT_EQ(rewritten_peer(R"({"roles":["b",1,"a"],"status":{"restarts":2,"ready":true},"name":"n","other":1})"),
            R"({"version":1,"name":"n","status":{"ready":true,"restarts":2},"roles":["b","a"]})");
}

TEST(json_fields, reads_missing_and_invalid_values_as_empty) {
  for (const auto* input : {"{}", "[]", R"({"name":1,"status":2,"roles":3})", R"({"status":{"restarts":-1}})"})
    EXPECT_EQ(rewritten_peer(input), R"({"version":1,"name":"","status":{"ready":false,"restarts":0}})") << input;
}

} // namespace
} // namespace troupe::api
