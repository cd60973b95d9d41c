#include "tools/options/commands.hpp"
#include "tools/options/completion.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::tools {
namespace {

std::vector<described_command> sample() {
  CLI::App app{"A program: for tests."};
  std::string text;
  int number = 7;
  bool alone = false;
  auto* up = app.add_subcommand("up", "Start it, don't wait");
  up->add_option("--runtime", text, "what [runs] it")->check(CLI::IsMember({"embedded", "hollow"}));
  up->add_option("-n,--number", number, "how many")->envname("TROUPE_NUMBER")->capture_default_str();
  up->add_flag("--detach", alone, "go on -- alone");
  up->add_option("--secret", text)->group("");
  up->footer("Examples:\n  .hidden \\ path");
  app.add_subcommand("hold", "Not for people")->group("");
  auto* store = app.add_subcommand("store", "The store");
  auto* check = store->add_subcommand("check", "Look into it");
  check->add_option("FILE", text, "what to look at")->required();
  auto* either = check->add_option_group("which");
  either->add_option("--pid", number, "a process");
  store->add_subcommand("list", "List it")->add_option("--pid", number, "a process");
  return described_commands(app);
}

std::string offered(const std::vector<std::string>& typed) {
  std::string out;
  for (const auto& each : parse_partial_line(sample(), typed).candidates)
    out.append(out.empty() ? "" : " ").append(each, 0, each.find('\t'));
  return out;
}

TEST(references, commands_flags_and_values_are_completed) {
  EXPECT_EQ(offered({""}), "up store");
  EXPECT_EQ(offered({"help", "st"}), "store");
  EXPECT_EQ(offered({"store", ""}), "check list");
  EXPECT_EQ(offered({"up", "-"}), "-h --help --help-all --runtime -n --number --detach");
  EXPECT_EQ(offered({"store", "check", "--p"}), "--pid") << "an option of a group";
  EXPECT_EQ(offered({"store", "ls", "--p"}), "--pid");
  EXPECT_EQ(offered({"up", "--detach", "--runtime", ""}), "embedded hollow");
  EXPECT_EQ(offered({"up", "--runtime=h"}), "--runtime=hollow");
  EXPECT_EQ(offered({"up", "--number", ""}), "") << "left to files";
  EXPECT_EQ(offered({"--help", "store", "ch"}), "check");
  EXPECT_EQ(offered({"up", "--", "-"}), "");
}

TEST(references, a_value_is_no_command) {
  const auto line = parse_partial_line(sample(), {"up", "-n", "store", "--runtime=a=b", "x", "--number=1"});
  EXPECT_EQ(line.command, "up");
  EXPECT_EQ(line.flags, (std::map<std::string, std::string>{{"--number", "store"}, {"--runtime", "a=b"}}));
  EXPECT_EQ(line.arguments, std::vector<std::string>{"x"});
  EXPECT_EQ(line.flag, "--number");
  EXPECT_EQ(line.value, "1");
}

TEST(references, names_with_shell_syntax_are_no_candidates) {
  for (const auto* name : {"web-1", "informer/pods", "system:node", "admin@dev.example"})
    EXPECT_TRUE(is_safe_candidate(name)) << name;
  for (const auto* name : {"", "$(id)", "`id`", "a;b", "a b", "a\nb", "a\tb", "*", "~", "a'", "a>b", "!!", "\x1b"})
    EXPECT_FALSE(is_safe_candidate(name)) << name;
}

TEST(references, the_manual_has_all_that_help_shows) {
  const auto page = manual_page(sample(), "1.2.3");
  for (auto* part : {".TH TROUPE 1 \"\" \"troupe 1.2.3\"", ".SS \"troupe up [OPTION]...\"",
                     ".SS \"troupe store check [OPTION]... FILE\"",
                     "\\fB\\-n, \\-\\-number\\fR \\fIINT\\fR\nhow many. Default: 7. Variable: TROUPE_NUMBER.",
                     "One of: embedded, hollow.", "go on \\-\\- alone", "  .hidden \\e path", "a process."})
    EXPECT_NE(page.find(part), std::string::npos) << part << "\n" << page;
  EXPECT_EQ(page.find("secret"), std::string::npos);
}

TEST(references, markdown_describes_each_flag_once) {
  const auto page = markdown_reference(sample());
  for (auto* part : {"\n## troupe store check\n", "- `--pid int`: a process.\n",
                     "List it.\n\n- See [store check](#troupe-store-check): `--pid`\n", "- Aliases: `list/ls`\n",
                     "- `-n, --number int`: how many. Default: 7. Variable: TROUPE_NUMBER.\n"})
    EXPECT_NE(page.find(part), std::string::npos) << part << "\n" << page;
  EXPECT_EQ(page.find("secret"), std::string::npos);
}

TEST(references, help_wraps_descriptions_and_hides_parser_internals) {
  CLI::App app;
  use_readable_help(app);
  unsigned count = 3;
  auto* run = app.add_subcommand("run");
  run->add_option("--count", count, "Number of times that the whole scenario runs, one run after another")
      ->check(CLI::Range(1, 100))
      ->capture_default_str();
  run->add_flag("--a-flag-with-a-very-long-name")->description("Short");
  const auto help = run->help();
  EXPECT_EQ(help.substr(help.find("  --count")),
            "  --count int                 Number of times that the whole scenario runs, one run after another.\n"
            "                              Allowed: 1 to 100. Default: 3.\n"
            "  --a-flag-with-a-very-long-name\n"
            "                              Short.\n");
}

TEST(references, short_help_has_required_flags_those_of_examples_and_the_first_ones) {
  CLI::App app;
  use_readable_help(app);
  auto* run = app.add_subcommand("run")->footer("Examples:\n  troupe run --flag28=1");
  for (int i = 10; i < 30; ++i)
    run->add_option(fmt::format("--flag{}", i))->description("A flag")->required(i == 29);
  const auto brief = run->help(), full = run->help("", CLI::AppFormatMode::All);
  for (int i = 10; i < 30; ++i) {
    const auto row = fmt::format("\n  --flag{} ", i);
    EXPECT_EQ(brief.find(row) != std::string::npos, i < 20 || i >= 28) << row;
    EXPECT_NE(full.find(row), std::string::npos) << row;
  }
  EXPECT_TRUE(brief.ends_with("Run 'troupe run --help-all' to list all 20 flags.\n")) << brief;
}

TEST(references, the_overview_groups_common_commands_and_names_the_others) {
  CLI::App app;
  for (const auto* name : {"down", "bench", "up", "store"})
    app.add_subcommand(name, "Text");
  const help_section sections[] = {{"Start", "up down"}};
  const auto help = command_help(app, help_detail::overview, sections);
  EXPECT_NE(help.find("\nStart:\n  up     Text\n  down   Text\n\nOther commands:\n  bench, store\n"), std::string::npos)
      << help;
}

} // namespace
} // namespace troupe::tools
