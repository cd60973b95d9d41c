#include "policies/cluster/k3s/registries.hpp"
#include "policies/api/cli/failure.hpp"
#include <set>

namespace troupe::policies::k3s {

namespace {

/// Reports the keys of a mapping that are not `known`. An empty list allows all keys.
void check_mapping(view mapping, const std::string& path, const words& known, registry_files& out) {
  if (mapping && !mapping.value().is_object()) kubectl::fail("{} must be a mapping", path);
  for (const auto& [key, value] : mapping.members())
    if (!known.empty() && !kubectl::contains(known, key))
      out.skipped.push_back({.source = fmt::format("{} {}", path, key),
                             .note = fmt::format("the supported keys are: {}", kubectl::join(known, ", "))});
}

std::string toml_string(const std::string& value) { return json::serialize(json::string(value)); }

std::string tls_lines(view configs, const std::string& host) {
  const auto tls = (configs.member(host) ? configs.member(host) : configs.member("*"))["tls"];
  std::string out = is_true(tls["insecure_skip_verify"]) ? "skip_verify = true\n" : "";
  if (tls["ca_file"] != "") out += fmt::format("ca = {}\n", toml_string(tls["ca_file"].text()));
  if (tls["cert_file"] != "")
    out +=
        fmt::format("client = [[{}, {}]]\n", toml_string(tls["cert_file"].text()), toml_string(tls["key_file"].text()));
  return out;
}

/// hosts.toml can express only a rewrite that prefixes every repository. Returns "/PREFIX", or "" without a rewrite.
std::optional<std::string> rewrite_prefix(view rewrite) {
  if (!rewrite || (rewrite.value().is_object() && rewrite.size() == 0)) return "";
  for (const auto* all : {"(.*)", "^(.*)", "^(.*)$", "(.+)", "^(.+)$", "(^.+$)"})
    if (const auto to = rewrite.member(all).text(); rewrite.size() == 1 && to.ends_with("/$1"))
      return fmt::format("/{}", to.substr(0, to.size() - 3));
  return std::nullopt;
}

/// Returns the URL of an endpoint's API, and its host.
std::pair<std::string, std::string> parse_endpoint(std::string url) {
  while (url.ends_with('/'))
    url.pop_back();
  const bool plain = (url.starts_with("localhost:") || url.starts_with("127.0.0.1:")) && !url.ends_with(":443");
  if (!kubectl::has(url, "://")) url.insert(0, plain ? "http://" : "https://");
  const auto [host, path] = kubectl::cut(kubectl::cut(url, "://").second, "/");
  return {path.empty() ? url + "/v2" : url, host};
}

std::string hosts_file(view document, const std::string& registry, bool mirrors_only) {
  const auto mirrors = document["mirrors"], configs = document["configs"];
  const bool has_own = mirrors && mirrors.value().as_object().contains(registry);
  const auto mirror = mirrors.member(has_own ? registry : "*");
  const auto prefix = rewrite_prefix(mirror["rewrite"]);
  // Without its rewrite, a mirror could serve a different image under the same name.
  if (!prefix) return tls_lines(configs, registry);
  std::string server = tls_lines(configs, registry), tables;
  const auto endpoints = mirror["endpoint"].texts();
  std::set<std::string> seen;
  for (const auto& each : endpoints) {
    const auto [base, host] = parse_endpoint(each);
    const bool is_origin = host == registry || host == "registry-1.docker.io";
    const auto url = toml_string(is_origin ? base : base + *prefix);
    const auto lines = fmt::format("override_path = true\n{}", tls_lines(configs, host));
    if (mirrors_only && &each == &endpoints.back())
      server = fmt::format("server = {}\n{}", url, lines);
    else if (seen.insert(url).second)
      tables += fmt::format("\n[host.{}]\n{}", url, lines);
  }
  return server + tables;
}

void add_registry_config(const std::string& host, view config, registry_files& out) {
  const auto path = "configs " + host;
  check_mapping(config, path, {"auth", "tls"}, out);
  check_mapping(config["auth"], path + " auth", {"username", "password", "auth", "identity_token"}, out);
  check_mapping(config["tls"], path + " tls", {"ca_file", "cert_file", "key_file", "insecure_skip_verify"}, out);
  for (const auto* key : {"tls.ca_file", "tls.cert_file", "tls.key_file"})
    if (config[key] != "") out.certificates.push_back(config[key].text());
  const auto login = fmt::format("{}:{}", config["auth.username"], config["auth.password"]);
  const auto encoded = login == ":" ? config["auth.auth"].text() : kubectl::encode_base64(login);
  json::object entry;
  if (!encoded.empty()) entry["auth"] = encoded;
  if (config["auth.identity_token"] != "") entry["identitytoken"] = config["auth.identity_token"].text();
  if (entry.empty()) return;
  if (host == "*")
    out.skipped.push_back({.source = path + " auth", .note = "name each registry that should get this login"});
  else if (config["auth.username"] != "" && config["auth.password"] == "" && !entry.contains("identitytoken"))
    out.skipped.push_back({.source = path + " auth", .note = "it has no password; quote one that starts with # or !"});
  else
    out.auths[host == "registry-1.docker.io" ? "docker.io" : host] = std::move(entry);
}

void check_mirror(const std::string& registry, view mirror, registry_files& out) {
  const auto path = "mirrors " + registry;
  check_mapping(mirror, path, {"endpoint", "rewrite"}, out);
  if (mirror["endpoint"] && !mirror["endpoint"].value().is_array()) kubectl::fail("{} endpoint must be a list", path);
  if (mirror["endpoint"].size() == 0)
    out.skipped.push_back({.source = path, .note = "it has no endpoint, so images come from the registry itself"});
  else if (!rewrite_prefix(mirror["rewrite"]))
    out.skipped.push_back(
        {.source = path, .note = "a rewrite can only prefix all names, so images come from the registry itself"});
}

} // namespace

registry_files translate_registries(view document, bool mirrors_only) {
  registry_files out;
  check_mapping(document, "registries.yaml", {"mirrors", "configs"}, out);
  for (const std::string section : {"mirrors", "configs"}) {
    check_mapping(document[section], section, {}, out);
    for (const auto& [host, entry] : document[section].members()) {
      if (host.empty() || host.starts_with('.') || kubectl::has(host, "/")) {
        out.skipped.push_back({.source = fmt::format("{} {}", section, host), .note = "the key must be HOST[:PORT]"});
        continue;
      }
      (section == "mirrors" ? check_mirror : add_registry_config)(host, entry, out);
      out.hosts[host == "*" ? "_default" : host] = hosts_file(document, host, mirrors_only);
    }
  }
  // An empty file matters only as an exception from the default.
  if (!out.hosts.contains("_default")) std::erase_if(out.hosts, [](const auto& each) { return each.second.empty(); });
  return out;
}

} // namespace troupe::policies::k3s
