#include "policies/kubelet/volumes/iscsi.hpp"
#include <fmt/format.h>

namespace troupe::policies::volumes {

namespace {

constexpr int session_exists = 15, nothing_found = 21; // Exit codes of iscsiadm.

std::string with_port(std::string_view portal) {
  auto after_address = portal.rfind(']') == portal.npos ? 0 : portal.rfind(']');
  bool has_port = portal.find(':', after_address) != portal.npos;
  return has_port ? std::string(portal) : fmt::format("{}:3260", portal);
}

command_line with(command_line words, std::initializer_list<command_line::word> rest) { return words.add(rest); }

command_line iscsiadm(std::initializer_list<command_line::word> words) { return with({"iscsiadm"}, words); }

/// Changes settings of a record, each by a call of its own.
void set_secrets(std::vector<tolerant_command>& out, const command_line& record, std::string_view prefix,
                 const secret_words& secrets) {
  auto set = [&](std::string_view name, std::string_view value) {
    out.push_back({with(record, {"-o", "update", "-n", name, "-v", command_line::value(value)})});
  };
  set(fmt::format("{}.authmethod", prefix), "CHAP");
  for (auto* part : {"username", "password", "username_in", "password_in"}) {
    auto name = fmt::format("{}.{}", prefix, part);
    if (auto found = secrets.find(name); found != secrets.end()) set(name, found->second);
  }
}

command_line node_record(const iscsi_disk& disk, const std::string& portal) {
  return iscsiadm({"-m", "node", "-p", portal, "-T", disk.target, "-I", disk.interface});
}

} // namespace

api::json::object iscsi_disk::record() const {
  return {{"portals", api::json::array(portals.begin(), portals.end())},
          {"target", target},
          {"interface", interface},
          {"initiator", initiator},
          {"lun", lun}};
}

iscsi_disk iscsi_disk::of_record(const api::json::object& record) {
  iscsi_disk out;
  for (auto& each : api::list_at(record, {"portals"}))
    if (each.is_string()) out.portals.emplace_back(each.get_string());
  out.target = api::string_at(record, {"target"});
  out.interface = api::string_at(record, {"interface"});
  out.initiator = api::string_at(record, {"initiator"});
  out.lun = api::int_at(record, {"lun"});
  return out;
}

iscsi_disk iscsi_disk_of(corev1::persistent_volume volume) {
  iscsi_disk out;
  const auto source = volume.spec().iscsi();
  if (!source) return out;
  out.portals.push_back(with_port(source.target_portal()));
  for (auto portal : source.portals())
    out.portals.push_back(with_port(portal));
  out.target = source.iqn();
  out.lun = source.lun();
  out.interface = source.iscsi_interface().empty() ? "default" : source.iscsi_interface();
  out.initiator = source.initiator_name().value_or("");
  if (!out.initiator.empty()) out.interface = fmt::format("{}:{}", out.portals.front(), volume.name());
  out.secret_discovery = source.chap_auth_discovery();
  out.secret_session = source.chap_auth_session();
  return out;
}

std::vector<tolerant_command> login_commands(const iscsi_disk& disk, const std::string& portal,
                                             const secret_words& secrets) {
  std::vector<tolerant_command> out;
  if (!disk.initiator.empty()) {
    auto own = iscsiadm({"-m", "iface", "-I", disk.interface});
    out.push_back({with(own, {"-o", "new"}), {session_exists}});
    out.push_back({with(own, {"-o", "update", "-n", "iface.transport_name", "-v", "tcp"})});
    out.push_back({with(own, {"-o", "update", "-n", "iface.initiatorname", "-v", disk.initiator})});
  }
  auto discovery = iscsiadm({"-m", "discoverydb", "-t", "sendtargets", "-p", portal, "-I", disk.interface});
  out.push_back({with(discovery, {"-o", "new"})});
  if (disk.secret_discovery) set_secrets(out, discovery, "discovery.sendtargets.auth", secrets);
  out.push_back({with(discovery, {"--discover"})});
  auto node = node_record(disk, portal);
  if (disk.secret_session) set_secrets(out, node, "node.session.auth", secrets);
  out.push_back({with(node, {"--login"}), {session_exists}});
  // The host must not bring the disk back by itself after a restart.
  out.push_back({with(node, {"-o", "update", "-n", "node.startup", "-v", "manual"}), {}, true});
  return out;
}

std::vector<tolerant_command> logout_commands(const iscsi_disk& disk) {
  std::vector<tolerant_command> out;
  for (auto& portal : disk.portals) {
    out.push_back({with(node_record(disk, portal), {"--logout"}), {nothing_found}});
    out.push_back({with(node_record(disk, portal), {"-o", "delete"}), {nothing_found}, true});
  }
  if (!disk.initiator.empty())
    out.push_back({iscsiadm({"-m", "iface", "-I", disk.interface, "-o", "delete"}), {}, true});
  return out;
}

std::string device_name(const iscsi_disk& disk, std::string_view portal) {
  return fmt::format("ip-{}-iscsi-{}-lun-{}", portal, disk.target, disk.lun);
}

} // namespace troupe::policies::volumes
