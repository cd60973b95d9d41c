#include "policies/runtime/interface/registry_hosts.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <sstream>
#define TOML_EXCEPTIONS 0
#include <toml++/toml.h>

namespace troupe::policies::oci {

namespace {

std::string path_in(std::string_view directory, std::string_view name) {
  return name.starts_with('/') ? std::string(name) : fmt::format("{}/{}", directory, name);
}

/// "https://a/b" from "a/b/", with the version of the API at its end unless the path is to be taken as it is.
std::string api_url(std::string_view server, bool whole) {
  std::string out(server);
  if (!out.starts_with("http://") && !out.starts_with("https://")) out.insert(0, "https://");
  while (out.ends_with('/'))
    out.pop_back();
  if (!whole && !out.ends_with("/v2")) out += "/v2";
  return out;
}

/// One string, or a list of them.
std::vector<std::string> strings_of(const toml::node* node) {
  std::vector<std::string> out;
  if (!node) return out;
  if (auto* one = node->as_string()) out.push_back(one->get());
  if (auto* list = node->as_array())
    for (auto& each : *list)
      if (auto* text = each.as_string()) out.push_back(text->get());
  return out;
}

error_or<> read_capabilities(const toml::table& from, registry_host& to) {
  auto found = strings_of(from.get("capabilities"));
  if (found.empty()) return {};
  to.can_pull = to.can_resolve = false;
  for (auto& each : found) {
    each = text::lower(each);
    if (each == "pull")
      to.can_pull = true;
    else if (each == "resolve")
      to.can_resolve = true;
    else if (each != "push")
      return failure(fmt::format("unknown capability {}", each));
  }
  return {};
}

/// A file, a list of files, or a list of pairs of certificate and key.
void read_client(const toml::table& from, std::string_view directory, registry_host& to) {
  auto* node = from.get("client");
  for (auto& file : strings_of(node))
    to.client_files.emplace_back(path_in(directory, file), "");
  auto* list = node ? node->as_array() : nullptr;
  if (!list) return;
  for (auto& each : *list)
    if (auto pair = each.is_array() ? strings_of(&each) : std::vector<std::string>{}; !pair.empty())
      to.client_files.emplace_back(path_in(directory, pair[0]),
                                   pair.size() < 2 || pair[1].empty() ? "" : path_in(directory, pair[1]));
}

error_or<> read_host(const toml::table& from, std::string_view directory, registry_host& to) {
  if (auto done = read_capabilities(from, to); !done) return done;
  to.skip_verify = from["skip_verify"].value_or(to.skip_verify);
  for (auto& file : strings_of(from.get("ca")))
    to.ca_files.push_back(path_in(directory, file));
  read_client(from, directory, to);
  if (auto* fields = from["header"].as_table())
    for (auto& [name, value] : *fields)
      for (auto& text : strings_of(&value))
        to.headers.emplace_back(std::string(name.str()), text);
  if (auto text = from["dial_timeout"].value<std::string>()) {
    auto parsed = text::parse_duration(*text);
    if (!parsed) return failure(fmt::format("invalid dial_timeout \"{}\"", *text));
    to.dial_timeout = std::chrono::duration_cast<std::chrono::milliseconds>(*parsed);
  }
  return {};
}

} // namespace

std::vector<std::string> host_directories(std::string_view registry) {
  std::vector<std::string> out;
  if (auto colon = registry.rfind(':'); colon != std::string_view::npos && colon > 0)
    out.push_back(fmt::format("{}_{}_", registry.substr(0, colon), registry.substr(colon + 1)));
  out.emplace_back(registry);
  out.emplace_back("_default");
  return out;
}

registry_host own_host(std::string_view registry) {
  registry_host out;
  out.guess_scheme = is_local_registry(registry);
  out.url = fmt::format("{}://{}/v2", out.guess_scheme ? "http" : "https",
                        registry == "docker.io" ? "registry-1.docker.io" : registry);
  return out;
}

error_or<std::vector<registry_host>> parse_hosts(std::string_view text, std::string_view directory,
                                                 std::string_view registry) {
  auto parsed = toml::parse(text);
  if (!parsed)
    return failure(fmt::format("line {}: {}", parsed.error().source().begin.line, parsed.error().description()));
  auto& file = parsed.table();
  // Tables are sorted by name; the order that counts is that of the file.
  std::vector<std::pair<toml::source_position, std::string>> order;
  auto* hosts = file["host"].as_table();
  if (hosts)
    for (auto& [name, value] : *hosts)
      if (value.is_table()) order.emplace_back(value.source().begin, std::string(name.str()));
  std::stable_sort(order.begin(), order.end(), [](auto& a, auto& b) { return a.first < b.first; });
  std::vector<registry_host> out;
  for (auto& [line, name] : order) {
    auto& settings = *hosts->get(name)->as_table();
    registry_host host;
    host.url = api_url(name, settings["override_path"].value_or(false));
    if (auto done = read_host(settings, directory, host); !done) return tl::unexpected(done.error());
    out.push_back(std::move(host));
  }
  auto last = own_host(registry);
  if (auto server = file["server"].value<std::string>(); server && !server->empty()) {
    last.url = api_url(*server, file["override_path"].value_or(false));
    last.guess_scheme = false;
  }
  if (auto done = read_host(file, directory, last); !done) return tl::unexpected(done.error());
  out.push_back(std::move(last));
  return out;
}

registry_host host_with_files(std::string_view registry, std::string_view directory,
                              const std::vector<std::string>& names) {
  auto out = own_host(registry);
  for (auto& name : names) {
    if (name.ends_with(".crt")) out.ca_files.push_back(path_in(directory, name));
    if (!name.ends_with(".cert")) continue;
    auto key = name.substr(0, name.size() - 5) + ".key";
    bool apart = std::find(names.begin(), names.end(), key) != names.end();
    out.client_files.emplace_back(path_in(directory, name), apart ? path_in(directory, key) : "");
  }
  if (!out.ca_files.empty()) {
    out.guess_scheme = false;
    out.url.replace(0, out.url.find(':'), "https");
  }
  return out;
}

bool is_mirror(const registry_host& host, std::string_view registry) {
  auto server = std::string_view(host.url).substr(host.url.find("//") + 2);
  server = server.substr(0, server.find('/'));
  return server != registry && !(registry == "docker.io" && server == "registry-1.docker.io");
}

error_or<std::string> toml_to_json(std::string_view document) {
  const auto parsed = toml::parse(document);
  if (!parsed)
    return failure(fmt::format("line {}: {}", parsed.error().source().begin.line, parsed.error().description()));
  std::ostringstream out;
  out << toml::json_formatter(parsed.table());
  return out.str();
}

} // namespace troupe::policies::oci
