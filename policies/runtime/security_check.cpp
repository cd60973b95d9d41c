#include "policies/runtime/security_check.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <limits>

namespace troupe::policies::oci {

namespace {

error_or<> check_spec_user(const security& wanted, const api::json::object& spec) {
  constexpr std::int64_t id_max = std::numeric_limits<std::int32_t>::max();
  // The kernel reads this ID as "do not change", which would leave the process as root.
  constexpr std::int64_t unchanged_id = std::numeric_limits<std::uint32_t>::max();
  const auto uid = api::int_at(spec, {"process", "user", "uid"}), gid = api::int_at(spec, {"process", "user", "gid"});
  if (uid == unchanged_id || gid == unchanged_id)
    return failure(fmt::format("{} is not a valid UID or GID", unchanged_id));
  if (wanted.run_as_non_root && (uid < 1 || uid > id_max))
    return failure(fmt::format("runAsNonRoot is set, but the UID is {}", uid));
  if (wanted.run_as_user >= 0 && uid != wanted.run_as_user)
    return failure(fmt::format("runAsUser is {}, but the UID is {}", wanted.run_as_user, uid));
  if (wanted.run_as_group >= 0 && gid != wanted.run_as_group)
    return failure(fmt::format("runAsGroup is {}, but the GID is {}", wanted.run_as_group, gid));
  return {};
}

bool lists_capability(const std::vector<std::string>& list, std::string_view capability) {
  const auto wanted = text::lower(capability);
  return std::ranges::any_of(list, [&](const auto& each) {
    const auto name = text::lower(each);
    return name == "all" || name == wanted || "cap_" + name == wanted;
  });
}

error_or<> check_spec_capabilities(const security& wanted, const api::json::object& spec) {
  for (const auto* set : {"bounding", "effective", "permitted", "inheritable", "ambient"})
    for (const auto& name : api::strings_at(spec, {"process", "capabilities", set}))
      if (lists_capability(wanted.drop_capabilities, name) && !lists_capability(wanted.add_capabilities, name))
        return failure(fmt::format("it drops {}, but has that capability", name));
  return {};
}

error_or<> check_spec_namespaces(const sandbox_config& pod, const api::json::object& spec) {
  const auto& namespaces = api::list_at(spec, {"linux", "namespaces"});
  for (const auto& needed :
       {std::pair("mount", true), std::pair("network", !pod.host_network), std::pair("ipc", !pod.host_ipc),
        std::pair("pid", !pod.host_pid), std::pair("user", pod.first_user != 0)}) {
    const auto is_needed = [&](const auto& each) { return api::string_at(each, {"type"}) == needed.first; };
    if (needed.second && std::ranges::none_of(namespaces, is_needed))
      return failure(fmt::format("it shares the host's {} namespace", needed.first));
  }
  return {};
}

} // namespace

error_or<> check_security(const sandbox_config& pod, const security& wanted, const api::json::object& spec) {
  if (auto valid = check_spec_user(wanted, spec); !valid) return valid;
  if (auto valid = check_spec_namespaces(pod, spec); !valid) return valid;
  if (wanted.read_only_root && !api::bool_at(spec, {"root", "readonly"}))
    return failure("readOnlyRootFilesystem is set, but the root file system is writable");
  if (wanted.privileged) return {};
  if (!wanted.allow_privilege_escalation && !api::bool_at(spec, {"process", "noNewPrivileges"}))
    return failure("allowPrivilegeEscalation is false, but noNewPrivileges is not set");
  if (!wanted.seccomp.empty() && wanted.seccomp != "Unconfined" && !api::object_at(spec, {"linux", "seccomp"}))
    return failure("it has a seccomp profile, but no filter");
  if (!wanted.unmasked_proc && api::list_at(spec, {"linux", "maskedPaths"}).empty())
    return failure("/proc is not masked");
  return check_spec_capabilities(wanted, spec);
}

std::string device_directory_error(std::string_view path) {
  return fmt::format("only a privileged container or a hostPath volume of /dev can replace {}", path);
}

std::string_view replaced_device_directory(std::string_view mountinfo) {
  using device_mount = std::pair<std::string_view, std::string_view>;
  std::vector<device_mount> found;
  for (const auto line : text::split(mountinfo, '\n'))
    if (const auto fields = text::split(line, ' '); fields.size() > 4 && is_device_directory(fields[4]))
      found.emplace_back(fields[4], line.find(" - devpts ") == line.npos ? "other" : "devpts");
  if (std::ranges::count(found, "/dev", &device_mount::first) != 1) return "/dev";
  return found.size() == 2 && std::ranges::count(found, device_mount("/dev/pts", "devpts")) == 1 ? "" : "/dev/pts";
}

} // namespace troupe::policies::oci
