#include "actors/process/backup_placement.hpp"
#include "actors/kubelet/machine.hpp"
#include "net/http/target.hpp"
#include "net/netlink/address.hpp"
#include "policies/kubelet/volumes/host_mount.hpp"
#include "policies/text/address_span.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <mntent.h>
#include <netdb.h>
#include <netinet/in.h>
#include <set>

namespace troupe::actors::cluster {

using policies::cluster::survived_loss;

namespace {

namespace fs = std::filesystem;
using placement_addresses = std::vector<text::ip_address>;

placement_addresses look_up_storage_server(const std::string& name) {
  addrinfo* found = nullptr;
  if (::getaddrinfo(name.c_str(), nullptr, nullptr, &found) != 0) return {};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, ::freeaddrinfo);
  placement_addresses out;
  for (const auto* each = found; each != nullptr; each = each->ai_next) {
    if (each->ai_family == AF_INET)
      out.push_back(text::ip_address::from_bytes(&reinterpret_cast<sockaddr_in*>(each->ai_addr)->sin_addr, 4));
    if (each->ai_family == AF_INET6)
      out.push_back(text::ip_address::from_bytes(&reinterpret_cast<sockaddr_in6*>(each->ai_addr)->sin6_addr, 16));
  }
  return out;
}

/// Converts IPv4 addresses that are mapped into IPv6, so that they can be compared.
placement_addresses storage_server_addresses(std::string_view name, const placement_host& host) {
  const auto literal = text::parse_strict_ip(name);
  auto out = literal ? placement_addresses(1, *literal) : host.resolve(std::string(name));
  for (auto& address : out)
    address = policies::services::narrowed(policies::services::widened(address));
  return out;
}

template <class Range> bool placements_overlap(const Range& a, const Range& b) {
  return std::ranges::find_first_of(a, b) != a.end();
}

bool may_be_this_host(const placement_addresses& server, const placement_host& host) {
  const auto own = host.own_addresses();
  return own.empty() || placements_overlap(server, own) ||
         std::ranges::any_of(server, [](const text::ip_address& ip) { return ip.loopback() || ip.unspecified(); });
}

struct traced_mount {
  policies::volumes::mount_entry entry;
  std::string id, parent, source, options;

  [[nodiscard]] std::string_view option(std::string_view name) const {
    for (auto each : text::split(options, ','))
      if (text::take_until(each, '=') == name) return each;
    return {};
  }

  /// Returns the hosts of a network file system, or none for other types.
  [[nodiscard]] std::vector<std::string_view> servers() const {
    const auto& type = entry.type;
    if (type == "nfs" || type == "nfs4" || type == "cifs" || type == "smb3") return {option("addr")};
    if (type != "ceph" && type != "fuse.sshfs") return {};
    const auto monitors = option("mon_addr"), hosts = std::string_view(source).substr(0, source.find('/'));
    auto out = monitors.empty() ? text::split(hosts, ',') : text::split(monitors, '/');
    for (auto& name : out) {
      name.remove_prefix(name.find('@') + 1);
      name = name.starts_with('[') ? name.substr(1, name.find(']') - 1) : name.substr(0, name.find(':'));
    }
    return out;
  }
};

/// Follows parent IDs from the root, because a mount hides the older mounts below its mount point.
std::optional<traced_mount> visible_mount_of(const std::string& path, const std::string& mountinfo) {
  std::vector<traced_mount> above;
  for (auto line : text::split(mountinfo, '\n')) {
    const auto parsed = policies::volumes::parse_mount_table(line);
    if (parsed.empty() || (parsed[0].path != "/" && !(path + '/').starts_with(parsed[0].path + '/'))) continue;
    auto& mount = above.emplace_back();
    mount.entry = parsed[0];
    mount.id = text::take_until(line, ' ');
    mount.parent = text::take_until(line, ' ');
    line = line.substr(line.find(" - ") + 3);
    text::take_until(line, ' ');
    mount.source = text::take_until(line, ' ');
    mount.options = line;
  }
  std::ranges::sort(above, {}, [](const traced_mount& mount) { return mount.entry.path.size(); });
  std::optional<traced_mount> out;
  for (auto next = above.begin(); next != above.end();
       next = std::ranges::find(above, out->id, &traced_mount::parent)) {
    out = *next;
    above.erase(next);
  }
  return out;
}

/// Everything that the files below a path depend on.
struct backing_storage {
  std::set<std::string> parts; ///< File systems, pools, block devices and disks
  placement_addresses servers;
  bool in_memory = false, on_disk = false;
  bool in_pool = false; ///< ZFS is durable, but sysfs does not list its disks.
  bool untraced = false;
};

class backing_tracer {
public:
  static backing_storage trace(const std::string& path, const placement_host& host) {
    backing_tracer tracer(host);
    auto existing = fs::absolute(path);
    while (!fs::exists(fs::symlink_status(existing)))
      existing = existing.parent_path();
    tracer.add_path(existing);
    return std::move(tracer.found_);
  }

private:
  explicit backing_tracer(const placement_host& host) : host_(host), sysfs_(host.sysfs) {}

  void add_path(const fs::path& path) {
    std::error_code error;
    const auto mount = visible_mount_of(fs::canonical(path, error).string(), kubelet::text_of_file(host_.mountinfo));
    // A path from another mount namespace can lead back to a file system that was already visited.
    if (error || !mount || !found_.parts.insert(mount->entry.device).second) {
      found_.untraced = true;
      return;
    }
    const auto& type = mount->entry.type;
    if (type == "tmpfs" || type == "ramfs" || type == "devtmpfs" || type == "rootfs") {
      found_.in_memory = true;
    } else if (type == "zfs") {
      found_.parts.insert("zfs " + mount->source.substr(0, mount->source.find_first_of("/@")));
      found_.in_pool = true;
    } else if (type == "btrfs") {
      add_btrfs(mount->source);
    } else if (type == "overlay" && mount->option("upperdir").starts_with('/')) {
      add_path(mount->option("upperdir"));
    } else if (const auto servers = mount->servers(); !servers.empty()) {
      for (const auto name : servers)
        add_server(name);
    } else {
      add_device(sysfs_ / "dev/block" / mount->entry.device);
    }
  }

  void add_server(std::string_view name) {
    const auto addresses = storage_server_addresses(name, host_);
    if (addresses.empty() || may_be_this_host(addresses, host_)) found_.untraced = true;
    found_.servers.insert(found_.servers.end(), addresses.begin(), addresses.end());
  }

  /// The mount table names only one of the devices of a btrfs file system.
  void add_btrfs(const std::string& source) {
    const auto name = fs::weakly_canonical(source).filename();
    std::error_code missing;
    for (const auto& each : fs::directory_iterator(sysfs_ / "fs/btrfs", missing))
      if (fs::exists(each.path() / "devices" / name) && add_devices(each.path() / "devices")) return;
    found_.untraced = true;
  }

  /// Returns whether the directory has any.
  bool add_devices(const fs::path& links) {
    if (!fs::exists(links) || fs::is_empty(links)) return false;
    for (const auto& each : fs::directory_iterator(links))
      add_device(each.path());
    return true;
  }

  void add_device(const fs::path& link) {
    auto device = fs::weakly_canonical(link);
    if (fs::exists(device / "partition")) device = device.parent_path();
    if (!found_.parts.insert(device.string()).second || add_devices(device / "slaves")) return;
    const auto name = device.filename().string();
    if (const auto file = kubelet::text_of_file(device / "loop/backing_file"); !file.empty()) {
      add_path(text::trim(file, "\n"));
    } else if (name.starts_with("ram") || name.starts_with("zram")) {
      found_.in_memory = true;
    } else if (fs::exists(device / "device")) {
      // The namespaces of an NVMe disk are separate block devices with the same hardware.
      found_.parts.insert(fs::canonical(device / "device").string());
      found_.on_disk = true;
    } else {
      found_.untraced = true;
    }
  }

  const placement_host& host_;
  fs::path sysfs_;
  backing_storage found_;
};

} // namespace

placement_host local_placement_host() {
  placement_host host;
  host.resolve = look_up_storage_server;
  host.own_addresses = [] {
    placement_addresses out;
    if (const auto assigned = net::netlink::addresses())
      for (const auto& each : *assigned)
        out.push_back(each.ip);
    return out;
  };
  return host;
}

survived_loss directory_survives(const std::string& destination, const std::string& data,
                                 const placement_host& host) try {
  const auto copy = backing_tracer::trace(destination, host);
  if (copy.in_memory) return survived_loss::nothing;
  if (data.empty()) return copy.untraced ? survived_loss::unknown : survived_loss::host;
  const auto original = backing_tracer::trace(data, host);
  if (placements_overlap(copy.parts, original.parts)) return survived_loss::nothing;
  if (copy.untraced || copy.in_pool || placements_overlap(copy.servers, original.servers))
    return survived_loss::unknown;
  if (!copy.on_disk) return survived_loss::host;
  return original.untraced || original.in_pool ? survived_loss::unknown : survived_loss::disk;
} catch (const std::exception&) {
  return survived_loss::unknown;
}

bool is_below_missing_mount(const std::string& directory, const placement_host& host) {
  const auto mounted = policies::volumes::parse_mount_table(kubelet::text_of_file(host.mountinfo));
  const std::unique_ptr<FILE, int (*)(FILE*)> table(::setmntent(host.fstab.c_str(), "re"), ::endmntent);
  if (!table || mounted.empty()) return false;
  std::error_code unresolved;
  const auto path = fs::weakly_canonical(directory, unresolved).string() + '/';
  std::array<char, 8192> line{};
  for (mntent entry{}; ::getmntent_r(table.get(), &entry, line.data(), line.size()) != nullptr;) {
    // The other mount points are not resolved, because one of them may belong to a server that does not respond.
    auto point = fs::path(entry.mnt_dir).lexically_normal() / "";
    if (point == "/" || (!path.starts_with(point.string()) && !(directory + '/').starts_with(point.string()))) continue;
    point = fs::weakly_canonical(point.parent_path(), unresolved);
    if (std::ranges::count(mounted, point.string(), &policies::volumes::mount_entry::path) == 0) return true;
  }
  return false;
}

survived_loss bucket_survives(const std::string& endpoint_url, const std::string& data,
                              const std::vector<std::string>& data_host_addresses, const std::string& cluster_cidrs,
                              const placement_host& host) try {
  const auto url = net::http::parse_url(endpoint_url);
  if (!url || std::ranges::count(data_host_addresses, url->host) > 0) return survived_loss::unknown;
  const auto server = storage_server_addresses(url->host, host);
  if (server.empty() || (!data.empty() && may_be_this_host(server, host))) return survived_loss::unknown;
  // A server in the cluster may run on the data's host, or store the bucket there.
  auto nearby = policies::services::comma_separated(cluster_cidrs);
  nearby.insert(nearby.end(), data_host_addresses.begin(), data_host_addresses.end());
  for (const auto each : nearby) {
    const auto span = policies::services::parse_span(each);
    for (const auto& address : server)
      if (span && span->contains(policies::services::widened(address))) return survived_loss::unknown;
  }
  return survived_loss::host;
} catch (const std::exception&) {
  return survived_loss::unknown;
}

} // namespace troupe::actors::cluster
