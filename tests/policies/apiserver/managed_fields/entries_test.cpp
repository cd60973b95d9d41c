#include "documents.hpp"
#include "policies/apiserver/managed_fields/entries.hpp"

namespace troupe::policies::managed_fields {
namespace {

json::array entries(std::string_view text) { return json::parse(text).as_array(); }

TEST(entries, go_there_and_back) {
  auto all = entries(
      R"([{"manager":"b","operation":"Update","apiVersion":"v1","time":"2026-01-01T00:00:02Z","fieldsType":"FieldsV1","fieldsV1":{"f:data":{}},"subresource":"status"},
    {"manager":"a","operation":"Update","apiVersion":"v1","time":"2026-01-01T00:00:01Z","fieldsType":"FieldsV1","fieldsV1":"{\"f:data\":{}}"},
    {"manager":"c","operation":"Apply","apiVersion":"v1","fieldsType":"FieldsV1","fieldsV1":{"f:data":{}}}])");
  auto read = read_entries(all);
  ASSERT_TRUE(read);
  auto back = write_entries(read.value());
  std::string order;
  for (auto& entry : back)
    order += api::string_at(entry, {"manager"});
  EXPECT_EQ(order, "cab");
  EXPECT_EQ(api::string_at(back[2], {"subresource"}), "status");
  EXPECT_EQ(api::string_at(back[2], {"fieldsV1"}), R"({"f:data":{}})");
}

TEST(entries, that_are_not_well_formed_are_not_read) {
  for (auto* wrong :
       {R"([{}])", R"([5])", R"([{"manager":"a","operation":"Drop","apiVersion":"v1","fieldsType":"FieldsV1"}])",
        R"([{"manager":"a","operation":"Apply","apiVersion":"v1","fieldsType":"FieldsV2"}])",
        R"([{"manager":"a","operation":"Apply","fieldsType":"FieldsV1"}])",
        R"([{"manager":"a","operation":"Apply","apiVersion":"v1","fieldsType":"FieldsV1","fieldsV1":"x"}])"})
    EXPECT_FALSE(read_entries(entries(wrong))) << wrong;
}

} // namespace
} // namespace troupe::policies::managed_fields
