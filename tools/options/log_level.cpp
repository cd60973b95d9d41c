#include "tools/options/log_level.hpp"
#include <CLI/CLI.hpp>

namespace troupe::tools {

CLI::Option* declare_log_level(CLI::App& command, std::string& level) {
  return command.add_option("--log-level", level, "Log level")
      ->transform(CLI::IsMember({"trace", "debug", "info", "warning", "error", "off"}, CLI::ignore_case))
      ->transform(
          [](std::string said) { return CLI::detail::to_lower(said) == "warn" ? "warning" : said; }) // Goes first.
      ->capture_default_str();
}

} // namespace troupe::tools
