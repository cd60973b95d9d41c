#include "policies/kubelet/pod/environment.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

std::string look_up(std::string_view text, std::string_view key = "K") {
  auto found = value_in_env_file(text, key);
  if (!found) return "error: " + found.error().message();
  return *found ? "[" + found->value() + "]" : "none";
}

TEST(env_file, values_stand_in_single_quotes) {
  EXPECT_EQ(look_up("K='v'"), "[v]");
  EXPECT_EQ(look_up("# first\n\n  \t\n  A='1'\n\tK='two words' # why\n"), "[two words]");
  EXPECT_EQ(look_up("A='K=\\n'\nK='$(A) \"x\" \\n'"), R"([$(A) "x" \n])") << "nothing in them has a meaning";
  EXPECT_EQ(look_up("A='first\nK=no\nlast'\r\nK='a\n\nb'\r\n"), "[a\n\nb]") << "they may hold lines";
  EXPECT_EQ(look_up("K=''"), "[]");
  EXPECT_EQ(look_up("K="), "[]");
  EXPECT_EQ(look_up("K= 'x'"), "[]") << "as in a shell";
  EXPECT_EQ(look_up("K='1'\nK='2'"), "[1]");
  EXPECT_EQ(look_up("KK='1'"), "none");
  EXPECT_EQ(look_up(""), "none");
}

TEST(env_file, what_is_no_such_file_is_refused_with_its_line) {
  const std::string at = "error: invalid environment variable format at line ";
  EXPECT_EQ(look_up("A='1'\nwords"), at + "2: missing '='");
  EXPECT_EQ(look_up("='1'"), at + "1: empty variable name");
  EXPECT_EQ(look_up("K ='1'"), at + "1: whitespace before '=' is not allowed");
  EXPECT_EQ(look_up("A='1\n2'\nK=v"), at + "3: value must be enclosed in single quotes");
  EXPECT_EQ(look_up("K='1'2"), at + "1: unexpected content after closing quote");
  EXPECT_EQ(look_up("\nK='1\n2"),
            "error: invalid environment variable format starting at line 2: unclosed single quote");
}

TEST(env_file, references) {
  auto container = parse_object(R"({"env":[{"name":"A","value":"1"},
      {"name":"B","valueFrom":{"fileKeyRef":{"volumeName":"v","path":"a/f","key":"K"}}},
      {"name":"C","valueFrom":{"fileKeyRef":{"volumeName":"v","path":"a/f","key":"L"}}},
      {"name":"D","valueFrom":{"fileKeyRef":{"volumeName":"w","path":"a/f","key":"K"}}}]})");
  auto files = env_files_of(container);
  ASSERT_EQ(files.size(), 2u);
  EXPECT_EQ(files[1], (env_file{"w", "a/f"}));

  const env_file_texts texts{{{"v", "f"}, "K='1'"}, {{"v", "gone"}, std::nullopt}, {{"v", "bad"}, "K"}};
  auto value = [&](std::string_view reference) {
    auto found = value_of_file_key(parse_object(reference), texts);
    return !found ? "error: " + found.error().message() : *found ? **found : "none";
  };
  EXPECT_EQ(value(R"({"volumeName":"v","path":"f","key":"K"})"), "1");
  EXPECT_EQ(value(R"({"volumeName":"v","path":"f","key":"L"})"),
            R"(error: environment variable key "L" not found in file "f" of volume "v")");
  EXPECT_EQ(value(R"({"volumeName":"v","path":"f","key":"L","optional":true})"), "none");
  EXPECT_EQ(value(R"({"volumeName":"v","path":"gone","key":"K","optional":true})"), "none");
  EXPECT_TRUE(value(R"({"volumeName":"v","path":"gone","key":"K"})").starts_with("error: "));
  EXPECT_EQ(value(R"({"volumeName":"v","path":"bad","key":"K","optional":true})"),
            "error: couldn't parse env file: invalid environment variable format at line 1: missing '='");
}

} // namespace
} // namespace troupe::policies::node
