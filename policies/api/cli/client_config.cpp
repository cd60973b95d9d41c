#include "policies/api/cli/client_config.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/manifests.hpp"
#include <algorithm>

namespace troupe::policies::kubectl {

namespace {

void resolve_files(json::value& entry, const std::string& config_path) {
  const auto folder = config_path.substr(0, config_path.rfind('/') + 1);
  for (const std::string_view path : {"cluster.certificate-authority", "user.client-certificate", "user.client-key",
                                      "user.tokenFile", "user.exec.command"}) {
    const auto file = view(entry)[path].text();
    const bool in_search_path = path.ends_with("command") && !has(file, "/");
    if (!file.empty() && file[0] != '/' && !in_search_path) place(entry, path) = folder + file;
  }
}

/// Merges the named entries at `path` of all files. The first entry with a name wins.
json::array merge_entries(const std::vector<config_file>& files, std::string_view path, bool resolve) {
  std::map<std::string, json::value> entries;
  for (const auto& file : files)
    for (const auto entry : view(file.content)[path].items()) {
      const auto [added, first] = entries.emplace(entry["name"].text(), entry.value());
      if (first && resolve) resolve_files(added->second, file.path);
    }
  json::array out;
  for (auto& each : entries)
    out.push_back(std::move(each.second));
  return out;
}

} // namespace

json::value merge_configs(const std::vector<config_file>& files, bool resolve) {
  json::value out = json::object{{"kind", "Config"}, {"apiVersion", "v1"}};
  // As in kubectl 1.34 and later, empty preferences are omitted.
  for (const auto& file : files)
    if (view(file.content)["preferences.colors"].truth()) place(out, "preferences.colors") = true;
  if (auto entries = merge_entries(files, "preferences.extensions", false); !entries.empty())
    place(out, "preferences.extensions") = std::move(entries);
  for (const auto* section : {"clusters", "users", "contexts"}) {
    place(out, section) = nullptr;
    if (auto entries = merge_entries(files, section, resolve); !entries.empty())
      place(out, section) = std::move(entries);
  }
  std::string current;
  for (const auto& file : files)
    current = or_else(current, view(file.content)["current-context"].text());
  place(out, "current-context") = current;
  if (auto entries = merge_entries(files, "extensions", false); !entries.empty())
    place(out, "extensions") = std::move(entries);
  return out;
}

chosen_context choose_context(view config, const arguments& flags) {
  const auto context_name = or_else(flags.text("context"), config["current-context"].text());
  const auto context = config["contexts"].item_with("name", context_name);
  // Without --namespace, kubectl validates the whole context first, which has other messages.
  const bool validates = !flags.given("namespace"), named = !flags.text("context").empty();
  if (!context && named && !validates) fail("context {} does not exist", quote(context_name));
  if (!context && !context_name.empty() && (named || !flags.given("server")))
    throw failure::verbatim("Error in configuration: context was not found for specified context: " + context_name);
  const auto entry = [&](const std::string& what, std::string_view called) {
    const auto name = or_else(flags.text(what), context["context"][what].text());
    const auto found = config[what + "s"].item_with("name", name);
    if (!found && !flags.text(what).empty() && validates && what == "cluster")
      fail("no server found for cluster {}", quote(name));
    if (!found && !flags.text(what).empty()) fail("{} {} does not exist", called, quote(name));
    return found[what].value();
  };
  chosen_context out{entry("cluster", "cluster"), entry("user", "auth info"),
                     or_else(flags.text("namespace"), context["context.namespace"].text())};
  const auto lay_over = [&](json::value& to, std::initializer_list<std::string> names) {
    for (const auto& name : names) {
      if (flags.text(name).empty()) continue;
      place(to, name) = flags.text(name);
      erase(to, name + "-data");
    }
  };
  if (flags.on("insecure-skip-tls-verify") || flags.given("certificate-authority")) {
    erase(out.cluster, "certificate-authority");
    erase(out.cluster, "certificate-authority-data");
    place(out.cluster, "insecure-skip-tls-verify") = flags.on("insecure-skip-tls-verify");
  }
  if (flags.given("server")) erase(out.cluster, "tls-server-name");
  if (flags.given("token")) erase(out.user, "tokenFile");
  lay_over(out.cluster, {"server", "certificate-authority", "tls-server-name"});
  lay_over(out.user, {"client-certificate", "client-key", "token", "username", "password", "as", "as-uid"});
  if (flags.given("as-group")) place(out.user, "as-groups") = array_of(flags.all("as-group"));
  if (flags.given("as-user-extra")) erase(out.user, "as-user-extra");
  for (const auto& pair : flags.all("as-user-extra")) {
    const auto [key, value] = cut(pair, "=");
    if (key.empty() || !has(pair, "=")) fail("invalid --as-user-extra {}: use KEY=VALUE", quote(pair));
    auto& values = object_place(out.user, "as-user-extra")[key];
    (values.is_array() ? values.get_array() : values.emplace_array()).emplace_back(value);
  }
  out.user_name = or_else(flags.text("user"), context["context.user"].text());
  const view user = out.user;
  if (user["as"] == "" && (user["as-uid"] != "" || user["as-groups"].size() + user["as-user-extra"].size() != 0))
    fail("requesting uid, groups or user-extra for {} without impersonating a user", out.user_name);
  return out;
}

namespace {

constexpr std::string_view preference_version = "kubectl.config.k8s.io/v1beta1";

void rename_field(json::value& object, std::string_view from, std::string_view to) {
  auto value = view(object)[from].value();
  erase(object, from);
  if (!value.is_null()) place(object, to) = std::move(value);
}

void convert_alpha_preferences(json::value& preferences) {
  place(preferences, "apiVersion") = preference_version;
  rename_field(preferences, "overrides", "defaults");
  for (const auto* section : {"defaults", "aliases"})
    for (auto& entry : array_place(preferences, section))
      rename_field(entry, "flags", "options");
}

void add_unknown_fields(words& to, view object, const std::string& path, const words& known) {
  for (const auto& member : object.members())
    if (!contains(known, member.first)) to.push_back(path + member.first);
}

void set_plugin_policy(json::value& preferences, const arguments& flags) {
  const auto policy = flags.text("policy");
  if (policy.empty()) fail("--policy is required when --section=credentialplugin");
  if (!contains({"AllowAll", "DenyAll", "Allowlist"}, policy))
    fail(R"(--policy must be  "AllowAll", "DenyAll", or "Allowlist", got: {})", policy);
  if ((policy == "Allowlist") != flags.given("allowlist-entry"))
    fail("--allowlist-entry {} when --section=credentialplugin and --policy=Allowlist",
         policy == "Allowlist" ? "is required" : "may only be used");
  place(preferences, "credentialPluginPolicy") = policy;
  erase(preferences, "credentialPluginAllowlist");
  for (const auto& entry : flags.all("allowlist-entry")) {
    const auto [field, value] = cut(entry, "=");
    if (!has(entry, "=")) fail("improperly formatted allowlist entry: {}", quote(entry));
    if (field == "name") fail(R"(allowlist entry field "name" is deprecated, use "command" instead)");
    if (field != "command") fail("unrecognized allowlist entry field: {}", quote(field));
    if (trim(value).empty()) fail(R"(empty value in allowlist entry for field "command")");
    array_place(preferences, "credentialPluginAllowlist").push_back(json::object{{"command", value}});
  }
}

void set_command_entry(json::value& preferences, const std::string& section, const arguments& flags) {
  const bool alias = section == "aliases";
  if (alias == flags.text("name").empty())
    fail("--name {} when --section={}", alias ? "is required" : "should not be specified", section);
  if (!alias && (flags.given("prependarg") || flags.given("appendarg")))
    fail("--prependarg and --appendarg are only valid for --section=aliases");
  if (flags.text("command").empty()) fail("--command is required when --section=aliases or --section=defaults");
  const auto* key = alias ? "name" : "command";
  const auto name = flags.text(key);
  auto& entries = array_place(preferences, section);
  auto* entry = std::find_if(entries.begin(), entries.end(), [&](view each) { return each[key] == name; });
  if (entry == entries.end())
    entry = &entries.emplace_back(json::object{{key, name}});
  else if (!flags.on("overwrite"))
    fail("{} {} already exist{}, use --overwrite to replace", alias ? "alias" : "defaults for command", quote(name),
         alias ? "s" : "");
  place(*entry, "command") = flags.text("command");
  if (flags.given("prependarg")) place(*entry, "prependArgs") = array_of(flags.all("prependarg"));
  if (flags.given("appendarg")) place(*entry, "appendArgs") = array_of(flags.all("appendarg"));
  if (flags.given("option")) erase(*entry, "options");
  for (const auto& option : flags.all("option")) {
    if (!has(option, "=")) fail("invalid option format {}, expected flag=value", quote(option));
    const auto [flag_name, value] = cut(option.substr(option.find_first_not_of('-')), "=");
    array_place(*entry, "options").push_back(json::object{{"name", flag_name}, {"default", value}});
  }
}

} // namespace

parsed_preferences parse_preferences(std::string_view text) {
  auto documents = read_manifests(text);
  for (auto& document : documents) {
    if (view(document)["kind"] != "Preference") continue;
    if (view(document)["apiVersion"] == "kubectl.config.k8s.io/v1alpha1") convert_alpha_preferences(document);
    if (view(document)["apiVersion"] != preference_version) continue;
    words unknown;
    add_unknown_fields(
        unknown, document, "",
        {"apiVersion", "kind", "defaults", "aliases", "credentialPluginPolicy", "credentialPluginAllowlist"});
    for (const auto entry : view(document)["defaults"].items())
      add_unknown_fields(unknown, entry, "defaults.", split("command options", ' '));
    for (const auto entry : view(document)["aliases"].items())
      add_unknown_fields(unknown, entry, "aliases.", split("name command options prependArgs appendArgs", ' '));
    return {std::move(document), std::move(unknown)};
  }
  if (!documents.empty()) fail("no valid preferences found: expected a Preference of {}", preference_version);
  return {};
}

void validate_preferences(view preferences) {
  words names;
  for (const auto alias : preferences["aliases"].items()) {
    const auto name = alias["name"].text();
    if (name.empty() || !std::ranges::all_of(name, [](unsigned char c) { return std::isalpha(c) != 0; }))
      fail("invalid alias name {}, can only include alphabetical characters", quote(name));
    if (contains(names, name)) fail("duplicate alias name {}", name);
    names.push_back(name);
  }
  const auto policy = preferences["credentialPluginPolicy"].text("AllowAll");
  const auto allowlist = preferences["credentialPluginAllowlist"];
  if (!contains({"AllowAll", "DenyAll", "Allowlist"}, policy)) fail("unknown plugin policy: {}", quote(policy));
  if (policy == "Allowlist" ? allowlist.size() == 0 : static_cast<bool>(allowlist))
    fail("misconfigured credential plugin allowlist: the policy is {}, but the allowlist is {}", quote(policy),
         policy == "Allowlist" ? "empty" : "set");
}

words default_flags(view options, const arguments& typed, std::span<const flag* const> known,
                    std::string_view command) {
  words out;
  for (const auto option : options.items()) {
    const auto name = option["name"].text();
    if (std::ranges::none_of(known, [&](const flag* each) { return each->name() == name; }))
      fail("kuberc: invalid flag {} for command {}", name, command);
    if (!typed.given(name)) out.push_back(fmt::format("--{}={}", name, option["default"]));
  }
  return out;
}

void set_preference(json::value& preferences, const arguments& flags) {
  const auto section = flags.text("section");
  if (section.empty()) fail(R"(required flag(s) "section" not set)");
  if (!contains({"defaults", "aliases", "credentialplugin"}, section))
    fail(R"(--section must be "defaults", "aliases", or "credentialplugin", got: {})", section);
  place(preferences, "apiVersion") = preference_version;
  place(preferences, "kind") = "Preference";
  if (section == "credentialplugin")
    set_plugin_policy(preferences, flags);
  else
    set_command_entry(preferences, section, flags);
  validate_preferences(preferences);
}

} // namespace troupe::policies::kubectl
