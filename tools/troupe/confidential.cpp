#include "tools/troupe/confidential.hpp"
#include "policies/api/documents/encoding.hpp"
#include "policies/cluster/interface/join_string.hpp"
#include "tools/options/text_file.hpp"
#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <fmt/format.h>
#include <iostream>
#include <string_view>
#include <sys/stat.h>

namespace troupe::tools {

namespace {

/// Of `troupe node`, `troupe image pull` and `troupe bench`.
constexpr std::array<std::string_view, 3> secret_options{"--join", "--password", "--token"};
constexpr std::string_view from_input = "-";

void overwrite(char* text) { std::memset(text, '*', std::strlen(text)); }

} // namespace

void hide_secrets(int argc, char** argv) {
  if (argc > 1 && std::string_view(argv[1]) == "join")
    for (int i = 2; i < argc; ++i)
      if (policies::joining::parse_join_string(argv[i])) overwrite(argv[i]);
  for (int i = 1; i < argc; ++i)
    for (auto option : secret_options) {
      std::string_view word = argv[i];
      if (!word.starts_with(option)) continue;
      if (word.size() > option.size() && word[option.size()] == '=')
        overwrite(argv[i] + option.size() + 1);
      else if (word == option && i + 1 < argc && argv[i + 1] != from_input)
        overwrite(argv[++i]);
      break;
    }
}

void forget_variable(const char* name) {
  if (auto* value = std::getenv(name)) overwrite(value);
  unsetenv(name);
}

error_or<std::string> read_secret_file(const std::string& flag, const std::string& file, const std::string& danger) {
  struct stat facts{};
  // A pipe, as of a shell's <(…), has no readers but this one.
  if (stat(file.c_str(), &facts) == 0 && S_ISREG(facts.st_mode) && (facts.st_mode & (S_IROTH | S_IWOTH)) != 0)
    return failure(fmt::format("{0}: all users on this host can read {1}, and {2}: chmod 600 {1}", flag, file, danger));
  auto text = read_word(file);
  if (!text) return failure(fmt::format("{}", flag), text.error());
  return text;
}

error_or<std::string> read_secret_input(const std::string& flag) {
  std::string word;
  // Windows puts a mark before what it writes to a pipe.
  if (std::cin >> word) {
    auto out = policies::documents::to_word(word);
    return out ? std::move(*out) : error_or<std::string>(tl::unexpect, out.error().text(flag));
  }
  return failure(fmt::format("{}: standard input is empty", flag));
}

} // namespace troupe::tools
