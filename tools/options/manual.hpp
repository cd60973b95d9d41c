#pragma once
#include "tools/options/commands.hpp"
#include <string>

namespace troupe::tools {

/// The manual page troupe(1) for man(7), from what `--help` shows.
[[nodiscard]] std::string manual_page(const std::vector<described_command>& commands, const std::string& version);

/// The same content as a Markdown page.
[[nodiscard]] std::string markdown_reference(const std::vector<described_command>& commands);

} // namespace troupe::tools
