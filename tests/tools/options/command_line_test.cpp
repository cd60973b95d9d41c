#include "tools/options/command_line.hpp"
#include <CLI/CLI.hpp>
#include <cstdlib>
#include <gtest/gtest.h>

namespace troupe::tools {
namespace {

/// `stop` and `show` share one variable, as several commands of troupe do.
struct command_line_test : testing::Test {
  CLI::App app;
  std::string dir, parent_dir, token;
  bool from_input = false;
  int port = 0;

  command_line_test() {
    for (const char* name : {"stop", "show"})
      app.add_subcommand(name)->add_option("--dir", dir)->envname("TROUPE_TEST_DIR");
    auto* start = app.add_subcommand("start");
    start->add_option("--dir", parent_dir);
    start->add_option("--port", port)->envname("TROUPE_TEST_PORT");
    auto* token_option = start->add_option("--token", token)->envname("TROUPE_TEST_TOKEN");
    start->add_flag("--stdin", from_input)->envname("TROUPE_TEST_STDIN")->excludes(token_option);
    start->add_subcommand("reset")->add_option("--dir", dir)->envname("TROUPE_TEST_DIR");
    setenv("TROUPE_TEST_DIR", "variable", 1);
  }
  ~command_line_test() override {
    for (const char* name : {"TROUPE_TEST_DIR", "TROUPE_TEST_PORT", "TROUPE_TEST_TOKEN", "TROUPE_TEST_STDIN"})
      unsetenv(name);
  }
  void parse(std::vector<std::string> words) {
    words.insert(words.begin(), "troupe");
    parse_command_line(app, std::move(words));
  }
};

TEST_F(command_line_test, the_cluster_flag_can_replace_the_name_of_a_cluster) {
  app.add_subcommand("cluster")->add_subcommand("delete")->add_option("name", token)->required();
  parse({"cluster", "rm", "--cluster", "one"});
  EXPECT_EQ(token, "one");
  parse({"cluster", "delete", "--cluster=two"});
  EXPECT_EQ(token, "two");
  EXPECT_THROW(parse({"cluster", "delete", "--cluster", "one", "two"}), CLI::ParseError);
}

TEST_F(command_line_test, an_alias_selects_a_command_but_never_replaces_a_value) {
  std::vector<std::string> names;
  auto* start = app.get_subcommand("start");
  start->add_option("--names", names);
  auto* removal = start->add_subcommand("remove");
  removal->add_option("name", token);
  parse({"start", "--dir", "rm", "--port=1", "--stdin", "delete", "rm"});
  EXPECT_TRUE(removal->parsed());
  EXPECT_EQ(parent_dir, "rm");
  EXPECT_EQ(token, "rm");
  parse({"start", "--names", "a", "rm"});
  EXPECT_FALSE(removal->parsed());
  EXPECT_EQ(names, (std::vector<std::string>{"a", "rm"}));
  start->add_option("file", token);
  parse({"start", "delete"});
  EXPECT_EQ(token, "delete");
}

TEST_F(command_line_test, a_flag_overrides_a_variable_that_other_commands_share) {
  for (const char* command : {"stop", "show"}) {
    parse({command});
    EXPECT_EQ(dir, "variable");
    parse({command, "--dir", "flag"});
    EXPECT_EQ(dir, "flag");
  }
}

TEST_F(command_line_test, a_flag_before_the_subcommand_also_overrides_the_variable) {
  parse({"start", "--dir", "flag", "reset"});
  EXPECT_EQ(dir, "flag");
}

TEST_F(command_line_test, an_invalid_variable_fails_only_the_command_that_uses_it) {
  setenv("TROUPE_TEST_PORT", "many", 1);
  EXPECT_NO_THROW(parse({"stop"}));
  EXPECT_NO_THROW(parse({"start", "--port", "1"}));
  EXPECT_THROW(parse({"start"}), CLI::ValidationError);
}

TEST_F(command_line_test, a_flag_overrides_the_variable_of_an_option_that_it_excludes) {
  setenv("TROUPE_TEST_TOKEN", "secret", 1);
  parse({"start", "--stdin"});
  EXPECT_EQ(token, "");
  setenv("TROUPE_TEST_STDIN", "true", 1);
  EXPECT_THROW(parse({"start"}), CLI::ExcludesError);
}

TEST_F(command_line_test, help_is_a_command_and_shows_the_variables) {
  EXPECT_THROW(parse({"help", "stop"}), CLI::CallForHelp);
  EXPECT_NE(app.help().find("TROUPE_TEST_DIR"), std::string::npos) << app.help();
}

} // namespace
} // namespace troupe::tools
