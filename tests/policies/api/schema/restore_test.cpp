#include "policies/api/schema/registry.hpp"
#include "policies/api/schema/restore.hpp"
#include "tests/support/message_or_empty.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::schema {
namespace {

std::string error_of(std::string_view document) {
  return message_or_empty(check_restorable(json::parse(document), *registry::builtin().type({"", "v1", "Pod"})));
}

TEST(restore, has_words_of_its_own_for_what_does_not_fit) {
  struct {
    std::string_view document, error;
  } cases[] = {
      {R"({"metadata":{"name":"p","labels":null},"spec":{"nodeName":"n","priority":1.0}})", ""},
      {R"({"metadata":"x"})", "cannot restore struct from: string"},
      {R"({"spec":{"containers":{"a":1}}})", "cannot restore slice from map"},
      {R"({"metadata":{"labels":["x"]}})", "cannot restore map from slice"},
      {R"({"metadata":{"labels":{"a":5}}})", "cannot convert int64 to string"},
      {R"({"metadata":{"labels":{"a":true}}})", "unrecognized type: string"},
      {R"({"metadata":{"generation":1.5}})", "cannot convert float64 to int64"},
      {R"({"metadata":{"generation":"x"}})", "unrecognized type: int64"},
      {R"({"spec":{"hostNetwork":1}})", "unrecognized type: bool"},
      {R"({"spec":{"dnsPolicy":1}})", "cannot convert int64 to v1.DNSPolicy"},
      {R"({"metadata":{"creationTimestamp":5}})", "json: cannot unmarshal number into Go value of type string"},
      {R"({"metadata":{"creationTimestamp":"x"}})",
       R"(parsing time "x" as "2006-01-02T15:04:05Z07:00": cannot parse "x" as "2006")"},
      {R"({"spec":{"containers":[{"livenessProbe":{"httpGet":{"port":{}}}}]}})",
       "json: cannot unmarshal object into Go value of type int32"},
      {R"({"spec":{"containers":[{"resources":{"limits":{"cpu":"x"}}}]}})",
       "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"},
  };
  for (auto& c : cases)
    EXPECT_EQ(error_of(c.document), c.error) << c.document;
}

TEST(restore, reads_bytes) {
  auto& secret = *registry::builtin().type({"", "v1", "Secret"});
  EXPECT_EQ(message_or_empty(check_restorable(json::parse(R"({"data":{"a":"Zm9v"}})"), secret)), "");
  EXPECT_EQ(message_or_empty(check_restorable(json::parse(R"({"data":{"a":"x-1"}})"), secret)),
            "error decoding from json: illegal base64 data at input byte 1");
  EXPECT_EQ(message_or_empty(check_restorable(json::parse(R"({"data":{"a":5}})"), secret)),
            "cannot restore slice from int64");
}

} // namespace
} // namespace troupe::policies::schema
