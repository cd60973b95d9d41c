#include "policies/kubelet/pod/env_file.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::node {

namespace {

constexpr std::string_view blanks = " \t";

std::string_view without_blanks(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(blanks), text.size()));
}

/// The lines of a file, with a number for complaints.
struct line_reader {
  std::string_view rest;
  int number = 0;

  std::optional<std::string_view> next() {
    if (rest.empty()) return std::nullopt;
    auto line = text::take_until(rest, '\n');
    ++number;
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
  }
  [[nodiscard]] tl::unexpected<error> complain(std::string_view what) const {
    return failure(fmt::format("invalid environment variable format at line {}: {}", number, what));
  }
};

/// From behind the opening quote to the closing one, which may be lines below.
error_or<std::string> read_quoted(line_reader& lines, std::string_view rest) {
  const int begun = lines.number;
  std::string value;
  for (;;) {
    auto end = rest.find('\'');
    value += rest.substr(0, end);
    if (end != std::string_view::npos) {
      auto behind = without_blanks(rest.substr(end + 1));
      if (!behind.empty() && !behind.starts_with('#')) return lines.complain("unexpected content after closing quote");
      return value;
    }
    value += '\n';
    auto more = lines.next();
    if (!more)
      return failure(
          fmt::format("invalid environment variable format starting at line {}: unclosed single quote", begun));
    rest = *more;
  }
}

} // namespace

std::vector<env_file> env_files_of(corev1::container container) {
  std::vector<env_file> out;
  std::set<env_file> seen;
  for (auto variable : container.env()) {
    const auto from = variable.value_from().file_key_ref();
    if (!from) continue;
    env_file file{std::string(from.volume_name()), std::string(from.path())};
    if (seen.insert(file).second) out.push_back(std::move(file));
  }
  return out;
}

error_or<std::optional<std::string>> value_in_env_file(std::string_view text, std::string_view key) {
  line_reader lines{text};
  while (auto next = lines.next()) {
    auto line = without_blanks(*next);
    if (line.empty() || line.starts_with('#')) continue;
    auto equals = line.find('=');
    if (equals == std::string_view::npos) return lines.complain("missing '='");
    auto name = line.substr(0, equals), value = line.substr(equals + 1);
    if (name.empty()) return lines.complain("empty variable name");
    if (blanks.find(name.back()) != std::string_view::npos)
      return lines.complain("whitespace before '=' is not allowed");
    // As a shell has it: a blank ends the value, which is empty then.
    if (value.empty() || blanks.find(value.front()) != std::string_view::npos) {
      if (name == key) return std::optional<std::string>(std::string());
      continue;
    }
    if (!value.starts_with('\'')) return lines.complain("value must be enclosed in single quotes");
    auto found = read_quoted(lines, value.substr(1));
    if (!found) return tl::unexpected(found.error());
    if (name == key) return std::optional(std::move(*found));
  }
  return std::optional<std::string>{};
}

error_or<std::optional<std::string>> value_of_file_key(corev1::file_key_selector reference,
                                                       const env_file_texts& files) {
  env_file file{std::string(reference.volume_name()), std::string(reference.path())};
  auto key = reference.key();
  const bool optional = reference.optional().value_or(false);
  auto found = files.find(file);
  std::optional<std::string> value;
  if (found != files.end() && found->second) {
    auto read = value_in_env_file(found->second.value(), key);
    if (!read) return failure("couldn't parse env file", read.error());
    value = std::move(*read);
  }
  if (!value && !optional)
    return failure(fmt::format("environment variable key \"{}\" not found in file \"{}\" of volume \"{}\"", key,
                               file.path, file.volume));
  return value;
}

} // namespace troupe::policies::node
