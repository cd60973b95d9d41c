#include "tools/options/commands.hpp"
#include <CLI/CLI.hpp>
#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <fstream>
#include <gtest/gtest.h>
#include <unistd.h>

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
  return described_commands(app);
}

/// What bash offers for the last word.
std::string offered(const std::vector<std::string>& words) {
  auto file = std::filesystem::temp_directory_path() / fmt::format("troupe-completion-{}", getpid());
  std::ofstream(file) << bash_completion(sample())
                      << fmt::format("COMP_WORDS=(troupe '{}')\nCOMP_CWORD={}\n_troupe\necho \"${{COMPREPLY[*]}}\"\n",
                                     fmt::join(words, "' '"), words.size());
  auto* out = popen(("bash " + file.string() + " 2>&1").c_str(), "r"); // NOLINT(bugprone-command-processor)
  std::string text;
  for (int c; (c = std::fgetc(out)) != EOF;)
    text += static_cast<char>(c);
  pclose(out);
  std::filesystem::remove(file);
  return text;
}

TEST(references, bash_completes_commands_flags_and_values) {
  EXPECT_EQ(offered({""}), "up store\n");
  EXPECT_EQ(offered({"st"}), "store\n");
  EXPECT_EQ(offered({"store", ""}), "check\n");
  EXPECT_EQ(offered({"up", "--de"}), "--detach\n");
  EXPECT_EQ(offered({"up", "-"}), "-h --help --runtime -n --number --detach\n");
  EXPECT_EQ(offered({"store", "check", "--p"}), "--pid\n") << "an option of a group";
  EXPECT_EQ(offered({"up", "--runtime", ""}), "embedded hollow\n");
  EXPECT_EQ(offered({"up", "--runtime", "=", "h"}), "hollow\n") << "bash cuts words at equals signs";
  EXPECT_EQ(offered({"up", "--number", ""}), "\n") << "left to files";
  EXPECT_EQ(offered({"--help", "store", "ch"}), "check\n");
}

TEST(references, a_value_is_no_command) {
  EXPECT_EQ(offered({"up", "--runtime", "store", "--nu"}), "--number\n");
  EXPECT_EQ(offered({"up", "--runtime", "=", "store", "--nu"}), "--number\n");
}

TEST(references, other_shells_get_the_same_words) {
  const auto commands = sample();
  const auto zsh = zsh_completion(commands), fish = fish_completion(commands);
  EXPECT_NE(zsh.find("'--runtime[what \\[runs\\] it]:TEXT:(embedded hollow)'"), std::string::npos) << zsh;
  EXPECT_NE(zsh.find("'up:Start it, don'\\''t wait'"), std::string::npos) << zsh;
  EXPECT_NE(fish.find("-n \"__troupe_at 'store'\" -a check"), std::string::npos) << fish;
  EXPECT_NE(fish.find("-l runtime -x -a 'embedded hollow'"), std::string::npos) << fish;
  for (auto* hidden : {"hold", "secret"})
    EXPECT_EQ((zsh + fish).find(hidden), std::string::npos) << hidden;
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

TEST(references, markdown_has_a_section_and_a_table_for_each_command) {
  const auto page = markdown_reference(sample());
  for (auto* part : {"\n## troupe store check\n", "| `--pid int` | a process. |",
                     "| `-n, --number int` | how many. Default: 7. Variable: TROUPE_NUMBER. |"})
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

} // namespace
} // namespace troupe::tools
