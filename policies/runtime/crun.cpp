#include "policies/runtime/crun.hpp"
#include "policies/runtime/mounts.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>

// runc remains the fallback, because crun 1.8 and 1.27 do not start on hybrid cgroup hosts that have a controller in
// cgroup v2.

namespace troupe::policies::oci {

namespace {

/// crun 1.8 leaves HOME unset for a user without an account.
bool needs_default_home(const api::json::object& spec, std::string_view passwd) {
  const auto uid = std::to_string(api::int_at(spec, {"process", "user", "uid"}));
  for (const auto line : text::split(passwd, '\n'))
    if (const auto fields = text::split(line, ':'); fields.size() > 2 && fields[2] == uid) return false;
  // A link out of the volume may lead to a file that only the container can read.
  if (passwd.empty() && !passwd_source(spec, "").directory.empty()) return false;
  return std::ranges::none_of(api::strings_at(spec.at("process"), {"env"}),
                              [](const auto& variable) { return variable.starts_with("HOME="); });
}

/// crun ignores the file system's own options for the type "cgroup". A privileged container would then clear options
/// such as nsdelegate for the whole host. `spec_mounts` puts them after "rw", and only on cgroup v2.
void keep_cgroup_options(api::json::value& mount) {
  if (api::string_at(mount, {"type"}) != "cgroup") return;
  const auto options = api::strings_at(mount, {"options"});
  if (!options.empty() && options.back() != "rw" && options.back() != "ro") mount.at("type") = "cgroup2";
}

} // namespace

bool is_crun(std::string_view program) { return program == "crun" || program.ends_with("/crun"); }

bool is_supported_crun(std::string_view version_output) {
  constexpr std::string_view prefix = "crun version ";
  if (!version_output.starts_with(prefix)) return false;
  auto rest = version_output.substr(prefix.size());
  const int major_version = text::leading_number<int>(text::take_until(rest, '.'));
  return std::pair(major_version, text::leading_number<int>(rest)) >= std::pair(1, 8);
}

bool shares_null_device(const sandbox_config& pod, const container_config& container) {
  return pod.first_user != 0 || std::ranges::any_of(container.mounts, [](const mount_point& mount) {
           const auto source = (std::filesystem::path(mount.host_path) / "").lexically_normal();
           return source == "/dev/" || source == "/dev/null/" ||
                  (!mount.container_path.empty() && is_at_or_above(mount.container_path, "/dev/null"));
         });
}

bool working_dir_needs_runc(const api::json::object& spec, const std::string& root,
                            const mount_layout::link_reader& read_link) {
  const auto directory = api::string_at(spec, {"process", "cwd"});
  if (directory == "/") return false;
  if (!directory.starts_with('/')) return true;
  bool reads_volume = false;
  mount_layout layout(root, [&](const std::string& host_path) {
    reads_volume = reads_volume || !is_at_or_above(root, host_path);
    return read_link(host_path);
  });
  for (const auto& mount : api::list_at(spec, {"mounts"}))
    if (!layout.add(mount)) return true;
  const auto found = layout.resolve(directory);
  return !found || found->host_path.empty() || reads_volume;
}

bool mount_flags_need_runc(const api::json::object& spec) {
  return std::ranges::any_of(api::list_at(spec, {"mounts"}), [](const auto& mount) {
    return std::ranges::count(api::strings_at(mount, {"options"}), "nosymfollow") > 0;
  });
}

file_in_directory passwd_source(const api::json::object& spec, const std::string& root) {
  const std::string passwd = "/etc/passwd";
  file_in_directory out{root, passwd};
  for (const auto& mount : api::list_at(spec, {"mounts"})) {
    const std::filesystem::path source(api::string_at(mount, {"source"}));
    const auto destination = api::string_at(mount, {"destination"});
    if (destination == "/etc") out = {source, "/passwd"};
    if (destination == passwd) out = {source.parent_path(), "/" / source.filename()};
  }
  return out;
}

void adapt_to_crun(api::json::object& spec, std::string_view passwd) {
  if (needs_default_home(spec, passwd)) spec.at("process").at("env").as_array().emplace_back("HOME=/");
  for (auto& mount : spec.at("mounts").as_array())
    keep_cgroup_options(mount);
}

bool denies_console(const api::json::object& spec) {
  bool denied = false;
  for (const auto& rule : api::list_at(spec, {"linux", "resources", "devices"})) {
    const auto matches = [&](std::string_view key, int number) {
      const auto value = api::int_at(rule, {key}, -1);
      return value == -1 || value == number;
    };
    if (api::string_at(rule, {"type"}) != "b" && api::string_at(rule, {"access"}) != "m" &&
        matches("major", console_major) && matches("minor", console_minor))
      denied = !api::bool_at(rule, {"allow"});
  }
  return denied;
}

bool shows_own_cgroup_mount(const api::json::object& spec) {
  bool is_shown = false;
  for (const auto& mount : api::list_at(spec, {"mounts"}))
    if (is_at_or_above(std::string(api::string_at(mount, {"destination"})), "/sys/fs/cgroup"))
      is_shown = api::string_at(mount, {"type"}) == "cgroup";
  return is_shown;
}

std::string normalize_command_error(std::string_view message) {
  if (message.starts_with("open executable: ")) return text::lower(message);
  const auto first = message.find('`'), last = message.rfind('`');
  if (first == last) return std::string(message);
  const auto before = message.substr(0, first), command = message.substr(first + 1, last - first - 1),
             after = message.substr(last + 1);
  if (before == "executable file " && after.starts_with(" not found"))
    return command.find('/') == command.npos
               ? fmt::format("exec: \"{}\": executable file not found in $PATH", command)
               : fmt::format("exec: \"{0}\": stat {0}: no such file or directory", command);
  if (before == "the path " && (after.starts_with(" exists but") || after.starts_with(" is not a regular file")))
    return fmt::format("exec: \"{}\": permission denied", command);
  return std::string(message);
}

} // namespace troupe::policies::oci
