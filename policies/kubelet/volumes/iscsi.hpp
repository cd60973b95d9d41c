#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/volumes/host_mount.hpp"
#include <map>
#include <string>
#include <string_view>
#include <vector>

/// Disks on the network, as `iscsiadm` brings them to a host.
namespace troupe::policies::volumes {

struct iscsi_disk {
  std::vector<std::string> portals; ///< "10.0.0.1:3260"; several are ways to the same disk
  std::string target, interface;
  std::string initiator; ///< by that name an interface of the volume's own logs in; empty: the host's
  std::int64_t lun = 0;
  bool secret_discovery = false, secret_session = false; ///< who logs in proves who it is (CHAP)

  [[nodiscard]] api::json::object record() const;
  [[nodiscard]] static iscsi_disk of_record(const api::json::object& record);
};
[[nodiscard]] iscsi_disk iscsi_disk_of(corev1::persistent_volume volume);

/// A step that has done its work with these exit codes, too.
struct tolerant_command {
  command_line words;
  std::vector<int> fine = {};
  bool optional = false;
};
using secret_words = std::map<std::string, std::string>;
/// What makes the disk appear by one of its portals.
[[nodiscard]] std::vector<tolerant_command> login_commands(const iscsi_disk& disk, const std::string& portal,
                                                           const secret_words& secrets);
/// What gives all disks of the target back.
[[nodiscard]] std::vector<tolerant_command> logout_commands(const iscsi_disk& disk);

/// The name of the device in /dev/disk/by-path.
[[nodiscard]] std::string device_name(const iscsi_disk& disk, std::string_view portal);

} // namespace troupe::policies::volumes
