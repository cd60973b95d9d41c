#include "actors/runtime/cri/messages.hpp"
#include "net/rpc/wire.hpp"
#include "policies/api/json.hpp"
#include "policies/runtime/interface/seccomp.hpp"
#include "policies/runtime/slice.hpp"
#include "policies/runtime/spec.hpp"
#include <algorithm>
#include <array>
#include <charconv>
#include <fmt/format.h>

namespace troupe::actors::cri {

namespace oci = policies::oci;
namespace json = api::json;

namespace {

template <class Map> void add_all(const std::map<std::string, std::string>& from, Map& to) {
  for (auto& [name, value] : from)
    to[name] = value;
}

void add_all(const std::vector<std::string>& from, google::protobuf::RepeatedPtrField<std::string>& to) {
  to.Add(from.begin(), from.end());
}

template <class Map> std::map<std::string, std::string> copy_of(const Map& from) { return {from.begin(), from.end()}; }

v1::SecurityProfile profile_of(std::string_view text) {
  v1::SecurityProfile out;
  if (text == "RuntimeDefault" || text == "runtime/default") {
    out.set_profile_type(v1::SecurityProfile::RuntimeDefault);
  } else if (text.starts_with(oci::seccomp_file_prefix)) {
    out.set_profile_type(v1::SecurityProfile::Localhost);
    out.set_localhost_ref(std::string(text.substr(oci::seccomp_file_prefix.size())));
  } else {
    out.set_profile_type(v1::SecurityProfile::Unconfined);
  }
  return out;
}

void set_users(const runtime::sandbox_config& pod, v1::IDMapping& to) {
  to.set_host_id(static_cast<std::uint32_t>(pod.first_user));
  to.set_container_id(0);
  to.set_length(oci::users_of_pod);
}

void set_namespaces(const runtime::sandbox_config& pod, v1::NamespaceOption& to) {
  if (pod.first_user != 0) {
    auto& users = *to.mutable_userns_options();
    users.set_mode(v1::POD);
    set_users(pod, *users.add_uids());
    set_users(pod, *users.add_gids());
  }
  to.set_network(pod.host_network ? v1::NODE : v1::POD);
  to.set_ipc(pod.host_ipc ? v1::NODE : v1::POD);
  to.set_pid(pod.host_pid ? v1::NODE : pod.share_processes ? v1::POD : v1::CONTAINER);
}

/// Runtimes put the prefix there themselves.
std::string capability(std::string_view name) {
  constexpr std::string_view prefix = "CAP_";
  return std::string(name.starts_with(prefix) ? name.substr(prefix.size()) : name);
}

void set_security(const runtime::container_config& c, const runtime::sandbox_config& pod, const container_facts& facts,
                  v1::LinuxContainerSecurityContext& to) {
  auto& secure = c.secure;
  set_namespaces(pod, *to.mutable_namespace_options());
  if (!c.target.empty()) {
    to.mutable_namespace_options()->set_pid(v1::TARGET);
    to.mutable_namespace_options()->set_target_id(c.target);
  }
  for (auto& name : secure.add_capabilities)
    to.mutable_capabilities()->add_add_capabilities(capability(name));
  for (auto& name : secure.drop_capabilities)
    to.mutable_capabilities()->add_drop_capabilities(capability(name));
  to.set_privileged(secure.privileged);
  // A group without a user is an error to runtimes.
  auto user = secure.run_as_user >= 0 ? secure.run_as_user : secure.run_as_group >= 0 ? facts.image_user : -1;
  if (user < 0 && secure.run_as_group >= 0) {
    to.set_run_as_username(facts.image_user_name);
    if (facts.image_user_name.empty()) user = 0;
  }
  if (user >= 0) to.mutable_run_as_user()->set_value(user);
  if (secure.run_as_group >= 0) to.mutable_run_as_group()->set_value(secure.run_as_group);
  for (auto group : secure.supplemental_groups)
    to.add_supplemental_groups(group);
  if (secure.only_these_groups) to.set_supplemental_groups_policy(v1::Strict);
  to.set_readonly_rootfs(secure.read_only_root);
  to.set_no_new_privs(!secure.allow_privilege_escalation && !secure.privileged);
  *to.mutable_seccomp() = profile_of(secure.seccomp);
  if (!secure.app_armor.empty()) {
    *to.mutable_apparmor() = profile_of(secure.app_armor);
    to.set_apparmor_profile(secure.app_armor); // Older runtimes know only this one.
  }
  if (secure.privileged || secure.unmasked_proc) return;
  add_all(oci::masked_paths(), *to.mutable_masked_paths());
  add_all(facts.masked_paths, *to.mutable_masked_paths());
  add_all(oci::read_only_paths(), *to.mutable_readonly_paths());
}

void add_mounts(const runtime::container_config& c, const runtime::sandbox_config& pod, v1::ContainerConfig& to) {
  for (auto& m : c.mounts) {
    auto& out = *to.add_mounts();
    out.set_container_path(m.container_path);
    out.set_host_path(m.host_path);
    out.set_readonly(m.read_only);
    out.set_propagation(static_cast<v1::MountPropagation>(m.spread));
    if (pod.first_user != 0) {
      set_users(pod, *out.add_uidmappings());
      set_users(pod, *out.add_gidmappings());
    }
    out.set_recursive_read_only(m.read_only && m.below != oci::read_only_below::no);
    if (m.image.empty()) continue;
    out.mutable_image()->set_image(m.image);
    out.set_image_sub_path(m.image_path);
  }
}

/// The member of the JSON text that a runtime calls "info".
json::value details(const google::protobuf::Map<std::string, std::string>& info) {
  auto found = info.find("info");
  if (found == info.end()) return {};
  return api::parse_or_null(found->second);
}

constexpr std::int64_t us(std::int64_t nanoseconds) { return nanoseconds / 1000; }

} // namespace

v1::PodSandboxConfig sandbox_message(const runtime::sandbox_config& c, const std::string& instance,
                                     const std::string& cgroup) {
  v1::PodSandboxConfig out;
  auto& who = *out.mutable_metadata();
  who.set_name(c.name);
  who.set_namespace_(c.ns);
  who.set_uid(c.uid);
  who.set_attempt(c.attempt);
  out.set_hostname(c.hostname);
  out.set_log_directory(c.log_directory);
  // Without a configuration the pod gets the node's own file.
  if (!c.dns.servers.empty() || !c.dns.searches.empty() || !c.dns.options.empty()) {
    auto& dns = *out.mutable_dns_config();
    add_all(c.dns.servers, *dns.mutable_servers());
    add_all(c.dns.searches, *dns.mutable_searches());
    add_all(c.dns.options, *dns.mutable_options());
  }
  for (auto& p : c.ports) {
    auto& port = *out.add_port_mappings();
    port.set_protocol(static_cast<v1::Protocol>(p.proto));
    port.set_container_port(p.container_port);
    port.set_host_port(p.host_port);
    port.set_host_ip(p.host_ip);
  }
  add_all(c.labels, *out.mutable_labels());
  (*out.mutable_labels())[instance_label] = instance;
  add_all(c.annotations, *out.mutable_annotations());
  auto& linux_part = *out.mutable_linux();
  linux_part.set_cgroup_parent(cgroup);
  auto& secure = *linux_part.mutable_security_context();
  set_namespaces(c, *secure.mutable_namespace_options());
  secure.set_privileged(c.privileged);
  secure.mutable_seccomp()->set_profile_type(v1::SecurityProfile::RuntimeDefault);
  if (!c.host_network) {
    // As runtimes do where they are told to: ports below 1024 and ping without a capability, in the pod's own network.
    (*linux_part.mutable_sysctls())["net.ipv4.ip_unprivileged_port_start"] = "0";
    (*linux_part.mutable_sysctls())["net.ipv4.ping_group_range"] = c.first_user != 0 ? "0 65535" : "0 2147483647";
  }
  add_all(c.sysctls, *linux_part.mutable_sysctls());
  return out;
}

v1::LinuxContainerResources resources_message(const oci::resources& r, std::int64_t oom_score_min) {
  v1::LinuxContainerResources out;
  out.set_cpu_shares(r.cpu_shares);
  out.set_cpu_quota(r.cpu_quota_us);
  out.set_cpu_period(r.cpu_period_us);
  out.set_memory_limit_in_bytes(r.memory_limit_bytes);
  for (auto& [size, bytes] : r.huge_pages) {
    auto& limit = *out.add_hugepage_limits();
    limit.set_page_size(size);
    limit.set_limit(static_cast<std::uint64_t>(bytes));
  }
  if (r.swap_limit_bytes >= 0) (*out.mutable_unified())["memory.swap.max"] = fmt::to_string(r.swap_limit_bytes);
  out.set_oom_score_adj(std::clamp<std::int64_t>(r.oom_score_adj, oom_score_min, 1000));
  return out;
}

v1::ContainerConfig container_message(const runtime::container_config& c, const runtime::sandbox_config& pod,
                                      const container_facts& facts) {
  v1::ContainerConfig out;
  out.mutable_metadata()->set_name(c.name);
  out.mutable_metadata()->set_attempt(c.attempt);
  out.mutable_image()->set_image(c.image_ref.empty() ? c.image : c.image_ref);
  add_all(c.command, *out.mutable_command());
  add_all(c.args, *out.mutable_args());
  out.set_working_dir(c.working_dir);
  for (auto& [name, value] : c.env) {
    auto& variable = *out.add_envs();
    variable.set_key(name);
    variable.set_value(value);
  }
  add_mounts(c, pod, out);
  for (auto& name : c.cdi_devices)
    out.add_cdi_devices()->set_name(name);
  for (auto& d : c.devices) {
    auto& device = *out.add_devices();
    device.set_host_path(d.host_path);
    device.set_container_path(d.container_path.empty() ? d.host_path : d.container_path);
    device.set_permissions(d.permissions);
  }
  add_all(c.labels, *out.mutable_labels());
  (*out.mutable_labels())[instance_label] = facts.instance;
  add_all(c.annotations, *out.mutable_annotations());
  std::string_view log = c.log_path;
  if (!facts.log_directory.empty() && log.starts_with(facts.log_directory + "/"))
    log.remove_prefix(facts.log_directory.size() + 1);
  out.set_log_path(std::string(log));
  out.set_stdin(c.in);
  out.set_stdin_once(c.in_once);
  out.set_tty(c.tty);
  *out.mutable_linux()->mutable_resources() = resources_message(c.limits, facts.oom_score_min);
  set_security(c, pod, facts, *out.mutable_linux()->mutable_security_context());
  return out;
}

runtime::image_info image_of(const v1::Image& image) {
  runtime::image_info out;
  out.id = image.id();
  out.pinned = image.pinned();
  out.tags.assign(image.repo_tags().begin(), image.repo_tags().end());
  out.digests.assign(image.repo_digests().begin(), image.repo_digests().end());
  out.size_bytes = image.size();
  out.user = image.has_uid() ? image.uid().value() : -1;
  out.user_name = image.username();
  return out;
}

void take_status(const v1::ContainerStatus& from, runtime::container_status& to) {
  using runtime::container_state;
  to.id = from.id();
  to.state = from.state() == v1::CONTAINER_CREATED   ? container_state::created
             : from.state() == v1::CONTAINER_RUNNING ? container_state::running
                                                     : container_state::exited;
  to.created_us = us(from.created_at());
  to.started_us = us(from.started_at());
  to.finished_us = us(from.finished_at());
  to.exit_code = from.exit_code();
  to.reason = from.reason();
  to.message = from.message();
  if (to.config.name.empty()) { // Only the runtime remembers it.
    to.config.name = from.metadata().name();
    to.config.attempt = from.metadata().attempt();
    to.config.labels = copy_of(from.labels());
    to.config.annotations = copy_of(from.annotations());
    to.config.log_path = from.log_path();
  }
  if (to.image_ref.empty()) to.image_ref = from.image_ref();
  if (to.image_id.empty()) to.image_id = from.image_id().empty() ? from.image().image() : from.image_id();
}

std::vector<std::string> addresses_of(const v1::PodSandboxStatus& from) {
  std::vector<std::string> out;
  if (!from.network().ip().empty()) out.push_back(from.network().ip());
  for (auto& more : from.network().additional_ips())
    out.push_back(more.ip());
  return out;
}

runtime::sandbox_status sandbox_of(const v1::PodSandboxStatus& from) {
  runtime::sandbox_status out;
  out.id = from.id();
  out.ready = from.state() == v1::SANDBOX_READY;
  out.created_us = us(from.created_at());
  out.ips = addresses_of(from);
  auto& c = out.config;
  c.name = from.metadata().name();
  c.ns = from.metadata().namespace_();
  c.uid = from.metadata().uid();
  c.attempt = from.metadata().attempt();
  c.labels = copy_of(from.labels());
  c.annotations = copy_of(from.annotations());
  return out;
}

std::uint32_t process_of(const google::protobuf::Map<std::string, std::string>& info) {
  return static_cast<std::uint32_t>(std::max<std::int64_t>(api::int_at(details(info), {"pid"}), 0));
}

std::string cgroup_of(const google::protobuf::Map<std::string, std::string>& info, const std::string& expected) {
  const auto reported = oci::container_cgroup(expected.substr(0, expected.rfind('/')),
                                              api::string_at(details(info), {"runtimeSpec", "linux", "cgroupsPath"}));
  return reported.empty() ? expected : reported;
}

std::string network_of(const google::protobuf::Map<std::string, std::string>& info) {
  auto all = details(info);
  for (auto& space : api::list_at(all, {"runtimeSpec", "linux", "namespaces"}))
    if (api::string_at(space, {"type"}) == "network") return std::string(api::string_at(space, {"path"}));
  return {};
}

std::string error_text(int code, const std::string& message) {
  constexpr int last_known_code = 16;
  if (code >= 0 && code <= last_known_code) return net::rpc::error_text(code, message);
  return fmt::format("rpc error: code = Code({}) desc = {}", code, message);
}

namespace {

/// "v1.6.20~ds1" as 1006.
int minor_of(std::string_view version) {
  int major = 0, minor = 0;
  if (version.starts_with('v')) version.remove_prefix(1);
  auto [end, error] = std::from_chars(version.data(), version.data() + version.size(), major);
  if (end != version.data() + version.size()) std::from_chars(end + 1, version.data() + version.size(), minor);
  return major * 1000 + minor;
}

} // namespace

error_or<> check_image_volumes(const runtime::container_config& c, std::string_view runtime, std::string_view version) {
  if (std::none_of(c.mounts.begin(), c.mounts.end(), [](auto& m) { return !m.image.empty(); })) return {};
  auto least = runtime == "containerd" ? "2.1" : runtime == "cri-o" ? "1.31" : "0";
  if (minor_of(version) >= minor_of(least)) return {};
  return failure(error_code::unsupported,
                 fmt::format("{} {} does not support image volumes; upgrade to {} or later", runtime, version, least));
}

} // namespace troupe::actors::cri
