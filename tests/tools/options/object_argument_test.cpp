#include "tools/options/object_argument.hpp"
#include <CLI/CLI.hpp>
#include <gtest/gtest.h>

namespace troupe::tools {

namespace {

std::string parsed_object_argument(const std::string& line) try {
  CLI::App command;
  std::string out;
  declare_pvc(command, out, "");
  declare_object(command, "--from", out, "");
  command.parse(line, false);
  return out;
} catch (const CLI::ParseError&) {
  return "invalid";
}

TEST(ObjectArgument, AcceptsBothForms) {
  for (const char* line : {"data", "pvc data", "pvc/data", "PersistentVolumeClaims/data"})
    EXPECT_EQ(parsed_object_argument(line), "data") << line;
  EXPECT_EQ(parsed_object_argument("pvc"), "pvc");
  EXPECT_EQ(parsed_object_argument("--from deploy shop"), "deploy/shop");
  EXPECT_EQ(parsed_object_argument("--from deploy/shop"), "deploy/shop");
  EXPECT_EQ(bare_node_name("node/host2"), "host2");
}

TEST(ObjectArgument, RejectsOtherTypesAndSeveralObjects) {
  for (const char* line : {"pod/data", "one two", "pvc/", "pvc/a pvc/b", "pvc a b"})
    EXPECT_EQ(parsed_object_argument(line), "invalid") << line;
}

} // namespace

} // namespace troupe::tools
