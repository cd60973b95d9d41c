#include "tools/troupe/node_command.hpp"
#include "actors/process/data_directory.hpp"
#include "actors/process/restart.hpp"
#include "net/process/process.hpp"
#include "policies/api/json.hpp"
#include "policies/text/strings.hpp"
#include "storage/files/replace.hpp"
#include "tools/options/command_line.hpp"
#include "tools/options/text_file.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::tools {

namespace {

/// Whether a variable configures every start of a node, unlike a secret for joining or the state of one process.
bool configures_node(const std::string& name) {
  constexpr std::string_view transient[] = {"TROUPE_JOIN", actors::cluster::discovery_variable, "TROUPE_UPGRADE_",
                                            "TROUPE_INIT_CHILD", "TROUPE_REGISTRY_PASSWORD"};
  constexpr std::string_view general[] = {"HOME", "PATH", "TZ", "SUDO_UID", "SSL_CERT_FILE", "SSL_CERT_DIR"};
  if (std::ranges::any_of(transient, [&](std::string_view prefix) { return name.starts_with(prefix); })) return false;
  return name.starts_with("TROUPE_") || text::upper(name).ends_with("_PROXY") ||
         std::ranges::count(general, std::string_view(name)) > 0;
}

std::string saved_command_path(const std::string& data_dir) {
  return data_dir + "/" + actors::cluster::start_command_file;
}

} // namespace

std::string node_command::flag(const std::string& name) const {
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    if (arguments[i] == name && i + 1 < arguments.size()) return arguments[i + 1];
    if (arguments[i].starts_with(name + "=")) return arguments[i].substr(name.size() + 1);
  }
  return {};
}

error_or<node_command> command_of_process(const std::string& process) {
  const auto proc = "/proc/" + process;
  const auto line = read_bytes(proc + "/cmdline"), entries = read_bytes(proc + "/environ");
  if (!line) return failure(line.error());
  if (!entries) return failure(entries.error());
  std::error_code failed;
  node_command out{.arguments = actors::cluster::arguments_to_start_again(*line),
                   .directory = std::filesystem::read_symlink(proc + "/cwd", failed).string()};
  if (failed) return failure("cannot read " + proc + "/cwd: " + failed.message());
  for (auto entry : text::split(*entries, '\0'))
    if (const std::string name(text::take_until(entry, '=')); configures_node(name)) out.variables[name] = entry;
  return out;
}

error_or<> save_own_command(const std::string& data_dir) {
  const auto own = command_of_process("self");
  if (!own) return failure(own.error());
  api::json::object document;
  document["arguments"] = api::json::value_from(own->arguments);
  document["variables"] = api::json::value_from(own->variables);
  document["directory"] = own->directory;
  const auto path = saved_command_path(data_dir), content = api::json::serialize(document) + "\n";
  if (read_or_empty(path) == content) return {};
  return storage::files::with_message(
      storage::files::replace(path, content, storage::files::durability::power_failure));
}

std::optional<node_command> saved_command(const std::string& data_dir) {
  const auto path = saved_command_path(data_dir);
  if (struct stat file{}; ::lstat(path.c_str(), &file) != 0 || file.st_uid != ::geteuid()) return std::nullopt;
  const auto document = api::parse_or_null(read_bytes(path).value_or(""));
  node_command out{.arguments = api::strings_at(document, {"arguments"}),
                   .directory = std::string(api::string_at(document, {"directory"}))};
  if (out.arguments.empty()) return std::nullopt;
  for (const auto& each : api::object_or_empty(document, {"variables"}))
    if (each.value().is_string()) out.variables[std::string(each.key())] = std::string(each.value().get_string());
  return out;
}

void adopt_environment(const node_command& command) {
  for (const auto& entry : net::process::whole_environment())
    if (const auto name = entry.substr(0, entry.find('=')); configures_node(name) && name != "PATH")
      ::unsetenv(name.c_str());
  for (const auto& [name, value] : command.variables)
    if (configures_node(name)) ::setenv(name.c_str(), value.c_str(), 1);
  // A deleted directory matters only to relative paths, which then fail with their own errors.
  std::error_code failed;
  std::filesystem::current_path(command.directory, failed);
  if (failed) std::filesystem::current_path("/", failed);
}

error_or<start_settings> adopt_settings(const node_command& command) try {
  const auto verb = command.arguments.size() > 1 ? command.arguments[1] : std::string();
  if (verb != "up" && verb != "node" && verb != "service")
    return failure("its command is not 'troupe up', 'troupe node' or 'troupe service'");
  adopt_environment(command);
  start_settings out;
  CLI::App program;
  auto& selected = *program.add_subcommand(verb);
  if (verb == "up") declare_up(selected, out);
  if (verb == "node") declare_node(selected, out);
  if (verb == "service") declare_service(selected, out);
  parse_command_line(program, command.arguments);
  read_settings_file(selected, out);
  return out;
} catch (const CLI::ParseError& invalid) {
  return failure(std::string(invalid.what()));
}

} // namespace troupe::tools
