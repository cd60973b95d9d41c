#include "tools/options/command_line.hpp"
#include "tools/options/output.hpp"
#include <CLI/CLI.hpp>
#include <gtest/gtest.h>

namespace troupe::tools {
namespace {

template <class Declare> std::string read(std::string value, const std::vector<std::string>& said, Declare declare) {
  CLI::App app;
  declare(app, value);
  app.parse(std::vector(said.rbegin(), said.rend()));
  return value;
}

std::string form(const std::string& own, const std::string& said, output_forms more = {}) {
  return read(own, {"-o", said}, [&](CLI::App& app, std::string& value) { declare_output(app, value, more); });
}

TEST(options, each_word_for_people_is_taken_and_means_the_commands_own) {
  for (const std::string word : {"table", "text", "wide"}) {
    EXPECT_EQ(form("table", word), "table");
    EXPECT_EQ(form("text", word), "text");
  }
  EXPECT_EQ(form("table", "wide", {.wide = true}), "wide");
  EXPECT_EQ(form("table", "text", {.wide = true}), "table");
}

TEST(options, documents_are_json_and_yaml_and_lines_only_where_there_are_rows) {
  for (const std::string own : {"table", "text"})
    for (const std::string word : {"json", "yaml"})
      EXPECT_EQ(form(own, word), word);
  EXPECT_EQ(form("table", "jsonl", {.lines = true}), "jsonl");
  EXPECT_THROW((void)form("table", "jsonl"), CLI::ParseError);
  EXPECT_THROW((void)form("table", "xml"), CLI::ParseError);
}

TEST(options, a_document_is_a_line_of_json_or_a_block_of_yaml) {
  const api::json::object it{{"a", {1, 2}}, {"b", {{"c", "d"}}}};
  EXPECT_EQ(document_text(it, "json"), "{\"a\":[1,2],\"b\":{\"c\":\"d\"}}\n");
  const auto yaml = document_text(it, "yaml");
  EXPECT_EQ(yaml.find('{'), std::string::npos) << yaml;
  EXPECT_NE(yaml.find("- 1\n"), std::string::npos) << yaml;
}

TEST(options, both_words_for_warnings_are_taken) {
  const auto level = [](const std::string& said) {
    return read("info", {"--log-level", said},
                [](CLI::App& app, std::string& value) { declare_log_level(app, value); });
  };
  EXPECT_EQ(level("warn"), "warning");
  EXPECT_EQ(level("warning"), "warning");
  EXPECT_EQ(level("off"), "off");
  EXPECT_EQ(level("INFO"), "info");
  EXPECT_EQ(level("Warn"), "warning");
  EXPECT_THROW((void)level("loud"), CLI::ParseError);
}

std::string unknown(const std::vector<std::string>& said) {
  CLI::App app;
  app.require_subcommand(1);
  app.add_subcommand("up");
  app.add_subcommand("secret")->group("");
  auto* store = app.add_subcommand("store");
  store->require_subcommand(1);
  store->add_subcommand("check")->add_flag("--all");
  auto* node = app.add_subcommand("node");
  node->require_subcommand(0, 1);
  node->add_subcommand("remove")->add_option("name");
  try {
    app.parse(std::vector(said.rbegin(), said.rend()));
  } catch (const CLI::ParseError&) {
    return unknown_command(app);
  }
  return "no error";
}

TEST(options, a_word_that_is_no_command_is_named) {
  EXPECT_EQ(unknown({"backup"}).substr(0, 37), "unknown command \"backup\" for \"troupe\"");
  EXPECT_NE(unknown({"backup", "--to", "x"}).find("\"backup\" for \"troupe\""), std::string::npos);
  EXPECT_NE(unknown({"store", "chekc"}).find("\"chekc\" for \"troupe store\"\nDid you mean check?"), std::string::npos);
  EXPECT_NE(unknown({"node", "list"}).find("\"list\" for \"troupe node\""), std::string::npos);
  EXPECT_NE(unknown({"ndoe"}).find("Did you mean node?"), std::string::npos);
  EXPECT_EQ(unknown({"ls"}).find("Did you mean"), std::string::npos);
  EXPECT_EQ(unknown({"secre"}).find("secret"), std::string::npos) << "what is not in the help is not advised";
}

TEST(options, an_unknown_flag_is_named_with_the_nearest_one) {
  const auto error = [](const std::string& line) {
    CLI::App app;
    auto* create = app.add_subcommand("create");
    create->add_option("name")->required();
    for (const auto* flag : {"--nodes", "--mode", "--api-port"})
      create->add_option(flag);
    EXPECT_THROW(app.parse(line), CLI::ParseError);
    return unknown_flag(app);
  };
  EXPECT_EQ(error("create --nods=secret"), "unknown flag --nods for \"troupe create\"\nDid you mean --nodes?\n"
                                           "Run 'troupe create --help' to list the flags.");
  EXPECT_NE(error("create a --port 1").find("Did you mean --api-port?"), std::string::npos);
  EXPECT_NE(error("create --name a").find("Pass the name as an argument"), std::string::npos);
  EXPECT_EQ(error("create a --unrelated").find("Did you mean"), std::string::npos);
  EXPECT_EQ(error("create --nodes 1"), "");
}

TEST(options, other_errors_are_left_to_their_own_words) {
  EXPECT_EQ(unknown({}), "");
  EXPECT_EQ(unknown({"--none"}), "");
  EXPECT_EQ(unknown({"store"}), "");
  EXPECT_EQ(unknown({"store", "check", "--none"}), "");
  EXPECT_EQ(unknown({"up"}), "no error");
}

} // namespace
} // namespace troupe::tools
