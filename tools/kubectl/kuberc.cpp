#include "policies/api/cli/client_config.hpp"
#include "policies/api/cli/yaml_output.hpp"
#include "tools/kubectl/verbs.hpp"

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

} // namespace troupe::tools::kubectl
