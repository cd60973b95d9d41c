#include "tools/options/unknown_command.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <numeric>

namespace troupe::tools {

namespace {

constexpr std::size_t typing_errors_max = 2;

/// How many letters to add, drop or change between two words (Levenshtein).
std::size_t distance(const std::string& a, const std::string& b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), 0U);
  for (std::size_t i = 1; i <= a.size(); ++i) {
    auto diagonal = std::exchange(row[0], i);
    for (std::size_t j = 1; j <= b.size(); ++j)
      diagonal =
          std::exchange(row[j], std::min({row[j] + 1, row[j - 1] + 1, diagonal + (a[i - 1] == b[j - 1] ? 0U : 1U)}));
  }
  return row.back();
}

/// Names of subcommands that people are shown.
std::vector<std::string> names_like(const CLI::App& at, const std::string& word) {
  std::vector<std::string> out;
  for (auto* each : at.get_subcommands({}))
    if (!each->get_group().empty() &&
        (each->get_name().starts_with(word) || distance(each->get_name(), word) <= typing_errors_max))
      out.push_back(each->get_name());
  return out;
}

} // namespace

std::string unknown_command(const CLI::App& program) {
  std::string path = "troupe"; // However it was called.
  for (const auto* at = &program; at != nullptr;) {
    auto unexpected = at->remaining();
    if (!unexpected.empty() && !unexpected.front().starts_with('-') && !at->get_subcommands({}).empty()) {
      auto& word = unexpected.front();
      auto near = names_like(*at, word);
      auto advice = near.empty() ? "" : fmt::format("Did you mean {}?\n", fmt::join(near, " or "));
      return fmt::format("unknown command \"{0}\" for \"{1}\"\n{2}Run '{1} --help' to list the commands.", word, path,
                         advice);
    }
    auto chosen = at->get_subcommands();
    at = chosen.empty() ? nullptr : chosen.back();
    if (at != nullptr) path += " " + at->get_name();
  }
  return {};
}

} // namespace troupe::tools
