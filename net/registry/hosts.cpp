#include "net/registry/hosts.hpp"
#include "net/tls/system_authorities.hpp"
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <iterator>
#include <optional>

namespace troupe::net::registry {

namespace {

namespace oci = policies::oci;
namespace fs = std::filesystem;

std::optional<std::string> content_of(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return std::nullopt;
  return std::string(std::istreambuf_iterator<char>(in), {});
}

std::vector<std::string> files_in(const fs::path& directory) {
  std::vector<std::string> out;
  std::error_code error;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error))
    out.push_back(it->path().filename().string());
  std::sort(out.begin(), out.end());
  return out;
}

error_or<std::vector<oci::registry_host>> settings_of(const std::string& registry,
                                                      const std::vector<std::string>& folders) {
  for (auto& folder : folders)
    for (auto& name : oci::host_directories(registry)) {
      auto directory = fs::path(folder) / name;
      std::error_code error;
      if (!fs::is_directory(directory, error)) continue;
      auto file = (directory / "hosts.toml").string();
      auto text = content_of(file);
      if (!text) return std::vector{oci::host_with_files(registry, directory.string(), files_in(directory))};
      auto found = oci::parse_hosts(*text, directory.string(), registry);
      if (!found) return tl::unexpected(fmt::format("{}: {}", file, found.error()));
      return found;
    }
  return std::vector{oci::own_host(registry)};
}

/// The certificates of a host come on top of those that the system trusts.
error_or<std::string> authorities(const std::vector<std::string>& files) {
  std::string out;
  if (files.empty()) return out;
  out = content_of(tls::system_authorities_file()).value_or("");
  for (auto& file : files) {
    auto text = content_of(file);
    if (!text) return tl::unexpected(fmt::format("unable to read CA cert \"{}\"", file));
    out += "\n" + *text;
  }
  return out;
}

error_or<tls::context> security_of(const oci::registry_host& from) {
  tls::client_options options;
  options.verify = !from.skip_verify && !from.guess_scheme;
  auto trusted = authorities(from.ca_files);
  if (!trusted) return tl::unexpected(trusted.error());
  options.ca_pem = std::move(*trusted);
  if (!from.client_files.empty()) {
    auto& [certificate, key] = from.client_files.front();
    auto text = content_of(certificate), secret = key.empty() ? text : content_of(key);
    if (!text || !secret)
      return tl::unexpected(fmt::format("unable to read CERT file \"{}\"", text ? key : certificate));
    options.certificate_pem = std::move(*text);
    options.key_pem = std::move(*secret);
  }
  return tls::context::client(options);
}

} // namespace

error_or<std::vector<host>> hosts_of(const std::string& registry, const std::vector<std::string>& folders) {
  auto all = settings_of(registry, folders);
  if (!all) return tl::unexpected(all.error());
  std::vector<host> out;
  for (auto& settings : *all) {
    auto at = http::parse_url(settings.url);
    if (!at) return tl::unexpected(fmt::format("unable to parse server {}", settings.url));
    auto secure = security_of(settings);
    if (!secure) return tl::unexpected(secure.error());
    const bool mirror = oci::is_mirror(settings, registry);
    out.push_back({std::move(settings), std::move(*at), std::move(*secure), mirror});
  }
  return out;
}

} // namespace troupe::net::registry
