#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/manifests.hpp"
#include "policies/api/cli/yaml_output.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

TEST(KubectlYamlOutput, HasGosOrderAndStyles) {
  EXPECT_EQ(go_yaml(parse_json(R"({"a10":["x",{"b":null}],"a9":"one\ntwo\n","_":{},"B":"no"})")),
            "_: {}\nB: \"no\"\na9: |\n  one\n  two\na10:\n- x\n- b: null\n");
}

TEST(KubectlYamlOutput, EachTextReadsBackAsItself) {
  for (const auto* text :
       {"", "~", "010", "1e3", "2024-01-31", "1:30", "a: b", " x", "x \n", "\n\n", "#", "- ", "\x01", "😀"}) {
    const json::value document = json::object{{text, text}};
    EXPECT_EQ(read_document(go_yaml(document)), document) << text;
  }
}

} // namespace
} // namespace troupe::policies::kubectl
