#include "policies/api/cli/client_config.hpp"
#include "policies/api/cli/failure.hpp"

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

} // namespace troupe::policies::kubectl
