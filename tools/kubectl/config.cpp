#include "policies/api/cli/yaml_output.hpp"
#include "tools/kubectl/verbs.hpp"
#include <algorithm>
#include <filesystem>

// `config`: reading and changing kubeconfigs.
namespace troupe::tools::kubectl {

namespace {

constexpr std::string_view file_fields[] = {"cluster.certificate-authority", "user.client-certificate",
                                            "user.client-key"};

json::value merged_config(session& s, bool resolve = false) {
  return merge_configs(read_configs(s.flags, s.last_resort), resolve);
}

/// The file that has what is looked for; else the first that is there, or the last.
config_file file_with(session& s, const std::function<bool(view)>& wanted) {
  const auto files = read_configs(s.flags, s.last_resort);
  if (files.empty()) fail("no kubeconfig is specified: set KUBECONFIG or use --kubeconfig");
  auto found = std::find_if(files.begin(), files.end(), [&](auto& each) { return wanted(each.content); });
  if (found == files.end())
    found = std::find_if(files.begin(), files.end(), [](auto& each) { return path_exists(each.path); });
  return found == files.end() ? files.back() : *found;
}

config_file file_with_entry(session& s, const std::string& section, const std::string& name) {
  return file_with(s, [&](view content) { return static_cast<bool>(content[section].item_with("name", name)); });
}

void save_config(const config_file& file) { write_file(file.path, go_yaml(merge_configs({file}, false))); }

json::value& entry_in(config_file& file, const std::string& section, const std::string& name) {
  auto& entries = array_place(file.content, section);
  for (auto& each : entries)
    if (view(each)["name"] == name) return each;
  return entries.emplace_back(json::object{{"name", name}, {section.substr(0, section.size() - 1), json::object()}});
}

std::string only_name(session& s) {
  if (s.flags.operands.size() != 1 || s.flags.operands[0].empty()) s.misuse("exactly one NAME is required");
  return s.flags.operands[0];
}

void keep_current(session& s, json::value& config) {
  auto name = s.flags.text("context");
  if (name.empty()) name = view(config)["current-context"].text();
  if (name.empty()) fail("current-context must exist in order to minify");
  const auto context = view(config)["contexts"].item_with("name", name).value();
  if (context.is_null()) fail("cannot locate context {}", name);
  place(config, "current-context") = name;
  for (const std::string part : {"cluster", "user", "context"}) {
    const auto entry = view(config)[part + "s"]
                           .item_with("name", part == "context" ? name : view(context)["context"][part].text())
                           .value();
    place(config, part + "s") = nullptr;
    if (!entry.is_null()) array_place(config, part + "s").push_back(entry);
  }
}

void view_config(session& s) {
  if (!s.flags.given("output") && !s.flags.given("template")) s.flags.set("output", "yaml");
  printer out(s);
  out.struct_order = true;
  const bool flatten = s.flags.on("flatten"), hidden = !flatten && !s.flags.on("raw");
  auto config = merged_config(s, flatten);
  if (s.flags.on("minify")) keep_current(s, config);
  for (const auto* section : {"clusters", "users"}) {
    if (!view(config)[section]) continue;
    for (auto& entry : array_place(config, section)) {
      for (const auto field : file_fields) {
        const auto data = std::string(field) + "-data";
        if (flatten && view(entry)[field] != "")
          place(entry, data) = encode_base64(read_file(view(entry)[field].text()));
        if (flatten) erase(entry, field);
        if (hidden && view(entry)[data]) place(entry, data) = "DATA+OMITTED";
      }
      for (const auto* field : {"user.token", "user.password"})
        if (hidden && view(entry)[field]) place(entry, field) = "REDACTED";
    }
  }
  out.print(config);
}

void get_contexts(session& s) {
  const auto config = merged_config(s);
  const auto format = s.flags.text("output");
  if (!format.empty() && format != "name") fail("--output {} is not available in kubectl config get-contexts", format);
  std::string lines =
      s.flags.on("no-headers") || !format.empty() ? "" : "CURRENT\tNAME\tCLUSTER\tAUTHINFO\tNAMESPACE\n";
  for (const auto& name : s.flags.operands)
    if (!view(config)["contexts"].item_with("name", name)) s.failures.emplace_back("context " + name + " not found");
  for (const auto each : view(config)["contexts"].items()) {
    const auto name = each["name"].text();
    if (!s.flags.operands.empty() && !contains(s.flags.operands, name)) continue;
    lines += !format.empty()
                 ? name + "\n"
                 : fmt::format("{}\t{}\t{}\t{}\t{}\n", view(config)["current-context"] == name ? "*" : " ", name,
                               each["context.cluster"], each["context.user"], each["context.namespace"]);
  }
  print_table(lines);
}

void list_names(session& s, const char* section) {
  const auto config = merged_config(s);
  write_out("NAME\n");
  for (const auto each : view(config)[section].items())
    say("{}\n", each["name"]);
}

std::string current_context(session& s) {
  auto name = view(merged_config(s))["current-context"].text();
  if (name.empty()) fail("current-context is not set");
  return name;
}

void set_current(session& s, const std::string& name) {
  auto file = file_with(s, [](view) { return false; });
  place(file.content, "current-context") = name;
  save_config(file);
}

void use_context(session& s) {
  const auto name = only_name(s);
  if (!view(merged_config(s))["contexts"].item_with("name", name))
    fail("no context exists with the name: {}", quote(name));
  set_current(s, name);
  say("Switched to context {}.\n", quote(name));
}

/// `word` is NAME=VALUE, or NAME- to remove the variable.
void change_plugin_variable(json::array& variables, const std::string& word) {
  const bool removes = !has(word, "=") && word.ends_with('-');
  const auto name = removes ? word.substr(0, word.size() - 1) : cut(word, "=").first;
  if (name.empty() || name == word) fail("invalid variable {}, expected NAME=VALUE or NAME-", word);
  auto at = std::find_if(variables.begin(), variables.end(), [&](view each) { return each["name"] == name; });
  if (at != variables.end()) at = variables.erase(at);
  if (!removes) variables.insert(at, json::object{{"name", name}, {"value", cut(word, "=").second}});
}

void set_plugin(session& s, json::value& entry) {
  if (s.flags.given("exec-command")) {
    place(entry, "user.exec.command") = s.flags.text("exec-command");
    erase(entry, "user.exec.args");
  }
  if (s.flags.given("exec-api-version")) place(entry, "user.exec.apiVersion") = s.flags.text("exec-api-version");
  if (s.flags.given("exec-arg")) place(entry, "user.exec.args") = array_of(s.flags.all("exec-arg"));
  if (s.flags.given("exec-provide-cluster-info"))
    place(entry, "user.exec.provideClusterInfo") = s.flags.on("exec-provide-cluster-info");
  const auto mode = s.flags.text("exec-interactive-mode", view(entry)["user.exec.interactiveMode"].text("IfAvailable"));
  if (!contains({"Never", "IfAvailable", "Always"}, mode))
    fail("invalid interactive mode type, can be only IfAvailable, Never, Always");
  if (view(entry)["user.exec"]) place(entry, "user.exec.interactiveMode") = mode;
  for (const auto& word : s.flags.all("exec-env"))
    change_plugin_variable(array_place(entry, "user.exec.env"), word);
}

/// `part` is "cluster", "user" or "context"; each of `fields` is set from the flag of its name.
void set_entry(session& s, const std::string& part, const words& fields) {
  if (s.flags.on("current") && !s.flags.operands.empty()) fail("you cannot specify both a context name and --current");
  const auto name = s.flags.on("current") ? current_context(s) : only_name(s);
  auto file = file_with_entry(s, part + "s", name);
  const bool known = static_cast<bool>(view(file.content)[part + "s"].item_with("name", name));
  auto& entry = entry_in(file, part + "s", name);
  for (const auto& field : fields) {
    if (!s.flags.given(field)) continue;
    auto path = fmt::format("{}.{}", part, field), value = s.flags.text(field);
    erase(entry, path);
    if (!value.empty() && std::find(std::begin(file_fields), std::end(file_fields), path) != std::end(file_fields)) {
      erase(entry, path + "-data");
      erase(entry, "cluster.insecure-skip-tls-verify");
      value = s.flags.on("embed-certs") ? encode_base64(read_file(value))
                                        : std::filesystem::absolute(value).lexically_normal().string();
      if (s.flags.on("embed-certs")) path += "-data";
    }
    if (field == "insecure-skip-tls-verify" && s.flags.on(field)) {
      erase(entry, "cluster.certificate-authority");
      erase(entry, "cluster.certificate-authority-data");
      place(entry, path) = true;
    } else if (field != "insecure-skip-tls-verify" && !value.empty()) {
      place(entry, path) = value;
    }
  }
  // A user with both a token and a password is invalid, so the new method replaces the other.
  const bool token = !s.flags.text("token").empty();
  const bool basic = !s.flags.text("username").empty() || !s.flags.text("password").empty();
  if (basic && !token) erase(entry, "user.token");
  for (const auto* path : {"user.username", "user.password"})
    if (token && !basic) erase(entry, path);
  set_plugin(s, entry);
  save_config(file);
  say("{}{} {} {}.\n", upper(part.substr(0, 1)), part.substr(1), quote(name),
      part != "context" ? "set"
      : known           ? "modified"
                        : "created");
}

void delete_entry(session& s, const std::string& part) {
  const auto name = only_name(s);
  auto file = file_with_entry(s, part + "s", name);
  auto& entries = array_place(file.content, part + "s");
  const auto found = std::find_if(entries.begin(), entries.end(), [&](view each) { return each["name"] == name; });
  if (found == entries.end()) fail("cannot delete {} {}, not in {}", part, name, file.path);
  entries.erase(found);
  if (part == "context" && view(merged_config(s))["current-context"] == name)
    write_err(
        "warning: this removed your active context, use \"kubectl config use-context\" to select a different one\n");
  save_config(file);
  say("deleted {} {} from {}\n", part, name, file.path);
}

/// `set` and `unset`, of "current-context" or "clusters.NAME.server".
void change_property(session& s, bool sets) {
  const auto& operands = s.flags.operands;
  if (operands.size() != (sets ? 2U : 1U))
    s.misuse(sets ? "a property and its value are required" : "one property is required");
  const auto [section, rest] = cut(operands[0], ".");
  const auto field = rest.substr(rest.rfind('.') + 1), part = section.substr(0, section.size() - 1);
  const bool is_field =
      has(rest, ".") && contains(split("cluster user namespace server certificate-authority certificate-authority-data "
                                       "insecure-skip-tls-verify tls-server-name proxy-url client-certificate "
                                       "client-certificate-data client-key client-key-data token "
                                       "tokenFile username password",
                                       ' '),
                                 field);
  const auto name = is_field ? rest.substr(0, rest.rfind('.')) : rest;
  if (operands[0] == "current-context") {
    set_current(s, sets ? operands[1] : "");
  } else {
    if (!contains({"clusters", "users", "contexts"}, section) || name.empty() || (sets && !is_field))
      fail("unable to parse {}: use current-context, or a path such as clusters.NAME.server", operands[0]);
    auto file = file_with_entry(s, section, name);
    if (!sets && !view(file.content)[section].item_with("name", name)) fail("current map key `{}` is invalid", name);
    auto& entry = entry_in(file, section, name);
    if (!is_field)
      array_place(file.content, section).erase(&entry);
    else if (!sets)
      erase(entry, part + "." + field);
    else if (field == "insecure-skip-tls-verify")
      place(entry, part + "." + field) = operands[1] == "true";
    else if (field.ends_with("-data"))
      place(entry, part + "." + field) =
          encode_base64(s.flags.on("set-raw-bytes") ? operands[1] : from_base64(replace_all(operands[1], "\n", "")));
    else
      place(entry, part + "." + field) = operands[1];
    save_config(file);
  }
  say("Property {} {}.\n", quote(operands[0]), sets ? "set" : "unset");
}

void rename_context(session& s) {
  if (s.flags.operands.size() != 2) s.misuse("the old and the new name are required");
  const auto &from = s.flags.operands[0], &to = s.flags.operands[1];
  const auto config = merged_config(s);
  auto file = file_with_entry(s, "contexts", from);
  if (!view(config)["contexts"].item_with("name", from))
    fail("cannot rename the context {}, it's not in {}", quote(from), file.path);
  if (view(config)["contexts"].item_with("name", to))
    fail("cannot rename the context {}, the context {} already exists in {}", quote(from), quote(to), file.path);
  place(entry_in(file, "contexts", from), "name") = to;
  save_config(file);
  if (view(config)["current-context"] == from) set_current(s, to);
  say("Context {} renamed to {}.\n", quote(from), quote(to));
}

} // namespace

void add_config(commands& to) {
  to.push_back(
      {"config", "COMMAND", "Show and change kubeconfigs", "get-contexts\nset-context --current --namespace=shop", ""});
  to.push_back({"config view", "", "Show the merged kubeconfig", "--minify\n--raw -o json",
                "@print flatten minify raw#config", view_config});
  to.push_back({"config current-context", "", "Print the current context", " ", "",
                [](session& s) { say("{}\n", current_context(s)); }});
  to.push_back(
      {"config get-contexts", "[NAME...]", "List contexts", "-o name", "no-headers output#plain", get_contexts});
  to.push_back({"config get-clusters", "", "List clusters", " ", "", [](session& s) { list_names(s, "clusters"); }});
  to.push_back({"config get-users", "", "List users", " ", "", [](session& s) { list_names(s, "users"); }});
  to.push_back({"config use-context|use", "NAME", "Set the current context", "staging", "", use_context});
  to.push_back({"config set-context", "NAME | --current", "Add or change a context",
                "staging --cluster=test --user=me --namespace=shop", "current",
                [](session& s) { set_entry(s, "context", {"cluster", "user", "namespace"}); }});
  to.push_back({"config set-cluster", "NAME", "Add or change a cluster",
                "test --server=https://192.0.2.1:6443 --certificate-authority=ca.crt --embed-certs", "embed-certs",
                [](session& s) {
                  set_entry(s, "cluster",
                            {"server", "certificate-authority", "insecure-skip-tls-verify", "tls-server-name"});
                }});
  to.push_back({"config set-credentials", "NAME", "Add or change a user",
                "me --client-certificate=me.crt --client-key=me.key",
                "embed-certs exec-api-version exec-arg exec-command exec-env exec-interactive-mode "
                "exec-provide-cluster-info",
                [](session& s) {
                  set_entry(s, "user", {"client-certificate", "client-key", "token", "username", "password"});
                }});
  to.push_back({"config set", "PROPERTY VALUE", "Set a value in the kubeconfig", "contexts.staging.namespace shop",
                "set-raw-bytes", [](session& s) { change_property(s, true); }});
  to.push_back({"config unset", "PROPERTY", "Remove a value or an entry from the kubeconfig",
                "current-context\nusers.me", "", [](session& s) { change_property(s, false); }});
  to.push_back({"config rename-context", "OLD NEW", "Rename a context", "default staging", "", rename_context});
  to.push_back({"config delete-context", "NAME", "Remove a context", "staging", "",
                [](session& s) { delete_entry(s, "context"); }});
  to.push_back({"config delete-cluster", "NAME", "Remove a cluster", "test", "",
                [](session& s) { delete_entry(s, "cluster"); }});
  to.push_back({"config delete-user", "NAME", "Remove a user", "me", "", [](session& s) { delete_entry(s, "user"); }});
}

} // namespace troupe::tools::kubectl
