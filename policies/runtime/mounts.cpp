#include "policies/runtime/mounts.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <sstream>

namespace troupe::policies::oci {

namespace json = api::json;

namespace {

json::object entry(std::string_view destination, std::string_view type, std::string_view source,
                   std::initializer_list<std::string_view> options) {
  json::array list;
  for (auto o : options) list.emplace_back(json::string(o));
  return {{"destination", destination}, {"type", type}, {"source", source}, {"options", std::move(list)}};
}

json::object bind_mount(std::string_view destination, std::string_view source, bool read_only, propagation spread,
                        bool below = false) {
  json::array options{"rbind"};
  switch (spread) {
    case propagation::none: options.emplace_back("rprivate"); break;
    case propagation::host_to_container: options.emplace_back("rslave"); break;
    case propagation::bidirectional: options.emplace_back("rshared"); break;
  }
  options.emplace_back(!read_only ? "rw" : below ? "rro" : "ro");
  return {{"destination", destination}, {"type", "bind"}, {"source", source}, {"options", std::move(options)}};
}

/// Keeps "..", whose meaning depends on the links before it.
std::string without_empty_names(const std::string& path) {
  std::string out;
  for (const auto name : text::split(path, '/'))
    if (!name.empty() && name != ".") out.append("/").append(name);
  return out.empty() ? "/" : out;
}

int mount_depth(const mount_point& mount) {
  int depth = 0;
  for (const auto name : text::split(mount.container_path, '/'))
    if (!name.empty()) depth = name == ".." ? std::max(depth - 1, 0) : depth + 1;
  return depth;
}

} // namespace

bool is_at_or_above(const std::string& above, const std::string& path) {
  return above == path || above == "/" || (path.starts_with(above) && path[above.size()] == '/');
}

std::optional<std::vector<std::string>> unified_cgroup_options(const std::string& mounts) {
  std::optional<std::vector<std::string>> out;
  std::istringstream lines(mounts);
  for (std::string line; std::getline(lines, line);) {
    std::string source, path, type, options;
    std::istringstream(line) >> source >> path >> type >> options;
    if (path != "/sys/fs/cgroup") continue;
    out.reset(); // A later mount hides an earlier one.
    if (type != "cgroup2") continue;
    out.emplace();
    std::istringstream list(options);
    for (std::string o; std::getline(list, o, ',');)
      if (o == "nsdelegate" || o == "favordynmods" || o.starts_with("memory_") || o.starts_with("pids_"))
        out->push_back(o);
  }
  return out;
}

json::array spec_mounts(const container_config& container, const sandbox_files& files,
                        const std::vector<std::string>& cgroup_options) {
  bool privileged = container.secure.privileged;
  std::vector<json::object> defaults;
  defaults.push_back(entry("/proc", "proc", "proc", {"nosuid", "noexec", "nodev"}));
  defaults.push_back(entry("/dev", "tmpfs", "tmpfs", {"nosuid", "strictatime", "mode=755", "size=65536k"}));
  defaults.push_back(entry("/dev/pts", "devpts", "devpts",
                           {"nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"}));
  defaults.push_back(entry("/dev/mqueue", "mqueue", "mqueue", {"nosuid", "noexec", "nodev"}));
  defaults.push_back(entry("/sys", "sysfs", "sysfs", {"nosuid", "noexec", "nodev", privileged ? "rw" : "ro"}));
  defaults.push_back(entry("/sys/fs/cgroup", "cgroup", "cgroup",
                           {"nosuid", "noexec", "nodev", "relatime", privileged ? "rw" : "ro"}));
  for (auto& option : cgroup_options) defaults.back().at("options").as_array().emplace_back(option);

  auto own = container.mounts;
  for (auto& m : own) m.container_path = without_empty_names(m.container_path);
  auto add_unless_replaced = [&](const std::string& from, const std::string& to, bool read_only) {
    if (!from.empty() && std::none_of(own.begin(), own.end(), [&](auto& m) { return m.container_path == to; }))
      own.push_back({.host_path = from, .container_path = to, .read_only = read_only});
  };
  add_unless_replaced(files.shm, "/dev/shm", false);
  add_unless_replaced(files.hostname, "/etc/hostname", container.secure.read_only_root);
  add_unless_replaced(files.resolv_conf, "/etc/resolv.conf", container.secure.read_only_root);
  std::ranges::stable_sort(own, {}, mount_depth);
  json::array out;
  for (auto& d : defaults) {
    std::string at(d["destination"].as_string());
    bool replaced = std::any_of(own.begin(), own.end(), [&](auto& m) { return is_at_or_above(m.container_path, at); });
    if (!replaced) out.push_back(std::move(d));
  }
  for (auto& m : own) {
    out.push_back(bind_mount(m.container_path, m.host_path, m.read_only, m.spread, m.below != read_only_below::no));
    if (m.image.empty()) continue;
    for (auto* o : {"noexec", "nosuid", "nodev"}) out.back().at("options").as_array().emplace_back(o);
  }
  return out;
}

std::string root_propagation(const std::vector<mount_point>& mounts) {
  // Anything weaker than "rslave" leaves nested mounts shared, so mounts of the container could reach the host.
  const bool shared = std::ranges::any_of(mounts, [](auto& m) { return m.spread == propagation::bidirectional; });
  return shared ? "rshared" : "rslave";
}

} // namespace troupe::policies::oci
