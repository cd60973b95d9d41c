#include "tools/kubectl/verbs.hpp"
#include <cstring>
#include <unistd.h>

namespace troupe::tools::kubectl {

// Plugins are the executables in PATH whose names start with "kubectl-".

namespace {

std::string plugin_file_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

words plugin_files() {
  words out, seen;
  for (const auto& directory : split(environment("PATH"), ':')) {
    if (contains(seen, directory) || !is_folder(directory) || ::access(directory.c_str(), R_OK) != 0) continue;
    seen.push_back(directory);
    for (const auto& path : folder_entries(directory))
      if (plugin_file_name(path).starts_with("kubectl-") && !is_folder(path)) out.push_back(path);
  }
  return out;
}

void list_plugins(session& s) {
  const auto files = plugin_files();
  if (files.empty()) fail("unable to find any kubectl plugins in your PATH");
  write_out("The following compatible plugins are available:\n\n");
  const auto known = standard_commands();
  std::map<std::string, std::string> first_paths;
  int warnings = 0;
  const auto warn = [&](const std::string& text) {
    remark("  - warning: {}\n", text);
    ++warnings;
  };
  for (const auto& path : files) {
    const auto name = plugin_file_name(path);
    say("{}\n", s.flags.on("name-only") ? name : path);
    if (::access(path.c_str(), X_OK) != 0) warn(path + " identified as a kubectl plugin, but it is not executable");
    if (const auto [first, added] = first_paths.emplace(name, path); !added)
      warn(path + " is overshadowed by a similarly named plugin: " + first->second);
    auto line = split(cut(name, "-").second, '-');
    const auto* existing = find_command(known, line);
    if (existing != nullptr && (existing->name != "create" || line.empty()))
      warn(name + " overwrites existing command: " + quote("kubectl " + existing->full_name()));
  }
  if (warnings == 1) fail("one plugin warning was found");
  if (warnings > 1) fail("{} plugin warnings were found", warnings);
}

} // namespace

void exec_plugin(const words& line, std::size_t words_min) {
  words name;
  for (const auto& word : line) {
    if (word.starts_with('-') || has(word, "/")) break;
    name.push_back(replace_all(word, "-", "_"));
  }
  for (; name.size() >= words_min; name.pop_back()) {
    auto path = look_path("kubectl-" + join(name, "-"));
    if (path.empty()) continue;
    words rest(line.begin() + static_cast<std::ptrdiff_t>(name.size()), line.end());
    std::vector<char*> argv{path.data()};
    for (auto& each : rest)
      argv.push_back(each.data());
    argv.push_back(nullptr);
    ::execv(path.c_str(), argv.data());
    fail("cannot run {}: {}", path, lower(std::strerror(errno)));
  }
}

void add_plugin(commands& to) {
  to.push_back(
      {"plugin", "COMMAND", "Inspect plugins. A program kubectl-NAME in PATH adds the command NAME", "list", ""});
  to.push_back({"plugin list", "", "List the plugins in PATH", "--name-only", "name-only", list_plugins});
}

} // namespace troupe::tools::kubectl
