#pragma once

namespace CLI {
class App;
}

namespace troupe::tools {

/// Makes `--help` wrap descriptions and state limits and defaults in words. Call it before adding subcommands, which
/// inherit the format when they are created.
void use_readable_help(CLI::App& program);

} // namespace troupe::tools
