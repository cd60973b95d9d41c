#include "actors/runtime/settings.hpp"
#include "actors/framework/settings/stored.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/runtime/interface/embedded.hpp"
#include "actors/runtime/program_settings.hpp"
#include "policies/framework/settings_objects.hpp"
#include "policies/runtime/interface/registry_hosts.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::runtime {

/// A directory like containerd's certs.d, with one subdirectory for each registry.
extern const settings::file_format hosts_directory_format;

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

void runtime_options::select(std::string_view runtime) {
  endpoint = runtime.starts_with("unix://") ? runtime : "";
  kind = runtime == "hollow" ? runtime_kind::hollow : runtime_kind::embedded;
  if (!endpoint.empty()) kind = runtime_kind::cri;
}

std::string runtime_options::selected() const {
  if (kind == runtime_kind::cri) return endpoint;
  return kind == runtime_kind::embedded ? "embedded" : "hollow";
}

void declare_settings(settings::table& table) {
  auto& options = table.edit<runtime_options>();
  const auto set_runtime = [&options](const std::string& input) -> error_or<> {
    const bool is_socket = input.starts_with("unix:///");
    const auto word = text::lower(input);
    if (!is_socket && word != "embedded" && word != "hollow")
      return failure(input +
                     " is not embedded, hollow, or a CRI socket such as unix:///run/containerd/containerd.sock");
    options.select(is_socket ? input : word);
    return {};
  };
  table.section(settings::help_group::general, settings::scope::host);
  table.add("runtime", "RUNTIME", settings::parsed_field{set_runtime, [&options] { return options.selected(); }},
            "Container runtime: embedded, unix://SOCKET for containerd or CRI-O, or hollow to simulate pods");

  const auto all_absolute = [](const std::string& list) {
    const auto is_absolute = [](std::string_view path) { return path.starts_with('/'); };
    return settings::require(std::ranges::all_of(text::split(list, ':'), is_absolute), "use absolute paths");
  };
  auto& embedded = table.edit<embedded_config>();
  table.section(settings::help_group::pods, settings::scope::host);
  table
      .add("cni-conf-dir", "DIR", &embedded.cni_conf_dir,
           "Directory in which the embedded runtime publishes its network, or finds one with --disable network")
      .normalize(settings::make_absolute)
      .check([](const std::string& path) { return settings::require(!path.empty(), "the path must not be empty"); })
      .note_given(embedded.publishes_network);
  table
      .add("cni-bin-dir", "DIRS", &embedded.cni_bin_dir,
           "Directories with the plugins of that configuration, separated by colons")
      .check(all_absolute);
  table
      .add("runtime-handlers", "LIST", &options.handlers,
           "Additional RuntimeClass handlers of the embedded runtime, such as sysbox=/usr/bin/sysbox-runc. Each "
           "program must accept the commands of runc")
      .accepted_by(policies::oci::parse_custom_handlers);
  table.section(settings::help_group::images, settings::scope::cluster, {policies::cluster::component::kubelet});
  table
      .add("registry-hosts-dir", "DIR", &embedded.registry_hosts_dir,
           "Directory with mirrors and certificates of registries, in the layout of containerd's certs.d")
      .normalize(settings::make_absolute)
      .file(hosts_directory_format)
      .credential();
  table.section(settings::help_group::testing, settings::scope::host);
  const auto delay = units::durations(units::millisecond, 0, UINT32_MAX * units::millisecond);
  table
      .add("hollow-delay-ms", "DURATION", settings::unit_count_field(options.hollow_delay_ms, delay),
           "How long a simulated pod takes to start")
      .show_default("");
  declare_program_settings(table);
}

} // namespace troupe::actors::runtime
