#include "policies/runtime/mounts.hpp"
#include "policies/runtime/security_check.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <sstream>

namespace troupe::policies::oci {

namespace json = api::json;

namespace {

json::object entry(std::string_view destination, std::string_view type, std::string_view source,
                   std::initializer_list<std::string_view> options) {
  json::array list;
  for (auto o : options)
    list.emplace_back(json::string(o));
  return {{"destination", destination}, {"type", type}, {"source", source}, {"options", std::move(list)}};
}

json::object bind_mount(std::string_view destination, std::string_view source, bool read_only, propagation spread,
                        bool below = false) {
  json::array options{"rbind"};
  switch (spread) {
  case propagation::none:
    options.emplace_back("rprivate");
    break;
  case propagation::host_to_container:
    options.emplace_back("rslave");
    break;
  case propagation::bidirectional:
    options.emplace_back("rshared");
    break;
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
  defaults.push_back(
      entry("/sys/fs/cgroup", "cgroup", "cgroup", {"nosuid", "noexec", "nodev", "relatime", privileged ? "rw" : "ro"}));
  for (auto& option : cgroup_options)
    defaults.back().at("options").as_array().emplace_back(option);

  auto own = container.mounts;
  for (auto& m : own)
    m.container_path = without_empty_names(m.container_path);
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
    for (auto* o : {"noexec", "nosuid", "nodev"})
      out.back().at("options").as_array().emplace_back(o);
  }
  return out;
}

std::string root_propagation(const std::vector<mount_point>& mounts) {
  // Anything weaker than "rslave" leaves nested mounts shared, so mounts of the container could reach the host.
  const bool shared = std::ranges::any_of(mounts, [](auto& m) { return m.spread == propagation::bidirectional; });
  return shared ? "rshared" : "rslave";
}

namespace {

/// Adds the components of a path to a stack, so that the first one is on top.
void push_components(std::vector<std::string>& pending, std::string_view path) {
  const auto names = text::split(path, '/');
  for (auto name = names.rbegin(); name != names.rend(); ++name)
    if (!name->empty() && *name != ".") pending.emplace_back(*name);
}

/// The links of /proc and /sys are unknown before the container exists, so no path may use one to leave them.
bool may_leave_kernel_directory(const mount_layout::location& at, const std::string& name) {
  const bool is_process = name == "self" || name == "thread-self" || text::parse_integer<std::uint32_t>(name);
  return at.host_path.empty() && (name == ".." || (at.path == "/proc" && is_process));
}

bool is_shared_entry(const api::json::value& entry) {
  return std::ranges::count(api::strings_at(entry, {"options"}), "rshared") > 0;
}

/// The mounts in a tree already have their options, which a recursive option would replace.
api::json::object mount_of_tree(const api::json::array& group, const std::string& tree) {
  auto outermost = group.front().as_object();
  api::json::array options{"rbind", std::ranges::any_of(group, is_shared_entry) ? "rshared" : "rslave"};
  for (const auto& option : api::list_at(outermost, {"options"}))
    if (option != "bind" && option != "rbind" && option != "rprivate" && option != "rslave" && option != "rshared")
      options.push_back(option == "rro" ? "ro" : option);
  outermost["options"] = std::move(options);
  outermost["source"] = fmt::format("{}{}", tree, api::string_at(outermost, {"destination"}));
  return outermost;
}

} // namespace

const mount_layout::placed_mount* mount_layout::mount_above(std::string path) const {
  while (!path.empty()) {
    path.resize(path.rfind('/'));
    if (const auto found = visible_.find(path); found != visible_.end()) return &mounts_[found->second];
  }
  return nullptr;
}

mount_layout::location mount_layout::child_of(const location& parent, const std::string& name) const {
  const auto path = parent.path + "/" + name;
  if (const auto found = visible_.find(path); found != visible_.end()) return {path, mounts_[found->second].source};
  return {path, parent.host_path.empty() ? "" : parent.host_path + "/" + name};
}

error_or<mount_layout::location> mount_layout::resolve(std::string_view path) const {
  int links_left = 40;
  std::vector<location> visited{{"", root_}};
  std::vector<std::string> pending;
  push_components(pending, path);
  while (!pending.empty()) {
    const auto name = std::move(pending.back());
    pending.pop_back();
    if (may_leave_kernel_directory(visited.back(), name))
      return failure(fmt::format("{} must not lead through {}/{}", path, visited.back().path, name));
    if (name == "..") {
      if (visited.size() > 1) visited.pop_back();
      continue;
    }
    auto next = child_of(visited.back(), name);
    constexpr std::size_t path_bytes_max = 4095;
    if (next.path.size() > path_bytes_max || next.host_path.size() > path_bytes_max)
      return failure(fmt::format("{} leads to a path that is too long", path));
    const auto target = next.host_path.empty() || visible_.contains(next.path) ? "" : read_link_(next.host_path);
    if (target.empty()) {
      visited.push_back(std::move(next));
      continue;
    }
    if (--links_left < 0) return failure(fmt::format("{} has too many levels of links", path));
    if (target.starts_with('/')) visited.resize(1);
    push_components(pending, target);
  }
  return visited.size() == 1 ? location{"/", root_} : visited.back();
}

error_or<> mount_layout::add(const api::json::value& mount) {
  const std::string destination(api::string_at(mount, {"destination"})), source(api::string_at(mount, {"source"}));
  const auto found = resolve(destination);
  if (!found) return tl::unexpected(found.error());
  // Runtimes differ in whether they remove ".." before or after they follow a link.
  if (const auto cleaned = std::filesystem::path(destination).lexically_normal().string(); cleaned != destination)
    if (const auto other = resolve(cleaned); !other || other->path != found->path)
      return failure(fmt::format("{} must not have \"..\" after a link", destination));
  // The configuration is JSON, so the OCI runtime would receive another path.
  if (!text::is_utf8(destination) || !text::is_utf8(found->path))
    return failure(fmt::format("{} leads to a path that is not valid UTF-8", text::valid_utf8(destination)));
  const bool is_volume = source.starts_with('/');
  if (found->path == "/") return failure(fmt::format("the volume at {} would replace /", destination));
  if (is_volume && is_device_directory(found->path) && !is_at_or_above("/dev", source))
    return tl::unexpected(device_directory_error(found->path));
  // The new mount hides those below it. '0' is the character after '/'.
  visible_.erase(visible_.lower_bound(found->path + "/"), visible_.lower_bound(found->path + "0"));
  const auto* above = mount_above(found->path);
  const auto outermost = is_volume && above && !above->source.empty() ? above->outermost : mounts_.size();
  visible_[found->path] = mounts_.size();
  mounts_.push_back({mount.as_object(), is_volume ? source : "", outermost});
  mounts_.back().entry["destination"] = found->path;
  return {};
}

mount_layout::mount_plan mount_layout::plan_where(const std::string& directory,
                                                  bool (*needs_tree)(const api::json::array&)) const {
  std::map<std::size_t, api::json::array> groups;
  for (const auto& each : mounts_)
    groups[each.outermost].push_back(each.entry);
  mount_plan out;
  for (auto& [index, group] : groups) {
    if (!needs_tree(group)) {
      out.mounts.insert(out.mounts.end(), group.begin(), group.end());
      continue;
    }
    const auto tree = fmt::format("{}/{}", directory, index);
    out.mounts.push_back(mount_of_tree(group, tree));
    out.trees[tree] = std::move(group);
  }
  return out;
}

mount_layout::mount_plan mount_layout::plan(const std::string& directory) const {
  return plan_where(directory, [](const api::json::array& group) { return group.size() > 1; });
}

mount_layout::mount_plan mount_layout::plan_for_bidirectional(const std::string& directory) const {
  return plan_where(directory, [](const api::json::array& group) {
    return std::any_of(group.begin(), group.end() - 1, is_shared_entry);
  });
}

error_or<> check_mount_propagation(const mount_point& wanted, const source_mount& source) {
  const bool is_bidirectional = wanted.spread == propagation::bidirectional;
  if (wanted.spread == propagation::none || source.is_shared) return {};
  // Such a container works under the kubelet, which shares its own directory. It misses no mount here either, because
  // only a Bidirectional container would mount below such a volume, and that container is rejected.
  if (!is_bidirectional && (source.is_slave || source.is_in_data_directory)) return {};
  return failure(
      fmt::format("path \"{}\" is mounted on \"{}\" but it is not a shared{} mount, which mountPropagation {} needs; "
                  "run 'mount --make-rshared /' on the node, now and at each boot",
                  wanted.host_path, source.mount_point, is_bidirectional ? "" : " or slave",
                  is_bidirectional ? "Bidirectional" : "HostToContainer"));
}

} // namespace troupe::policies::oci
