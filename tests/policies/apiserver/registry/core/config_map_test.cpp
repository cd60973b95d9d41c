#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

TEST(config_data, config_maps) {
  constexpr std::string_view map = R"({"metadata":{"name":"m","namespace":"default"},"data":{"a":"b"}})";
  run_rules("v1", "ConfigMap", map,
            {{"a good one", {}, {}},
             {"no data", {{"data", "-"}}, {}},
             {"a bad key",
              {{"data", R"({"a/b":""})"}},
              {"data[a/b]: Invalid value: \"a/b\": a valid config key must consist of ..."}},
             {"the same key twice",
              {{"binaryData", R"({"a":""})"}},
              {"data[a]: Invalid value: \"a\": duplicate of key present in binaryData"}},
             {"a bad binary key",
              {{"binaryData", R"({"..":""})"}},
              {"binaryData[..]: Invalid value: \"..\": must not be '..'"}}});
  run_update_rules(
      "v1", "ConfigMap", R"({"metadata":{"name":"m","namespace":"default"},"immutable":true,"data":{"a":"b"}})",
      {{"labels may change", {{"metadata.labels", R"({"a":"b"})"}}, {}},
       {"data may not", {{"data.a", R"("c")"}}, {"data: Forbidden: field is immutable when `immutable` is set"}},
       {"nor may it thaw",
        {{"immutable", "false"}},
        {"immutable: Forbidden: field is immutable when `immutable` is set"}}});
}

TEST(config_data, one_mebibyte_is_the_limit) {
  auto body = api::json::parse(R"({"metadata":{"name":"m","namespace":"default"}})").as_object();
  api::set_at(body, {"data", "a"}, api::json::value(std::string(std::size_t{1024} * 1024, 'x')));
  expect_errors(validate_create({"", "v1", "ConfigMap"}, body), {});
  api::set_at(body, {"data", "b"}, "x");
  expect_errors(validate_create({"", "v1", "ConfigMap"}, body), {": Too long: may not be more than 1048576 bytes"});
}

} // namespace troupe::policies::validation
