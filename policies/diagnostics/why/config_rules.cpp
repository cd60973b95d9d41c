#include "policies/api/pod.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

/// The kubelet expands only references to earlier variables.
void check_expansion(findings& out, corev1::container container) {
  std::set<std::string_view> later;
  for (const auto variable : container.env())
    later.insert(variable.name());
  for (const auto variable : container.env()) {
    later.erase(variable.name());
    const auto value = text::replace_all(variable.value(), "$$", "");
    for (std::string_view rest = value; rest.find("$(") != std::string_view::npos;) {
      rest.remove_prefix(rest.find("$(") + 2);
      if (const auto name = text::take_until(rest, ')'); later.contains(name))
        out.add_detailed(out.spec(), codes::unexpanded_variable, container.env_from().empty() ? "" : harmless,
                         fmt::format("the variable {} of container {} refers to $({}), which is defined after it",
                                     variable.name(), container.name(), name));
    }
  }
}

/// `echo password | base64` adds one. A value with several lines is meant to have it.
void check_line_breaks(findings& out, const config_use& use, const api::json::object& secret) {
  for (const auto& [key, encoded] : api::string_map(api::find(secret, {"data"}))) {
    const auto value = text::decode_base64(encoded).value_or("");
    if ((use.key.empty() || use.key == key) && !value.empty() && value.find('\n') == value.size() - 1)
      out.add_detailed(current_observation("data", secret, out.now), codes::trailing_newline, harmless,
                       fmt::format("the key {} of secret/{}, which container {} reads, ends with a newline", key,
                                   use.name, use.container));
  }
}

void check_sub_path(findings& out, const config_use& use, const api::json::object& config, bool is_ready) {
  const api::string_list keys(api::find(config, {"keys"}));
  if (use.key.empty() || use.key == "." || use.key.starts_with("..") || use.key.find('/') != std::string_view::npos ||
      keys.contains(use.key))
    return;
  constexpr std::size_t listed_bytes_max = 300;
  const auto listed = text::join(keys, ", ");
  out.add_detailed(
      current_observation("keys", config, out.now), codes::sub_path_not_found, is_ready ? harmless : "",
      fmt::format(
          "the subPath {} of container {} mounts an empty directory, because {} has no such key; its keys: {}{}",
          use.key, use.container, name_of(config), or_default(listed, "none").substr(0, listed_bytes_max),
          listed.size() > listed_bytes_max ? "..." : ""));
}

/// Whether `env` overrides all variables that `envFrom` takes from these managed fields.
bool are_overridden(const api::json::object& fields, const config_use& use, corev1::pod pod) {
  if (!use.is_variable || !use.key.empty()) return false;
  const auto container = pod.spec().containers().find_if([&](auto each) { return each.name() == use.container; });
  bool has_key = false;
  for (const auto source : container.env_from()) {
    if ((use.kind == "Secret" ? source.secret_ref().name() : source.config_map_ref().name()) != use.name) continue;
    for (const auto& field : fields) {
      const std::string_view key = field.key();
      if (!key.starts_with("f:")) continue;
      const auto name = fmt::format("{}{}", source.prefix(), key.substr(2));
      if (!container.env().find_if([&](auto each) { return each.name() == name; })) return false;
      has_key = true;
    }
  }
  return has_key;
}

/// Ignores the writes of field managers that own only metadata, or keys that the container does not see.
api::time_point last_write_of_key(const api::json::object& config, const config_use& use, corev1::pod pod) {
  std::optional<api::time_point> latest;
  for (const auto entry : metav1::object_meta(api::find(config, {"metadata"})).managed_fields())
    for (const auto* section : {"f:data", "f:binaryData", "f:stringData"})
      if (const auto* keys = api::object_at(entry.document(), {"fieldsV1", section});
          keys && (use.key.empty() || keys->contains(fmt::format("f:{}", use.key))))
        latest = std::max(latest, are_overridden(*keys, use, pod) ? std::optional(api::time_point()) : entry.time());
  return latest.value_or(last_write(config));
}

} // namespace

std::vector<config_use> config_read_at_start(corev1::pod pod) {
  std::vector<config_use> out;
  for (const auto container : pod.spec().containers()) {
    const auto add = [&](std::string_view kind, std::string_view name, std::string_view key, bool is_variable) {
      if (!name.empty()) out.push_back({container.name(), kind, name, key, is_variable});
    };
    for (const auto variable : container.env()) {
      const auto source = variable.value_from();
      add("ConfigMap", source.config_map_key_ref().name(), source.config_map_key_ref().key(), true);
      add("Secret", source.secret_key_ref().name(), source.secret_key_ref().key(), true);
    }
    for (const auto source : container.env_from()) {
      add("ConfigMap", source.config_map_ref().name(), {}, true);
      add("Secret", source.secret_ref().name(), {}, true);
    }
    for (const auto mount : container.volume_mounts()) {
      if (mount.sub_path().empty()) continue;
      const auto volume = pod.spec().volumes().find_if([&](auto each) { return each.name() == mount.name(); });
      const bool renames_keys = !volume.config_map().items().empty() || !volume.secret().items().empty();
      const auto key = renames_keys ? std::string_view() : mount.sub_path();
      add("ConfigMap", volume.config_map().name(), key, false);
      add("Secret", volume.secret().secret_name(), key, false);
    }
  }
  return out;
}

void check_config(findings& out) {
  const corev1::pod pod = out.subject.object;
  for (const auto& use : config_read_at_start(pod)) {
    const auto* config = find_referenced(out.subject, use.kind, use.name);
    if (!config) continue;
    const auto status =
        pod.status().container_statuses().find_if([&](auto each) { return each.name() == use.container; });
    if (const auto started = status.state().running().started_at();
        started && last_write_of_key(*config, use, pod) > *started)
      out.add({"the managedFields of " + name_of(*config), last_write_of_key(*config, use, pod)}, codes::config_changed,
              fmt::format("{} changed after container {} started, and {} are not updated", name_of(*config),
                          use.container, use.is_variable ? "environment variables" : "subPath mounts"));
    if (!use.is_variable) check_sub_path(out, use, *config, status.ready());
    if (use.kind == "Secret" && use.is_variable && (status.state().running() || status.last_state().terminated()))
      check_line_breaks(out, use, *config);
  }
  for (const auto container : pod.spec().containers())
    check_expansion(out, container);
}

} // namespace troupe::policies::inspection
