#include "policies/api/storage/driver_volume.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::volumes {

bool has_driver(const api::object& volume) noexcept { return !driver_of(volume).empty() && !is_local(volume); }

std::string_view driver_of(const api::object& volume) noexcept {
  return corev1::persistent_volume_spec(volume.spec()).csi().driver();
}

std::string attachment_name(std::string_view handle, std::string_view driver, std::string_view node) {
  return "csi-" + text::sha256_hex(fmt::format("{}{}{}", handle, driver, node));
}

bool is_attachment_name(std::string_view name) { return name.starts_with("csi-"); }

std::string inline_handle(std::string_view pod_uid, std::string_view volume_name) {
  return "csi-" + text::sha256_hex(fmt::format("{}{}", pod_uid, volume_name));
}

std::string unique_name(std::string_view driver, std::string_view handle) {
  return fmt::format("kubernetes.io/csi/{}^{}", driver, handle);
}

std::string unique_name(const api::object& volume) { return unique_name(driver_of(volume), handle_of(volume)); }

bool lists_attached(const api::object& node, std::string_view unique_name) noexcept {
  const auto attached = corev1::node(node).status().volumes_attached();
  return std::ranges::any_of(attached, [&](auto volume) { return volume.name() == unique_name; });
}

driver_rules rules_of(const api::object* driver) {
  driver_rules out;
  if (!driver) return out;
  const auto spec = storagev1::csi_driver(*driver).spec();
  out.attach = spec.attach_required().value_or(true);
  out.pod_info = spec.pod_info_on_mount().value_or(false);
  if (const auto modes = spec.volume_lifecycle_modes(); !modes.empty()) {
    out.persistent = modes.contains("Persistent");
    out.ephemeral = modes.contains("Ephemeral");
  }
  out.republish = spec.requires_republish().value_or(false);
  out.tokens_in_secrets = spec.service_account_token_in_secrets().value_or(false);
  for (const auto token : spec.token_requests())
    out.tokens.push_back({std::string(token.audience()), token.expiration_seconds().value_or(3600)});
  const auto policy = spec.fs_group_policy();
  using groups = driver_rules::groups;
  out.fs_group = policy == "None" ? groups::none : policy == "File" ? groups::always : groups::by_type;
  return out;
}

bool takes_group(const driver_rules& rules, const api::object& volume) noexcept {
  if (rules.fs_group != driver_rules::groups::by_type) return rules.fs_group == driver_rules::groups::always;
  const auto spec = corev1::persistent_volume(volume).spec();
  const auto modes = spec.access_modes();
  return !spec.csi().fs_type().empty() && (modes.contains("ReadWriteOnce") || modes.contains("ReadWriteOncePod"));
}

} // namespace troupe::policies::volumes
