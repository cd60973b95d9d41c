#include "policies/kubelet/volumes/host_mount.hpp"
#include "policies/api/storage/storage.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>

namespace troupe::policies::volumes {

bool is_mounted_by_host(const api::object& volume) noexcept {
  return is_remote(volume) || api::find(volume.spec(), {"iscsi"}) ||
         (api::find(volume.spec(), {"local"}) && !is_block(volume));
}

bool is_remote(const api::object& volume) noexcept { return api::find(volume.spec(), {"nfs"}) != nullptr; }

std::string_view folder_of(const api::object& volume) noexcept {
  return is_remote(volume)                     ? "kubernetes.io~nfs"
         : api::find(volume.spec(), {"iscsi"}) ? "kubernetes.io~iscsi"
                                               : "kubernetes.io~local-volume";
}

std::vector<std::string> mount_options(const api::object& volume, bool read_only) {
  std::set<std::string> out;
  if (auto* all = api::array_at(volume.spec(), {"mountOptions"}))
    for (auto& each : *all)
      if (each.is_string()) out.emplace(each.get_string());
  if (read_only) out.insert("ro");
  return {out.begin(), out.end()};
}

command_line mount_command(std::string_view type, const std::vector<std::string>& options, std::string_view source,
                           std::string_view at) {
  command_line out{"mount", "-t", std::string(type)};
  if (!options.empty()) {
    out.emplace_back("-o");
    out.push_back(fmt::format("{}", fmt::join(options, ",")));
  }
  out.emplace_back(source);
  out.emplace_back(at);
  return out;
}

command_line share_command(const api::object& volume, bool read_only, std::string_view at) {
  auto server = api::string_at(volume.spec(), {"nfs", "server"}), path = api::string_at(volume.spec(), {"nfs", "path"});
  bool six = server.find(':') != server.npos && !server.starts_with('[');
  auto source = fmt::format("{}{}{}:{}", six ? "[" : "", server, six ? "]" : "", path);
  read_only = read_only || api::bool_at(volume.spec(), {"nfs", "readOnly"});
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
                     command.front(), fmt::join(command.begin() + 1, command.end(), " "), how.output);
}

} // namespace troupe::policies::volumes
