#include "policies/api/storage/driver_volume.hpp"
#include "policies/api/storage/storage.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <openssl/evp.h>

namespace troupe::policies::volumes {

bool has_driver(const api::object& volume) noexcept { return !driver_of(volume).empty() && !is_local(volume); }

std::string_view driver_of(const api::object& volume) noexcept {
  return api::string_at(volume.spec(), {"csi", "driver"});
}

std::string hash_of(std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> sum{};
  unsigned length = 0;
  EVP_Digest(text.data(), text.size(), sum.data(), &length, EVP_sha256(), nullptr);
  std::string out;
  for (unsigned i = 0; i < length; ++i)
    out += fmt::format("{:02x}", sum[i]);
  return out;
}

std::string attachment_name(std::string_view handle, std::string_view driver, std::string_view node) {
  return "csi-" + hash_of(fmt::format("{}{}{}", handle, driver, node));
}

bool is_attachment_name(std::string_view name) { return name.starts_with("csi-"); }

std::string inline_handle(std::string_view pod_uid, std::string_view volume_name) {
  return "csi-" + hash_of(fmt::format("{}{}", pod_uid, volume_name));
}

std::string unique_name(std::string_view driver, std::string_view handle) {
  return fmt::format("kubernetes.io/csi/{}^{}", driver, handle);
}

std::string unique_name(const api::object& volume) { return unique_name(driver_of(volume), handle_of(volume)); }

bool lists_attached(const api::object& node, std::string_view unique_name) noexcept {
  auto* all = api::array_at(node.status(), {"volumesAttached"});
  return all && std::ranges::any_of(*all, [&](auto& each) { return api::string_at(each, {"name"}) == unique_name; });
}

driver_rules rules_of(const api::object* driver) {
  driver_rules out;
  if (!driver) return out;
  out.attach = api::bool_at(driver->spec(), {"attachRequired"}, true);
  out.pod_info = api::bool_at(driver->spec(), {"podInfoOnMount"});
  if (auto* modes = api::array_at(driver->spec(), {"volumeLifecycleModes"}); modes && !modes->empty()) {
    auto has = [&](std::string_view mode) { return std::ranges::find(*modes, api::json::value(mode)) != modes->end(); };
    out.persistent = has("Persistent");
    out.ephemeral = has("Ephemeral");
  }
  out.republish = api::bool_at(driver->spec(), {"requiresRepublish"});
  out.tokens_in_secrets = api::bool_at(driver->spec(), {"serviceAccountTokenInSecrets"});
  if (auto* tokens = api::array_at(driver->spec(), {"tokenRequests"}))
    for (auto& each : *tokens)
      out.tokens.push_back(
          {std::string(api::string_at(each, {"audience"})), api::int_at(each, {"expirationSeconds"}, 3600)});
  auto policy = api::string_at(driver->spec(), {"fsGroupPolicy"});
  using groups = driver_rules::groups;
  out.fs_group = policy == "None" ? groups::none : policy == "File" ? groups::always : groups::by_type;
  return out;
}

bool takes_group(const driver_rules& rules, const api::object& volume) noexcept {
  if (rules.fs_group != driver_rules::groups::by_type) return rules.fs_group == driver_rules::groups::always;
  auto* modes = api::array_at(volume.spec(), {"accessModes"});
  return !api::string_at(volume.spec(), {"csi", "fsType"}).empty() && modes &&
         std::ranges::any_of(*modes, [](auto& mode) { return mode == "ReadWriteOnce" || mode == "ReadWriteOncePod"; });
}

} // namespace troupe::policies::volumes
