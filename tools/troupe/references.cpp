#include "tools/troupe/references.hpp"
#include "tools/options/completion.hpp"
#include "tools/options/manual.hpp"
#include "tools/troupe/settings.hpp"
#include "tools/troupe/version.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <memory>

namespace troupe::tools {

namespace {

std::string manual_text(const CLI::App& app, bool markdown) {
  auto commands = described_commands(app);
  // The page shows root's default, no matter which user generates it.
  for (auto& c : commands)
    for (auto& o : c.options)
      if (o.standard == default_data_dir()) o.standard = "/var/lib/troupe";
  return markdown ? markdown_reference(commands) : manual_page(commands, program_version());
}

} // namespace

std::function<std::optional<int>()> declare_references(CLI::App& app) {
  auto shell = std::make_shared<std::string>();
  auto* completing = app.add_subcommand("completion", "Print a shell completion script");
  completing->add_option("SHELL", *shell, "Shell to print the script for")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "fish"}));
  completing->footer("Examples:\n  source <(troupe completion bash)\n"
                     "  troupe completion fish > ~/.config/fish/completions/troupe.fish");
  auto* printing = app.add_subcommand("manual", "Print the manual page for all commands");
  auto* markdown = printing->add_flag("--markdown")->description("Print Markdown instead of a man page");
  printing->footer("Examples:\n  troupe manual | man -l -\n  troupe manual --markdown >commands.md");
  return [&app, shell, completing, printing, markdown]() -> std::optional<int> {
    if (*printing)
      fmt::print("{}", manual_text(app, markdown->count() > 0));
    else if (!*completing)
      return std::nullopt;
    else if (*shell == "bash")
      fmt::print("{}", bash_completion(described_commands(app)));
    else if (*shell == "zsh")
      fmt::print("{}", zsh_completion(described_commands(app)));
    else
      fmt::print("{}", fish_completion(described_commands(app)));
    return 0;
  };
}

} // namespace troupe::tools
