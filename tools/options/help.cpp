#include "tools/options/help.hpp"
#include "tools/options/commands.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <sstream>

namespace troupe::tools {

namespace {

constexpr std::size_t help_indent = 30, help_width = 100;

class readable_help : public CLI::Formatter {
public:
  std::string make_option(const CLI::Option* option, bool /*positional*/) const override {
    const auto described = describe_option(*option);
    std::string out, line = "  " + option_synopsis(described) + " ";
    std::istringstream words(option_summary(described));
    bool first = true;
    for (std::string word; words >> word; first = false) {
      if (first ? line.size() >= help_indent : line.size() + 1 + word.size() > help_width) {
        out += CLI::detail::rtrim(line) + "\n";
        line.clear();
      }
      line = fmt::format("{:<{}} {}", line, help_indent - 1, word);
    }
    return out + CLI::detail::rtrim(line) + "\n";
  }
};

} // namespace

void use_readable_help(CLI::App& program) {
  program.formatter(std::make_shared<readable_help>());
  program.set_help_flag("-h,--help", "Show this help");
}

} // namespace troupe::tools
