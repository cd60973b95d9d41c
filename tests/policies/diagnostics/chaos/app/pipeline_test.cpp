#include "policies/diagnostics/chaos/app/pipeline.hpp"
#include <algorithm>
#include <gtest/gtest.h>
#include <random>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::policies::chaos::app {
namespace {

int script_status(const std::string& script) {
  auto words = shell_command(script);
  words.insert(words.begin(), {"/bin/sh", "-c", "exec \"$@\" >/dev/null 2>&1", "sh"});
  std::vector<char*> arguments(words.size() + 1);
  std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
  pid_t child = 0;
  int status = 0;
  if (::posix_spawn(&child, arguments.front(), nullptr, nullptr, arguments.data(), environ) != 0) return -1;
  return ::waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

TEST(app_pipeline, neither_a_filter_nor_a_broken_pipe_hides_a_failure) {
  for (const auto* script : {"false | sed p", "false|cat|cat && true", "x=$(false | cat)", "{ false; true; } | cat",
                             "yes | head -1; false", "! yes | grep -q y", "false | yes | head -1", "yes | false",
                             "(seq 99999; false) | head -1", "eval 'false | cat'"})
    EXPECT_EQ(script_status(script), 1) << script;
}

TEST(app_pipeline, a_broken_pipe_is_tolerated_with_any_status) {
  for (const auto* script :
       {"yes|cat|head -1", "seq 99999 | grep -q 1 && true", "(yes || exit 23) | head -1", "x=\"$(yes | head -1)\"",
        "x=`yes | head -1`", "f() { yes 2>&1 |\n head -1; }; f", "for i in 1; do yes; done | head -1",
        "if (true) then yes | head -1; fi", "false | cat || true"})
    EXPECT_EQ(script_status(script), 0) << script;
}

TEST(app_pipeline, other_bars_keep_their_meaning) {
  for (const std::string script : {"test 'a|b' = a\\|b", "x=\"'|\"; test ${#x} = 2", "test $(((1|2)|4)) = 7",
                                   "x=${u:-a|b}; test ${#x} = 3", "case b in c|d) false;; (a|b) yes | head -1;; esac",
                                   "true >|/dev/null # it's | no pipe", "cat <<'END' | grep -x a.b\na|b\nEND"})
    EXPECT_EQ(script_status(script + "\nyes | head -1"), 0) << script;
}

TEST(app_pipeline, a_relay_does_not_change_the_script) {
  for (const auto* script :
       {"(exit 7) || echo $? | grep -x 7", "cat() { :; }; echo a | grep a", "PATH=/none; echo a | read x",
        "grep -x a.b <<END\n\tEND\na|b\nEND", R"(x="`echo \"a|b\"`"; test ${#x} = 3)"})
    EXPECT_EQ(script_status(script), 0) << script;
  EXPECT_TRUE(shell_command("(a & b) | c").back().ends_with("(a & b) | c"));
  EXPECT_EQ(shell_command("a || b").at(2), "a || b");
}

TEST(app_pipeline, any_input_keeps_its_characters) {
  const std::vector<std::string> tokens{"|", "(",  ")",  "$(", "${", "}",   "{ ", "'",     "\"",    "`",
                                        ";", "\\", "\n", "<<", "#",  "[[ ", "a ", "case ", "esac ", "&"};
  std::mt19937 generator(1);
  for (int i = 0; i < 5'000; ++i) {
    std::string script = "a| ";
    for (auto count = generator() % 12; count > 0; --count)
      script += tokens[generator() % tokens.size()];
    const auto command = shell_command(script);
    std::size_t kept = 0;
    for (const char each : command.back())
      if (kept < script.size() && script[kept] == each) ++kept;
    ASSERT_EQ(kept, script.size()) << script;
  }
}

TEST(app_pipeline, finds_pipes_in_another_shell) {
  EXPECT_TRUE(has_nested_pipeline("kubectl exec a -- sh -ec 'wget b | cat'"));
  for (const auto* script : {"sh -c 'a || b' | jq '.a | .b'", "sh -c \"set -o pipefail; a | b\""})
    EXPECT_FALSE(has_nested_pipeline(script)) << script;
}

} // namespace
} // namespace troupe::policies::chaos::app
