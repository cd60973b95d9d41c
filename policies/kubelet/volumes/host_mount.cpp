#include "policies/kubelet/volumes/host_mount.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>
#include <sstream>

namespace troupe::policies::volumes {

bool is_mounted_by_host(corev1::persistent_volume volume) noexcept {
  return is_remote(volume) || volume.spec().iscsi() ||
         (volume.spec().local() && volume.spec().volume_mode() != "Block");
}

bool is_remote(corev1::persistent_volume volume) noexcept { return static_cast<bool>(volume.spec().nfs()); }

std::string_view folder_of(corev1::persistent_volume volume) noexcept {
  return is_remote(volume)       ? "kubernetes.io~nfs"
         : volume.spec().iscsi() ? "kubernetes.io~iscsi"
                                 : "kubernetes.io~local-volume";
}

std::vector<std::string> mount_options(corev1::persistent_volume volume, bool read_only) {
  const auto options = volume.spec().mount_options();
  std::set<std::string> out(options.begin(), options.end());
  if (read_only) out.insert("ro");
  return {out.begin(), out.end()};
}

command_line mount_command(std::string_view type, const std::vector<std::string>& options, std::string_view source,
                           std::string_view at) {
  command_line out{"mount", "-t", type};
  if (!options.empty()) out.add({"-o", fmt::format("{}", fmt::join(options, ","))});
  return out.add({source, at});
}

command_line share_command(corev1::persistent_volume volume, bool read_only, std::string_view at) {
  auto server = volume.spec().nfs().server(), path = volume.spec().nfs().path();
  bool six = server.find(':') != server.npos && !server.starts_with('[');
  auto source = fmt::format("{}{}{}:{}", six ? "[" : "", server, six ? "]" : "", path);
  read_only = read_only || volume.spec().nfs().read_only();
  return mount_command("nfs", mount_options(volume, read_only), source, at);
}

std::string end_text(const command_end& how) {
  if (how.timed_out) return "timed out";
  constexpr int signals = 128;
  return how.code > signals ? fmt::format("signal {}", how.code - signals) : fmt::format("exit status {}", how.code);
}

std::string mount_problem(const command_line& command, const command_end& how) {
  if (how.code == -1 && !how.timed_out) return fmt::format("mount failed: {}", how.output);
  return fmt::format("mount failed: {}\nMounting command: {}\nMounting arguments: {}\nOutput: {}", end_text(how),
                     command.program(), fmt::join(command.words().begin() + 1, command.words().end(), " "), how.output);
}

command_line probe_command(std::string_view device) {
  return {"blkid", "-p", "-s", "TYPE", "-s", "PTTYPE", "-o", "export", std::string(device)};
}

std::string format_in(std::string_view answer) {
  bool partitions = false;
  for (const auto line : text::split(answer, '\n')) {
    if (line.starts_with("TYPE=") && line.size() > 5) return std::string(line.substr(5));
    partitions = partitions || line.starts_with("PTTYPE=");
  }
  return partitions ? "unknown data, probably partitions" : "";
}

bool is_disk_file_system(std::string_view type) noexcept {
  // With a suffix, as in "fuse.sh", mount would run a program of that name.
  return !type.empty() && !type.starts_with("fuse") &&
         type.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-") == std::string_view::npos;
}

command_line format_command(std::string_view type, std::string_view device) {
  command_line out{fmt::format("mkfs.{}", type)};
  if (type == "ext3" || type == "ext4") out.add({"-F", "-m0"});
  if (type == "xfs") out.add({"-f"});
  return out.add({device});
}

command_line check_command(std::string_view device) { return {"fsck", "-a", std::string(device)}; }

command_line grow_command(std::string_view type, std::string_view device, std::string_view mount_point) {
  if (type == "ext3" || type == "ext4") return {"resize2fs", std::string(device)};
  if (type == "xfs") return {"xfs_growfs", "-d", std::string(mount_point)};
  if (type == "btrfs") return {"btrfs", "filesystem", "resize", "max", std::string(mount_point)};
  return {};
}

bool is_broken(int code) noexcept {
  constexpr int errors_left = 4;
  return code > 0 && code < 128 && (code & errors_left) != 0;
}

namespace {

/// Blanks and the like are written as "\040".
std::string plain_path(std::string_view text) {
  std::string out;
  auto octal = [](char c) { return c >= '0' && c <= '7'; };
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 3 < text.size() && std::all_of(&text[i + 1], &text[i + 1] + 3, octal)) {
      out += static_cast<char>((text[i + 1] - '0') * 64 + (text[i + 2] - '0') * 8 + (text[i + 3] - '0'));
      i += 3;
    } else {
      out += text[i];
    }
  }
  return out;
}

} // namespace

std::vector<mount_entry> parse_mount_table(std::string_view text) {
  std::vector<mount_entry> out;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream fields(line);
    std::string id, parent, device, root, path, word;
    fields >> id >> parent >> device >> root >> path;
    while (fields >> word && word != "-") {
    }
    std::string type;
    if (fields >> type) out.push_back({plain_path(path), std::move(type), std::move(device)});
  }
  return out;
}

std::vector<std::string> mounts_of_pod(const std::vector<mount_entry>& all, std::string_view directory) {
  std::vector<std::string> out;
  std::set<std::string_view> disks; // A subPath keeps the file system of its disk mounted.
  for (const auto& each : all) {
    if (!each.path.starts_with(fmt::format("{}/", directory))) continue;
    auto rest = std::string_view(each.path).substr(directory.size());
    bool ours =
        std::ranges::any_of(std::initializer_list<std::string_view>{"nfs", "iscsi", "local-volume"}, [&](auto kind) {
          return rest.starts_with(fmt::format("/volumes/kubernetes.io~{}/", kind));
        });
    if (ours) disks.insert(each.device);
    const bool is_sub_path = rest.substr(0, rest.rfind('/')).ends_with("/subpaths") && disks.contains(each.device);
    if (ours || is_sub_path || each.type.starts_with("nfs")) out.push_back(each.path);
  }
  std::ranges::reverse(out);
  return out;
}

} // namespace troupe::policies::volumes
