#include "policies/api/typed_document.hpp"
#include <gtest/gtest.h>

namespace troupe::api {
namespace {

struct typed_port {
  std::uint64_t id = 0;
  static void fields(auto& self, auto field) { field("id", self.id); }
};

struct typed_host {
  std::optional<bool> ready{};
  double load = 0;
  std::vector<typed_port> ports{};
  keyed_documents<typed_port> named{};

  static void fields(auto& self, auto field) {
    field("ready", self.ready);
    field.null_if_zero("load", self.load);
    field.omit_empty("ports", self.ports);
    field("named", self.named);
  }
};

std::string rewritten_host(std::string_view input) {
  return json::serialize(encode_document(decode_document<typed_host>(parse_or_empty(input))));
}

TEST(typed_document, keeps_false_optionals_large_ids_and_the_order_of_keyed_documents) {
  constexpr std::string_view host =
      R"({"ready":false,"load":5E-1,"ports":[{"id":18446744073709551615}],"named":{"b":{"id":1},"a":{"id":2}}})";
  EXPECT_EQ(rewritten_host(host), host);
}

TEST(typed_document, reads_missing_and_invalid_values_as_empty) {
  for (const auto* input : {"{}", R"({"load":"1","ports":[1,null],"named":{"a":[]},"future":1})", R"({"named":[]})"})
    EXPECT_EQ(rewritten_host(input), R"({"load":null,"named":{}})") << input;
  EXPECT_EQ(decode_document<typed_port>(parse_or_empty(R"({"id":-1})")).id, 0U);
}

} // namespace
} // namespace troupe::api
