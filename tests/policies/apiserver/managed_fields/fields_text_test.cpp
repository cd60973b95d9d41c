#include "documents.hpp"

namespace troupe::policies::managed_fields {
namespace {

TEST(fields_text, goes_there_and_back) {
  std::mt19937 random(3);
  for (int i = 0; i < 300; ++i) {
    auto all = some_set(random, i % 15);
    auto text = to_text(all);
    EXPECT_EQ(set_of(text), all) << text;
    boost::system::error_code error;
    EXPECT_EQ(json::serialize(json::parse(text, error)), text);
  }
}

TEST(fields_text, counts_without_reading_the_set) {
  std::mt19937 random(5);
  for (int i = 0; i < 300; ++i) {
    auto a = some_set(random, i % 15), b = some_set(random, i % 7);
    EXPECT_EQ(count_common(to_text(a), b), common(a, b).size()) << to_text(a) << " and " << to_text(b);
  }
}

TEST(fields_text, takes_what_clients_write) {
  EXPECT_EQ(to_text(set_of(R"({"f:b":{},"x:later":{"f:a":{}},"f:a":{"f:c":{},".":{}}})")),
            R"({"f:a":{".":{},"f:c":{}},"f:b":{}})");
  for (auto* wrong :
       {"", "5", "{", "[]", R"({"f:a":5})", R"({"spec":{}})", R"({"f:a":{}}x)", R"({"k:{":{}})", R"({"f:a")"})
    EXPECT_FALSE(from_text(wrong)) << wrong;
}

} // namespace
} // namespace troupe::policies::managed_fields
