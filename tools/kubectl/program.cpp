#include "policies/api/cli/client_config.hpp"
#include "policies/api/cli/yaml_output.hpp"
#include "policies/framework/command_error.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/kubectl/command.hpp"
#include "tools/kubectl/verbs.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/settings.hpp"
#include "tools/troupe/subcommands.hpp"
#include <algorithm>
#include <cstring>
#include <fmt/format.h>
#include <unistd.h>

// Finds, shows and changes the kuberc file.
namespace troupe::tools::kubectl {

namespace {

/// Returns an empty string if preferences are disabled.
std::string kuberc_path(const std::string& flag_value) {
  const auto variable = environment("KUBERC");
  if (variable != "off") return or_else(flag_value, or_else(variable, environment("HOME") + "/.kube/kuberc"));
  if (!flag_value.empty()) fail("disabling kuberc via KUBERC=off and passing kuberc flag are mutually exclusive");
  return {};
}

std::string enabled_kuberc_path(const session& s) {
  auto path = kuberc_path(s.flags.text("kuberc"));
  if (path.empty()) fail("KUBERC is disabled via KUBERC=off environment variable");
  return path;
}

parsed_preferences read_kuberc(const std::string& path) {
  try {
    return parse_preferences(read_file(path));
  } catch (const failure& why) {
    fail("kuberc {}: {}", path, why.message);
  }
}

void view_kuberc(session& s) {
  const auto path = enabled_kuberc_path(s);
  if (!path_exists(path)) fail("kuberc file not found at {}; create it with 'kubectl kuberc set'", path);
  if (!s.flags.given("output") && !s.flags.given("template")) s.flags.set("output", "yaml");
  auto content = read_kuberc(path).content;
  for (const auto* section : {"defaults", "aliases"})
    array_place(content, section);
  printer(s).print(content);
}

void set_kuberc(session& s) {
  const auto path = enabled_kuberc_path(s);
  auto content = path_exists(path) ? read_kuberc(path).content : json::value();
  set_preference(content, s.flags);
  write_file(path, go_yaml(content));
  say("Updated {}\n", path);
}

} // namespace

json::value load_preferences(const words& line, std::string& log_line) {
  if (environment("KUBECTL_KUBERC") == "false") return nullptr;
  // An alias decides which flags exist, so this flag is needed before the line can be parsed.
  std::string named;
  for (std::size_t i = 0; i < line.size() && line[i] != "--"; ++i) {
    if (line[i] == "--kuberc" && i + 1 < line.size()) named = line[i + 1];
    if (line[i].starts_with("--kuberc=")) named = cut(line[i], "=").second;
  }
  const auto path = kuberc_path(named);
  const bool is_default = named.empty() && environment("KUBERC").empty();
  if (path.empty() || (is_default && !path_exists(path))) return nullptr;
  parsed_preferences read;
  try {
    read = read_kuberc(path);
  } catch (const failure& why) {
    if (!is_default) throw;
    remark("Warning: no preferences loaded: {}\n", why.message);
  }
  for (const auto& field : read.unknown_fields)
    remark("kuberc: ignoring strict decoding error in {}: unknown field {}\n", path, quote(field));
  validate_preferences(read.content);
  log_line = (read.content.is_null() ? "kuberc: no preferences found in " : "kuberc: using ") + path;
  return std::move(read.content);
}

void add_kuberc(commands& to) {
  to.push_back({"kuberc", "COMMAND", "Show and change aliases, flag defaults and other preferences", "view", ""});
  to.push_back({"kuberc view", "", "Show the preferences", "-o json", "@print", view_kuberc});
  to.push_back({"kuberc set", "", "Set flag defaults, an alias or the policy for credential plugins",
                "--section=defaults --command=apply --option=server-side=true\n"
                "--section=aliases --name=getn --command=get --prependarg=nodes --option=output=wide\n"
                "--section=credentialplugin --policy=Allowlist --allowlist-entry=command=kubelogin",
                "section command#kuberc name#alias option prependarg appendarg overwrite policy allowlist-entry",
                set_kuberc});
}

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

namespace {

void inspect_object(session& s, int (*show)(const inspect::inspect_settings&)) {
  if (s.flags.operands.empty() || s.flags.operands.size() > 2) s.misuse("one object is required, as TYPE/NAME");
  inspect::inspect_settings asked;
  asked.object = join(s.flags.operands, "/");
  asked.where.format = s.flags.text("output", "table");
  if (!contains({"table", "json", "jsonl", "yaml"}, asked.where.format)) fail("--output must be json, jsonl or yaml");
  asked.server = s.server().to();
  try {
    if (const int code = show(asked); code != 0) throw failure::verbatim("", code);
  } catch (const command_error& error) {
    throw failure::verbatim("", complain(error.what()));
  }
}

/// A failure is only a warning, because the command may use another kubeconfig.
std::string kubeconfig_of_local_node() try {
  return local_data_dir() + "/kubeconfig";
} catch (const command_error& error) {
  fmt::print(stderr, "Warning: {}\n", error.what());
  return {};
}

} // namespace

std::optional<int> run_if_called(const std::vector<std::string>& program_and_arguments) {
  if (program_and_arguments.empty()) return std::nullopt;
  const bool by_name = ("/" + program_and_arguments[0]).ends_with("/kubectl");
  words line(program_and_arguments.begin() + 1, program_and_arguments.end());
  const auto name = by_name ? "kubectl" : line.empty() ? "" : line[0];
  if (name != "kubectl" && name != "import") return std::nullopt;
  if (!by_name) line.erase(line.begin());
  const auto own_config = kubeconfig_of_local_node();
  if (name == "import") return run_command({}, importing::import_command(), line, own_config, "troupe");
  auto known = standard_commands();
  known.push_back({"why", "TYPE/NAME", "Explain why a pod is pending, a deletion is stuck or a rollout does not finish",
                   "pod/web-1\ndeploy web -o json", "output#plain",
                   [](session& s) { inspect_object(s, inspect::show_why); }});
  known.push_back({"follow", "TYPE/NAME", "Show a timeline of an object's path through the components",
                   "pod/web-1\ndeploy/web -o jsonl", "output#plain",
                   [](session& s) { inspect_object(s, inspect::show_follow); }});
  return run(known, line, own_config, by_name ? "kubectl" : "troupe kubectl");
}

} // namespace troupe::tools::kubectl
