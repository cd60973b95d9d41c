#include "policies/api/cli/client_config.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/manifests.hpp"
#include <algorithm>

namespace troupe::policies::kubectl {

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
