#include "tools/import/k3s_config.hpp"
#include "net/user_files/text_file.hpp"
#include "policies/api/documents/yaml_writer.hpp"
#include "policies/cluster/k3s/registries.hpp"
#include "policies/cluster/k3s/settings.hpp"
#include "storage/files/replace.hpp"
#include "tools/import/report.hpp"
#include "tools/troupe/settings.hpp"
#include <set>

namespace troupe::tools::kubectl::importing {

namespace fs = std::filesystem;
namespace k3s = policies::k3s;

namespace {

using output_files = std::map<fs::path, std::string>;

json::object read_k3s_file(const arguments& flags, const fs::path& path) {
  const auto loaded = load_settings_file(path);
  if (!loaded) throw failure(loaded.error().message());
  inform(flags, "Read {}\n", path.string());
  return loaded->value().is_null() ? json::object() : loaded->value().get_object();
}

/// A dangling link counts, so that it is reported as unreadable.
bool has_entry(const fs::path& path) { return fs::exists(fs::symlink_status(path)); }

std::set<fs::path> k3s_drop_ins(const fs::path& directory) {
  std::set<fs::path> out;
  if (has_entry(directory))
    for (const auto& entry : fs::directory_iterator(directory))
      if (entry.path().extension() == ".conf") out.insert(entry.path());
  return out;
}

/// Reports the configuration that k3s takes from its host, without an option.
void report_host_inputs(const json::value& config, bool is_local, std::vector<k3s::translation>& all) {
  if (!view(config)["server"] && !k3s::settings_of(all).contains("time-zone"))
    all.push_back(
        {.source = "(time zone)",
         .note = "CronJobs use the zone of the host that creates the cluster; if k3s had another one, set time-zone"});
  if (!is_local && !view(config)["data-dir"]) return;
  const auto etc = fs::path(view(config)["data-dir"].text("/var/lib/rancher/k3s")) / "agent/etc";
  std::error_code error;
  for (fs::recursive_directory_iterator at(etc, error), end; !error && at != end; at.increment(error)) {
    const auto& path = at->path();
    if (path.extension() == ".tmpl")
      all.push_back({.source = path.string(), .note = "containerd templates are not read; see runtime-handlers"});
    else if (path.parent_path().filename() == "kubelet.conf.d" &&
             !contains({"00-k3s-defaults.conf", "10-cli-config.conf", "20-cli-config-dir"}, path.filename().string()))
      all.push_back({.source = path.string(), .note = "to translate this file, add config=FILE to kubelet-arg"});
  }
  if (error && error != std::errc::no_such_file_or_directory)
    all.push_back({.source = etc.string(), .note = error.message()});
}

json::object read_k3s_config(const arguments& flags, const fs::path& file) {
  std::set<fs::path> parts;
  if (has_entry(file)) parts.insert(file);
  if (const auto directory = file.string() + ".d"; has_entry(directory))
    for (const auto& entry : fs::directory_iterator(directory))
      if (!entry.is_directory() && contains({".yaml", ".yml"}, lower(entry.path().extension().string())))
        parts.insert(entry.path());
  json::object merged;
  for (const auto& part : parts)
    k3s::merge_config(merged, read_k3s_file(flags, part));
  if (parts.empty()) inform(flags, "There is no {}, so the defaults of k3s apply\n", file.string());
  return merged;
}

/// The service of this host does not belong to a configuration that was copied from another host.
std::string find_k3s_service(const arguments& flags, const fs::path& config) {
  if (flags.given("k3s-service")) return flags.text("k3s-service");
  if (config.lexically_normal() != "/etc/rancher/k3s/config.yaml") return {};
  words units{"/etc/systemd/system/k3s.service", "/etc/systemd/system/k3s-agent.service"};
  std::erase_if(units, [](const auto& each) { return !has_entry(each); });
  if (units.size() > 1) fail("both {} exist; choose one with --k3s-service", join(units, " and "));
  return join(units, "");
}

std::vector<k3s::translation> read_k3s_service(const arguments& flags, const std::string& unit, json::object& config) {
  if (unit.empty())
    return {{.source = "(service)", .note = "to translate its flags, name its unit with --k3s-service"}};
  const auto load = [&](const std::string& path) {
    const auto content = net::user_files::read_text(path);
    if (!content) throw failure(content.error().message());
    inform(flags, "Read {}\n", path);
    return *content + "\n\n";
  };
  auto merged = load(unit);
  for (const auto& part : k3s_drop_ins(unit + ".d"))
    merged += load(part);
  const fs::path beside = unit + ".env";
  const bool is_installed = contains({"/etc/systemd/system", "/lib/systemd/system", "/usr/lib/systemd/system"},
                                     beside.parent_path().string());
  auto files = k3s::environment_files(merged, fs::path(unit).stem().string());
  for (auto& path : files)
    if (!is_installed && fs::path(path).filename() == beside.filename()) path = beside.string();
  if (files.empty()) files.push_back(beside.string());
  std::string variables;
  words unread;
  for (const auto& path : files) {
    if (!is_installed && fs::path(path).parent_path() != beside.parent_path())
      unread.push_back(path);
    else if (has_entry(path))
      variables += load(path);
  }
  try {
    auto skipped = k3s::merge_service(config, merged, variables);
    for (const auto& path : unread)
      skipped.push_back(
          {.source = path, .note = fmt::format("the unit is a copy; add these variables to {}", beside.string())});
    if (const auto named = view(config["config"]).text(); !named.empty())
      skipped.push_back({.source = "config", .note = fmt::format("make sure that --k3s-config names {}", named)});
    config.erase("config");
    return skipped;
  } catch (const failure& error) {
    fail("cannot translate {}: {}; to ignore the service, use --k3s-service=''", unit, error.message);
  }
}

/// `directory` may be a copy of /etc/rancher/k3s from another host.
fs::path locate_k3s_file(const fs::path& directory, const std::string& path) {
  return directory / replace_all(path, "/etc/rancher/k3s/", "");
}

std::optional<json::object> read_kubelet_config(const arguments& flags, const fs::path& path) {
  if (!has_entry(path)) return std::nullopt;
  if (!fs::is_directory(path)) return read_k3s_file(flags, path);
  json::object merged;
  for (const auto& part : k3s_drop_ins(path))
    k3s::merge_config(merged, read_k3s_file(flags, part));
  return merged;
}

/// Removes the settings that it handles from `config`.
k3s::registry_files read_k3s_registries(const arguments& flags, const fs::path& directory, json::object& config) {
  const auto named = view(config["private-registry"]).text();
  const bool mirrors_only = k3s::is_true(config["disable-default-registry-endpoint"]);
  config.erase("private-registry");
  config.erase("disable-default-registry-endpoint");
  const auto file = locate_k3s_file(directory, or_else(named, "registries.yaml"));
  if (named.empty() && !has_entry(file)) return {};
  const json::value document = read_k3s_file(flags, file);
  try {
    return k3s::translate_registries(document, mirrors_only);
  } catch (const failure& error) {
    throw error.during("reading", file.string());
  }
}

output_files add_registries(const k3s::registry_files& registries, const fs::path& to,
                            std::vector<k3s::translation>& all) {
  output_files files;
  for (const auto& [host, content] : registries.hosts) {
    files[to / "certs.d" / host / "hosts.toml"] = content;
    all.push_back({"registry " + host, "registry-hosts-dir", to / "certs.d"});
  }
  const auto logins = to / "registry-auth.json";
  for (const auto& each : registries.auths)
    all.push_back({"login for " + std::string(each.key()), "registry-auth-file", logins});
  if (!registries.auths.empty()) files[logins] = go_json(json::object{{"auths", registries.auths}}, {.indent = 2});
  all.insert(all.end(), registries.skipped.begin(), registries.skipped.end());
  return files;
}

void write_new_files(const arguments& flags, const output_files& files) {
  for (const auto& [path, content] : files)
    if (has_entry(path) && net::user_files::read_bytes(path) != content)
      fail("{} exists and differs, so nothing was written; move it, or choose another --output-dir", path.string());
  for (const auto& [path, content] : files) {
    const auto done =
        storage::files::replace(path, content, storage::files::durability::power_failure, {.parent_mode = 0755});
    if (!done) throw failure(done.error().message);
    inform(flags, "Wrote {}\n", path.string());
  }
}

} // namespace

void import_k3s_config(const arguments& flags) {
  const fs::path from = flags.text("k3s-config"), to = fs::absolute(flags.text("output-dir", "/etc/troupe"));
  const auto file = fs::absolute(fs::is_directory(from) || !fs::exists(from) ? from / "config.yaml" : from);
  const auto unit = find_k3s_service(flags, file);
  // An agent often has only its service.
  if (!fs::exists(from) && (unit.empty() || flags.given("k3s-service"))) fail("{} does not exist", from.string());
  if (fs::weakly_canonical(to / "config.yaml").parent_path() == fs::weakly_canonical(file.parent_path()))
    fail("--output-dir must not be the directory of k3s");
  auto config = read_k3s_config(flags, file);
  const auto of_service = read_k3s_service(flags, unit, config);
  const bool uses_s3 = config.contains("etcd-s3") && k3s::is_true(config.at("etcd-s3"));
  const auto s3 = k3s::take_s3_destination(config);
  const auto registries = read_k3s_registries(flags, file.parent_path(), config);
  k3s::expand_kubelet_config(config, [&](const std::string& path) {
    return read_kubelet_config(flags, locate_k3s_file(file.parent_path(), path));
  });
  auto all = k3s::translate_config(config, node_setting_names());
  all.insert(all.end(), of_service.begin(), of_service.end());
  report_host_inputs(config, file.lexically_normal().parent_path() == "/etc/rancher/k3s", all);
  if (s3) all.push_back({"etcd-s3", "backup-s3-url", s3->url});

  const auto row = [](std::string_view verdict, const std::string& source, const std::string& result) {
    return json::object{{"verdict", verdict}, {"k3s", source}, {"troupe", result}};
  };
  json::array refused, rows;
  std::erase_if(all, [&](const k3s::translation& each) {
    const auto valid = each.setting.empty() ? error_or<>() : check_node_setting(each.setting, each.value);
    if (!valid) refused.push_back(row("refused", each.source, valid.error().message()));
    return !valid;
  });
  for (const auto& path : registries.certificates)
    if (const auto content = net::user_files::read_bytes(path); !content)
      refused.push_back(row("refused", "registry certificate", content.error().message()));
  auto files = add_registries(registries, to, all);
  if (s3 && k3s::settings_of(all).contains("backup-s3-url")) {
    files[to / "s3-credentials"] = s3->credentials;
    all.push_back({"etcd-s3 keys", "backup-s3-credentials-file", to / "s3-credentials"});
  }
  if (uses_s3 && !s3)
    refused.push_back(
        row("refused", "etcd-s3", "the bucket or its keys are not in the files, so no backup would reach S3"));
  for (const auto& each : all)
    rows.push_back(each.setting.empty()
                       ? row("skipped", each.source, each.note)
                       : row("translated", each.source, fmt::format("{}: {}", each.setting, each.value)));
  rows.insert(rows.end(), refused.begin(), refused.end());
  print_report(flags, json::object{{"items", rows}, {"settings", k3s::settings_of(all)}}, {"verdict", "k3s", "troupe"});
  if (!refused.empty() && (flags.on("check") || !flags.on("force")))
    throw failure::verbatim("Nothing was written. Use --force to write the valid settings anyway.");
  if (flags.on("check")) return;
  files[to / "config.yaml"] = policies::documents::write_yaml(k3s::settings_of(all));
  write_new_files(flags, files);
  inform(flags, "Start Troupe with --config {0}, or add TROUPE_CONFIG={0} to /etc/default/troupe.\n",
         (to / "config.yaml").string());
}

} // namespace troupe::tools::kubectl::importing
