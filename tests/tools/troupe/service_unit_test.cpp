#include "tools/troupe/service_unit.hpp"
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::tools {

namespace {

service_unit unit_with_settings(const std::string& content) {
  const auto file = ::testing::TempDir() + "unit-settings-" + std::to_string(::getpid());
  std::ofstream(file) << content;
  const auto unit = parse_service_unit(
      "t.service", "ExecStart={ path=/t ; argv[]=/t service --unit t.service $MORE ; ignore_errors=no }\n"
                   "Environment=A=unit \"B=two words\"\nLoadState=loaded\nEnvironmentFiles=" +
                       file + " (ignore_errors=yes)\n");
  std::filesystem::remove(file);
  return unit.value();
}

TEST(ServiceUnit, ReadsVariablesAndArguments) {
  const auto unit = unit_with_settings("#C=it's\n A = file \r\n\nD=it's\nE='a\\b'\nMORE=\"--max-pods \\\n7\"");
  EXPECT_EQ(unit.command.variables,
            (variable_map{{"A", "file"}, {"B", "two words"}, {"D", "it's"}, {"E", "a\\b"}, {"MORE", "--max-pods 7"}}));
  EXPECT_EQ(unit.command.flag("--unit"), "t.service");
  EXPECT_EQ(unit.command.flag("--max-pods"), "7");
  EXPECT_FALSE(parse_service_unit("t.service", "LoadState=not-found\n"));
}

TEST(ServiceUnit, AddsSettingsButNeverReplacesThem) {
  auto unit = unit_with_settings("TROUPE_RUNTIME=hollow\nMORE=--max-pods=7\n");
  const std::string odd = "/a \"b\" \\ $c\nTROUPE_X=d";
  const variable_map wanted{{"TROUPE_RUNTIME", "hollow"}, {"TROUPE_CONFIG", odd}};
  EXPECT_FALSE(missing_service_settings(unit, wanted));
  unit.reads_settings_file = true;
  EXPECT_EQ(unit_with_settings(missing_service_settings(unit, wanted).value()).command.variables,
            (variable_map{{"A", "unit"}, {"B", "two words"}, {"TROUPE_CONFIG", odd}}));
  EXPECT_EQ(missing_service_settings(unit, {{"TROUPE_CONFIG", "$a`b`"}}).value(), "TROUPE_CONFIG=\"\\$a\\`b\\`\"\n");
  EXPECT_FALSE(missing_service_settings(unit, {{"TROUPE_RUNTIME", "embedded"}}));
  EXPECT_FALSE(missing_service_settings(unit, {{"TROUPE_MAX_PODS", "8"}}));
}

} // namespace

} // namespace troupe::tools
