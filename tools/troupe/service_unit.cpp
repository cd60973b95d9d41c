#include "tools/troupe/service_unit.hpp"
#include "net/process/process.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/strings.hpp"
#include "storage/files/replace.hpp"
#include "tools/options/text_file.hpp"
#include "tools/troupe/openrc.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::tools {

namespace {

/// Removes one value from `input`, up to an unquoted `end`. As in systemd, a quote is literal after unquoted text.
std::string take_unit_value(std::string_view& input, char end) {
  std::string out;
  std::size_t length = 0, at = 0; // The length excludes trailing blanks.
  bool is_bare = false;
  for (char quote = 0; at < input.size() && (quote != 0 || input[at] != end); ++at) {
    const char letter = input[at];
    if (letter == '\\' && quote != '\'' && at + 1 < input.size()) {
      if (input[++at] != '\n') out += input[at];
    } else if (quote != 0) {
      if (letter == quote)
        quote = 0;
      else
        out += letter;
    } else if (letter == ' ' || letter == '\t' || letter == '\r') {
      if (is_bare) out += letter;
      continue;
    } else if (!is_bare && (letter == '"' || letter == '\'')) {
      quote = letter;
    } else {
      is_bare = true;
      out += letter;
    }
    length = out.size();
  }
  input.remove_prefix(std::min(at + 1, input.size()));
  return out.substr(0, length);
}

std::vector<std::string> unit_words(std::string_view input) {
  std::vector<std::string> out;
  while (!input.empty())
    if (auto word = take_unit_value(input, ' '); !word.empty()) out.push_back(std::move(word));
  return out;
}

void read_unit_variables(std::string_view content, variable_map& to) {
  while (!content.empty()) {
    const auto line = text::trim(content.substr(0, content.find('\n')));
    if (line.starts_with('#') || line.starts_with(';') || line.find('=') == std::string_view::npos) {
      text::take_until(content, '\n');
      continue;
    }
    const std::string name(text::trim(text::take_until(content, '=')));
    to[name] = take_unit_value(content, '\n');
  }
}

/// The property looks like "{ path=/usr/bin/troupe ; argv[]=/usr/bin/troupe service $FLAGS ; ignore_errors=no ; … }".
std::vector<std::string> unit_arguments(std::string_view property, const variable_map& variables) {
  constexpr std::string_view marker = "argv[]=";
  const auto begin = property.find(marker);
  if (begin == std::string_view::npos) return {};
  property.remove_prefix(begin + marker.size());
  std::vector<std::string> out;
  for (const auto part : text::split(property.substr(0, property.find(" ; ")), ' ')) {
    std::string word(part);
    for (const auto& [name, value] : variables)
      word = text::replace_all(word, fmt::format("${{{}}}", name), value);
    if (!word.starts_with('$'))
      out.push_back(word);
    else if (const auto found = variables.find(word.substr(1)); found != variables.end())
      std::ranges::copy(unit_words(found->second), std::back_inserter(out));
  }
  return out;
}

std::optional<service_unit> find_openrc_service(const std::string& unit) {
  const auto name = unit == default_unit_name ? "troupe" : unit;
  if (::access(("/etc/init.d/" + name).c_str(), X_OK) != 0) return std::nullopt;
  service_unit out{.name = name, .reads_settings_file = true};
  out.command.arguments = {"troupe", "service", "--unit", name};
  read_unit_variables(read_or_empty(service_settings_file), out.command.variables);
  return out;
}

} // namespace

std::optional<service_unit> parse_service_unit(const std::string& name, std::string_view properties) {
  service_unit out{.name = name};
  auto& variables = out.command.variables;
  std::string_view start;
  for (auto value : text::split(properties, '\n')) {
    const auto key = text::take_until(value, '=');
    if (key == "LoadState" && (value == "not-found" || value == "masked")) return std::nullopt;
    if (key == "ExecStart") start = value;
    if (key == "WorkingDirectory" && value.starts_with('/')) out.command.directory = value;
    if (key == "Environment")
      for (const auto& word : unit_words(value)) // The files override these.
        variables.emplace(word.substr(0, word.find('=')), word.substr(word.find('=') + 1));
    if (key == "EnvironmentFiles" && !value.empty()) {
      const std::string file(value.substr(0, value.rfind(" (")));
      if (file == service_settings_file) out.reads_settings_file = true;
      read_unit_variables(read_or_empty(file), variables);
    }
  }
  out.command.arguments = unit_arguments(start, variables);
  return out;
}

std::optional<service_unit> find_service_unit(const std::string& name) {
  if (name.empty() || ::geteuid() != 0) return std::nullopt;
  if (openrc::is_running()) return find_openrc_service(name);
  if (::access("/run/systemd/system", F_OK) != 0) return std::nullopt;
  const auto shown = net::process::run(
      {.argv = {"systemctl", "show", "--property=LoadState,ExecStart,WorkingDirectory,Environment,EnvironmentFiles",
                name}});
  if (!shown.ok()) throw command_error(fmt::format("systemctl show {}: {}", name, net::process::error_of(shown)));
  return parse_service_unit(name, shown.out);
}

error_or<std::string> missing_service_settings(const service_unit& unit, const variable_map& wanted) {
  std::string out;
  for (const auto& [name, value] : wanted) {
    const auto flag = "--" + text::replace_all(text::lower(name.substr(name.find('_') + 1)), "_", "-");
    auto current = unit.command.flag(flag);
    if (current.empty() && unit.command.variables.contains(name)) current = unit.command.variables.at(name);
    if (current == value) continue;
    if (!current.empty())
      return failure(fmt::format("{} already has {} {}; omit the flag, or remove {} from {} or from the unit",
                                 unit.name, flag, current, name, service_settings_file));
    if (!unit.reads_settings_file)
      return failure(
          fmt::format("{} does not read {}; set {} in the unit instead", unit.name, service_settings_file, flag));
    auto escaped = value;
    // Under OpenRC, a shell reads the value.
    for (const char special : {'\\', '"', '$', '`'})
      escaped = text::replace_all(escaped, {&special, 1}, std::string{'\\', special});
    out += fmt::format("{}=\"{}\"\n", name, escaped);
  }
  return out;
}

void append_service_settings(const std::string& lines) {
  std::string path = service_settings_file, content;
  storage::files::options with{.parent_mode = mode_t{0755}};
  if (struct stat file{}; ::stat(path.c_str(), &file) == 0) {
    path = std::filesystem::canonical(path).string();
    content = unwrap(read_bytes(path));
    with.mode = file.st_mode & 0777U;
    with.owner = storage::files::ownership{file.st_uid, file.st_gid};
  }
  content += "\n# Added by 'troupe join'\n" + lines;
  unwrap(storage::files::with_message(
      storage::files::replace(path, content, storage::files::durability::power_failure, with)));
}

text::command_line unit_control_command(const std::string& verb, const std::string& unit) {
  if (!openrc::is_running()) return {"systemctl", verb, unit};
  if (verb == "enable") return {"rc-update", "add", unit, "default"};
  return {"rc-service", unit, verb};
}

void control_unit(const std::string& verb, const std::string& unit) {
  const auto command = unit_control_command(verb, unit);
  // A start has no timeout in the unit, because a large store can take long to load.
  const auto done = net::process::run({.argv = command, .limit = std::chrono::hours(1)});
  if (!done.ok())
    throw command_error(fmt::format("{}: {}\nFor the node's log, see {}", text::join(command.words(), " "),
                                    net::process::error_of(done), unit_log(unit)));
}

std::string unit_log(const std::string& unit) {
  return openrc::is_running() ? openrc::log_file : fmt::format("'journalctl -eu {}'", unit);
}

} // namespace troupe::tools
