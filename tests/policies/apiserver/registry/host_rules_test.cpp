#include "policies/apiserver/registry/kind.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kinds {
namespace {

api::json::object parsed(std::string_view text) { return api::json::parse(text).as_object(); }

TEST(host_rules, a_schedule_needs_a_zone_that_the_host_knows) {
  host_questions host;
  auto complaints = [&](std::string_view body) {
    api::field_errors errors;
    of({"batch", "v1", "CronJob"}).ask_host(host, parsed(body), errors);
    return errors.size();
  };
  EXPECT_EQ(complaints(R"({"spec":{"timeZone":"Europe/Atlantis"}})"), 0U) << "nobody to ask";
  host.knows_zone = [](std::string_view name) { return name == "Europe/Oslo"; };
  EXPECT_EQ(complaints(R"({"spec":{"timeZone":"Europe/Atlantis"}})"), 1U);
  EXPECT_EQ(complaints(R"({"spec":{"timeZone":"Europe/Oslo"}})"), 0U);
  EXPECT_EQ(complaints(R"({"spec":{}})"), 0U);
}

TEST(host_rules, only_secrets_for_tls_are_tried) {
  host_questions host;
  host.pair_complaint = [](std::string_view certificate, std::string_view key) {
    return certificate == key ? std::string() : "no pair";
  };
  const auto unusable_key_pair = of({"", "v1", "Secret"}).advice_of_host;
  EXPECT_EQ(unusable_key_pair(host, parsed(R"({"type":"kubernetes.io/tls","data":{"tls.crt":"a","tls.key":"b"}})")),
            "no pair");
  EXPECT_EQ(unusable_key_pair(host, parsed(R"({"type":"kubernetes.io/tls","data":{"tls.crt":"a","tls.key":"a"}})")),
            "");
  EXPECT_EQ(unusable_key_pair(host, parsed(R"({"type":"Opaque","data":{"tls.crt":"a","tls.key":"b"}})")), "");
}

} // namespace
} // namespace troupe::policies::kinds
