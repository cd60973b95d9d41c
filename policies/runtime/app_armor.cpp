#include "policies/runtime/app_armor.hpp"
#include "policies/text/words.hpp"

namespace troupe::policies::oci {

/// A container works in its own files as it likes. What reaches the node through the kernel's file systems stays as it
/// is, even for its root; so do mounts, by which the rules about paths could be walked around.
/// With no_new_privs, crun stacks its own profile on this one, so a peer can be "crun//&troupe-default".
std::string_view default_app_armor_text() noexcept {
  return R"(profile troupe-default flags=(attach_disconnected,mediate_deleted) {
  capability,
  file,
  network,
  umount,
  signal (receive) peer=unconfined,
  signal (receive) peer=runc,
  signal (receive) peer=crun,
  signal (send, receive) peer={,*//&}troupe-default{,//&*},
  ptrace (trace, read, tracedby, readby) peer={,*//&}troupe-default{,//&*},

  deny mount,
  deny /proc/* w,
  deny /proc/{acpi,bus,fs,irq,kcore,keys,kmem,mem,sysrq-trigger}{,/**} wklx,
  deny /proc/sys/{abi,debug,dev,fs,user,vm}/** wklx,
  deny /proc/sys/kernel/[^ms]** wklx,
  deny /proc/sys/kernel/{modprobe,modules_disabled,sysrq} wklx,
  deny /sys/[^f]*/** wklx,
  deny /sys/f[^s]*/** wklx,
  deny /sys/fs/[^c]*/** wklx,
  deny /sys/fs/c[^g]*/** wklx,
  deny /sys/devices/virtual/powercap/** rwklx,
  deny /sys/firmware/** rwklx,
  deny /sys/kernel/security/** rwklx,
}
)";
}

error_or<std::string> app_armor_profile_for(const security& secure, bool enabled, bool can_load) {
  constexpr std::string_view on_node = "localhost/";
  auto& wanted = secure.app_armor;
  if (wanted == "unconfined" || (wanted.empty() && !can_load)) return std::string();
  if (!enabled) return failure("apparmor is not supported");
  if (wanted.starts_with(on_node)) return wanted.substr(on_node.size());
  return std::string(secure.privileged ? "" : default_app_armor);
}

bool has_app_armor_profile(std::string_view loaded, std::string_view name) noexcept {
  // "name (enforce)", one a line; names may hold spaces.
  while (!loaded.empty()) {
    const auto line = metrics::next_line(loaded);
    if (auto mode = line.rfind(" ("); mode != std::string_view::npos && line.substr(0, mode) == name) return true;
  }
  return false;
}

} // namespace troupe::policies::oci
