#pragma once
#include "actors/runtime/backend.hpp"
#include "policies/api/json.hpp"
#include "policies/api/stored_json.hpp"
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

/// The JSON format of the runtime's state files. Running containers outlive an upgrade, so a key never changes, and a
/// new member is listed as `added`. The reader skips unknown keys.
namespace troupe::actors::runtime {

namespace codec {

namespace json = api::json;

template <class T> struct saved_field {
  const char* key; ///< Null if the member is not saved
  T* member;
  bool is_required;
};
/// Every release writes this key, so a file without it is damaged.
template <class T> saved_field<T> required(const char* key, T& member) { return {key, &member, true}; }
/// Older releases do not write this key. The member then keeps its value.
template <class T> saved_field<T> added(const char* key, T& member) { return {key, &member, false}; }
template <class T> saved_field<T> unsaved(T& member) { return {nullptr, &member, false}; }

template <class T, class... Fields> std::tuple<Fields...> all_fields(const T& owner, const Fields&... fields) {
  require_all_members(owner, fields...);
  return {fields...};
}

inline auto saved_fields(policies::oci::port_mapping& x) {
  return all_fields(x, required("proto", x.proto), required("container_port", x.container_port),
                    required("host_port", x.host_port), required("host_ip", x.host_ip));
}
inline auto saved_fields(policies::oci::resources& x) {
  return all_fields(x, required("cpu_shares", x.cpu_shares), required("cpu_quota_us", x.cpu_quota_us),
                    required("cpu_period_us", x.cpu_period_us), required("memory_limit_bytes", x.memory_limit_bytes),
                    required("pids_limit", x.pids_limit), required("oom_score_adj", x.oom_score_adj),
                    added("swap_limit_bytes", x.swap_limit_bytes), added("huge_pages", x.huge_pages));
}
inline auto saved_fields(policies::oci::dns_config& x) {
  return all_fields(x, required("servers", x.servers), required("searches", x.searches),
                    required("options", x.options));
}
inline auto saved_fields(policies::oci::sandbox_config& x) {
  return all_fields(x, required("name", x.name), required("ns", x.ns), required("uid", x.uid),
                    required("attempt", x.attempt), required("hostname", x.hostname), required("dns", x.dns),
                    required("ports", x.ports), required("labels", x.labels), required("annotations", x.annotations),
                    required("sysctls", x.sysctls), required("host_network", x.host_network),
                    required("host_pid", x.host_pid), required("host_ipc", x.host_ipc),
                    required("share_processes", x.share_processes), required("log_directory", x.log_directory),
                    required("cgroup_parent", x.cgroup_parent), required("limits", x.limits),
                    added("privileged", x.privileged), added("handler", x.handler), added("first_user", x.first_user));
}
inline auto saved_fields(policies::oci::mount_point& x) {
  return all_fields(x, required("host_path", x.host_path), required("container_path", x.container_path),
                    required("read_only", x.read_only), required("spread", x.spread), added("below", x.below),
                    added("image", x.image), added("image_path", x.image_path));
}
inline auto saved_fields(policies::oci::device& x) {
  return all_fields(x, required("host_path", x.host_path), required("container_path", x.container_path),
                    required("permissions", x.permissions));
}
inline auto saved_fields(policies::oci::security& x) {
  return all_fields(x, required("run_as_user", x.run_as_user), required("run_as_group", x.run_as_group),
                    required("supplemental_groups", x.supplemental_groups),
                    required("add_capabilities", x.add_capabilities),
                    required("drop_capabilities", x.drop_capabilities), required("privileged", x.privileged),
                    required("read_only_root", x.read_only_root),
                    required("allow_privilege_escalation", x.allow_privilege_escalation),
                    required("unmasked_proc", x.unmasked_proc), required("seccomp", x.seccomp),
                    added("only_these_groups", x.only_these_groups), added("app_armor", x.app_armor),
                    added("se_linux", x.se_linux), added("run_as_non_root", x.run_as_non_root));
}
inline auto saved_fields(policies::oci::container_config& x) {
  return all_fields(x, required("name", x.name), required("attempt", x.attempt), required("image", x.image),
                    required("image_ref", x.image_ref), required("command", x.command), required("args", x.args),
                    required("env", x.env), required("working_dir", x.working_dir), required("mounts", x.mounts),
                    required("devices", x.devices), required("labels", x.labels),
                    required("annotations", x.annotations), required("log_path", x.log_path), required("tty", x.tty),
                    required("in", x.in), required("in_once", x.in_once), required("secure", x.secure),
                    required("limits", x.limits), required("stop_signal", x.stop_signal),
                    required("termination_message", x.termination_message),
                    required("fallback_to_logs", x.fallback_to_logs), required("target", x.target),
                    added("cdi_devices", x.cdi_devices));
}
inline auto saved_fields(sandbox_status& x) {
  return all_fields(x, required("id", x.id), required("ready", x.ready), required("created_us", x.created_us),
                    required("ips", x.ips), required("config", x.config));
}
inline auto saved_fields(container_status& x) {
  return all_fields(x, required("id", x.id), required("sandbox", x.sandbox), required("state", x.state),
                    required("created_us", x.created_us), required("started_us", x.started_us),
                    required("finished_us", x.finished_us), required("pid", x.pid), required("exit_code", x.exit_code),
                    required("reason", x.reason), required("message", x.message), required("image_id", x.image_id),
                    required("image_ref", x.image_ref), required("config", x.config), added("uid", x.uid),
                    added("gid", x.gid), added("groups", x.groups));
}
inline auto saved_fields(sandbox_record& x) {
  return all_fields(x, required("status", x.status), required("cgroup", x.cgroup), required("network", x.network),
                    required("pod_cidr", x.pod_cidr), required("pause_pid", x.pause_pid),
                    required("pause_ticks", x.pause_ticks));
}
inline auto saved_fields(container_record& x) {
  return all_fields(x, required("status", x.status), required("cgroup", x.cgroup),
                    required("stop_signal", x.stop_signal), required("start_ticks", x.start_ticks),
                    unsaved(x.is_exit_pending));
}

template <class T, template <class...> class Template> inline constexpr bool is_a = false;
template <template <class...> class Template, class... Ts> inline constexpr bool is_a<Template<Ts...>, Template> = true;

template <class T> json::value encode(const T& x) {
  if constexpr (std::is_same_v<T, std::string>) {
    return json::string(x);
  } else if constexpr (std::is_same_v<T, bool>) {
    return x;
  } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
    return static_cast<std::int64_t>(x);
  } else if constexpr (is_a<T, std::pair>) {
    return json::array{json::value(x.first), json::value(x.second)};
  } else if constexpr (is_a<T, std::vector>) {
    json::array out;
    for (auto& e : x) out.push_back(encode(e));
    return out;
  } else if constexpr (is_a<T, std::map>) {
    json::object out;
    for (auto& [k, e] : x) out[k] = encode(e);
    return out;
  } else {
    json::object out;
    const auto write = [&](const auto& field) {
      if (field.key) out[field.key] = codec::encode(*field.member);
    };
    std::apply([&](const auto&... fields) { (write(fields), ...); }, saved_fields(const_cast<T&>(x)));
    return out;
  }
}

/// Appends the required keys that `v` lacks to `missing`. Their members keep their values.
template <class T> void decode(const json::value& v, T& x, std::vector<std::string>& missing) {
  if constexpr (std::is_same_v<T, std::string>) {
    if (v.is_string()) x = v.as_string();
  } else if constexpr (std::is_same_v<T, bool>) {
    if (v.is_bool()) x = v.as_bool();
  } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
    if (v.is_int64()) x = static_cast<T>(v.as_int64());
  } else if constexpr (is_a<T, std::pair>) {
    if (!v.is_array() || v.as_array().size() != 2) return;
    decode(v.as_array().front(), x.first, missing);
    decode(v.as_array().back(), x.second, missing);
  } else if constexpr (is_a<T, std::vector>) {
    if (!v.is_array()) return;
    x.clear();
    for (auto& e : v.as_array())
      decode(e, x.emplace_back(), missing);
  } else if constexpr (is_a<T, std::map>) {
    if (!v.is_object()) return;
    x.clear();
    for (auto& [k, e] : v.as_object())
      decode(e, x[std::string(k)], missing);
  } else {
    const auto read = [&](const auto& field) {
      if (!field.key) return;
      if (const json::value* found = v.is_object() ? v.as_object().if_contains(field.key) : nullptr)
        codec::decode(*found, *field.member, missing);
      else if (field.is_required)
        missing.emplace_back(field.key);
    };
    std::apply([&](const auto&... fields) { (read(fields), ...); }, saved_fields(x));
  }
}

} // namespace codec

template <class T> std::string to_json(const T& x) { return api::json::serialize(codec::encode(x)); }

/// Returns false and leaves `x` unchanged if the text is not the JSON that `T` needs, or lacks a required key.
template <class T> bool from_json(std::string_view text, T& x) {
  const auto v = api::parse_stored(text);
  if (codec::is_a<T, std::vector> ? !v.is_array() : !v.is_object()) return false;
  auto loaded = x;
  std::vector<std::string> missing;
  codec::decode(v, loaded, missing);
  if (!missing.empty()) return false;
  x = std::move(loaded);
  return true;
}

} // namespace troupe::actors::runtime
