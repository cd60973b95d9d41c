#include "tools/troupe/confidential.hpp"
#include "policies/api/documents/encoding.hpp"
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

/// "--join=…" and "--join" "…" alike: how many arguments it takes; 0: it is another one.
int width_of(std::string_view option, const std::vector<std::string>& arguments, std::size_t at) {
  std::string_view word = arguments[at];
  if (word == option) return at + 1 < arguments.size() ? 2 : 1;
  return word.starts_with(option) && word[option.size()] == '=' ? 1 : 0;
}

} // namespace

void hide_secrets(int argc, char** argv) {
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

std::vector<std::string> arguments_to_stay(const std::vector<std::string>& arguments) {
  std::vector<std::string> out;
  for (std::size_t i = 0; i < arguments.size();) {
    int over = arguments[i] == "--detach" ? 1 : 0;
    for (std::string_view option : {"--join", "--join-file"})
      over = std::max(over, width_of(option, arguments, i));
    if (over == 0)
      out.push_back(arguments[i++]);
    else
      i += static_cast<std::size_t>(over);
  }
  return out;
}

tl::expected<std::string, std::string> read_secret_file(const std::string& flag, const std::string& file,
                                                        const std::string& danger) {
  struct stat facts{};
  // A pipe, as of a shell's <(…), has no readers but this one.
  if (stat(file.c_str(), &facts) == 0 && S_ISREG(facts.st_mode) && (facts.st_mode & (S_IROTH | S_IWOTH)) != 0)
    return tl::make_unexpected(
        fmt::format("{0}: all users on this host can read {1}, and {2}: chmod 600 {1}", flag, file, danger));
  auto text = read_word(file);
  if (!text) return tl::make_unexpected(fmt::format("{}: {}", flag, text.error()));
  return text;
}

tl::expected<std::string, std::string> read_secret_input(const std::string& flag) {
  std::string word;
  // Windows puts a mark before what it writes to a pipe.
  if (std::cin >> word) {
    auto out = policies::documents::to_word(word);
    return out ? std::move(*out) : tl::expected<std::string, std::string>(tl::unexpect, out.error().text(flag));
  }
  return tl::make_unexpected(fmt::format("{}: standard input is empty", flag));
}

} // namespace troupe::tools
