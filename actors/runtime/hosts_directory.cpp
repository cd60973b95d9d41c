#include "actors/runtime/hosts_directory.hpp"
#include "policies/framework/settings_objects.hpp"
#include "policies/runtime/interface/registry_hosts.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <string>

namespace troupe::actors::runtime {

namespace {

/// Returns the files that a hosts.toml names. Relative names get the prefix "REGISTRY/".
error_or<std::set<std::string>> files_named_in(const std::string& toml, const std::string& registry) {
  const auto hosts = policies::oci::parse_hosts(toml, registry, registry == "_default" ? "docker.io" : registry);
  if (!hosts) return failure(fmt::format("{}/hosts.toml", registry), hosts.error());
  std::set<std::string> out;
  for (const auto& host : *hosts) {
    out.insert(host.ca_files.begin(), host.ca_files.end());
    for (const auto& [certificate, key] : host.client_files) {
      out.insert(certificate);
      if (!key.empty()) out.insert(key);
    }
  }
  return out;
}

/// Copies the files that a hosts.toml names outside of its directory, and makes it refer to the copies.
error_or<> embed_named_files(std::map<std::string, std::string>& files, const std::filesystem::path& root,
                             const std::string& registry) {
  const auto toml = files.find(registry + "/hosts.toml");
  if (toml == files.end()) return {};
  const auto named = files_named_in(toml->second, registry);
  if (!named) return failure(named.error());
  int count = 0;
  for (const auto& path : *named) {
    if (files.contains(path)) continue;
    const auto content = settings::read_setting_file(root / path);
    if (!content) return failure(content.error());
    const auto copy = fmt::format("embedded-{}.pem", ++count);
    const auto written = path.starts_with('/') ? path : path.substr(registry.size() + 1);
    for (const char quote : {'"', '\''})
      toml->second =
          text::replace_all(toml->second, fmt::format("{0}{1}{0}", quote, written), fmt::format("'{}'", copy));
    files[fmt::format("{}/{}", registry, copy)] = *content;
  }
  return {};
}

error_or<std::string> pack_hosts_directory(const std::string& root) try {
  std::map<std::string, std::string> files;
  std::size_t bytes = 0;
  for (const auto& directory : std::filesystem::directory_iterator(root)) {
    const auto registry = directory.path().filename().string();
    if (!directory.is_directory() || registry.starts_with('.')) continue;
    for (const auto& file : std::filesystem::directory_iterator(directory)) {
      if (file.is_directory()) continue;
      auto content = settings::read_setting_file(file.path());
      if (!content) return content;
      bytes += content->size();
      if (bytes > policies::stored_settings::value_bytes_max) return tl::unexpected(root + " is too large");
      files[fmt::format("{}/{}", registry, file.path().filename().string())] = *content;
    }
    if (auto done = embed_named_files(files, root, registry); !done) return failure(done.error());
  }
  if (files.empty()) return tl::unexpected(root + " has no file such as docker.io/hosts.toml");
  api::json::object out;
  for (const auto& [path, content] : files)
    out[path] = content;
  return api::json::serialize(out);
} catch (const std::filesystem::filesystem_error& error) {
  return failure(fmt::format("{}: {}", error.path1().string(), error.code().message()));
}

error_or<> validate_hosts_directory(const std::string& content) {
  const auto files = settings::directory_files(content);
  if (!files) return failure(files.error());
  for (const auto& [path, toml] : *files) {
    if (!path.ends_with("/hosts.toml")) continue;
    const auto named = files_named_in(toml, path.substr(0, path.find('/')));
    if (!named) return failure(named.error());
    for (const auto& file : *named)
      if (!files->contains(std::filesystem::path(file).lexically_normal()))
        return failure(fmt::format("{} names {}, which is not part of the value", path, file));
  }
  return {};
}

} // namespace

const settings::file_format hosts_directory_format{validate_hosts_directory, pack_hosts_directory, true};

} // namespace troupe::actors::runtime
