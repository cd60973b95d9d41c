#include "tools/options/unknown_command.hpp"
#include "policies/api/documents/words.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::tools {

namespace {

constexpr std::size_t typing_errors_max = 2;

/// Names of subcommands that people are shown.
std::vector<std::string> names_like(const CLI::App& at, const std::string& word) {
  std::vector<std::string> out;
  for (auto* each : at.get_subcommands({}))
    if (!each->get_group().empty() && (each->get_name().starts_with(word) ||
                                       policies::documents::edit_distance(each->get_name(), word) <= typing_errors_max))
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
