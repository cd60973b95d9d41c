#include "policies/kubelet/volumes/volume.hpp"
#include "policies/api/pod.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/kubelet/volumes/volume_usage.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::node {

namespace {

constexpr std::uint32_t default_mode = 0644;
constexpr std::uint32_t token_mode = 0600;

std::uint32_t mode_of(std::optional<std::int64_t> mode, std::uint32_t otherwise = default_mode) {
  return static_cast<std::uint32_t>(mode.value_or(otherwise)) & 0777;
}

token_need need_of(corev1::service_account_token_projection token) {
  return {std::string(token.audience()), token.expiration_seconds().value_or(3600)};
}

api::string_map base64_data(const api::object& from, bool secret) {
  return secret ? corev1::secret(from).data() : corev1::config_map(from).binary_data();
}

api::string_map plain_data(const api::object& from, bool secret) {
  return secret ? api::string_map() : corev1::config_map(from).data();
}

/// One key of a ConfigMap (binaryData or data) or a Secret (data) as bytes.
std::optional<std::string> bytes_of_key(const api::object& from, bool secret, std::string_view key) {
  if (const auto encoded = base64_data(from, secret).find(key)) return text::decode_base64(*encoded);
  return std::optional<std::string>(plain_data(from, secret).find(key));
}

/// The user that all containers of the pod run as; -1 if they differ or one leaves the choice to its image.
std::int64_t common_user(corev1::pod pod) {
  const auto of_pod = pod.spec().security_context().run_as_user().value_or(-1);
  std::set<std::int64_t> users;
  for (auto container : api::all_containers(pod.spec()))
    users.insert(container.security_context().run_as_user().value_or(of_pod));
  return users.size() == 1 ? *users.begin() : -1;
}

using user_id = std::optional<std::int64_t>;

user_id default_user_of(corev1::volume volume) {
  if (volume.config_map()) return volume.config_map().default_user();
  if (volume.secret()) return volume.secret().default_user();
  return volume.downward_api() ? volume.downward_api().default_user() : volume.projected().default_user();
}

struct collector {
  corev1::pod pod;
  const object_source& source;
  const pod_facts& facts;
  const token_table& tokens;
  volume_files out;
  std::size_t bytes_left;
  user_id default_user;

  error_or<> add(std::string_view path, std::string bytes, std::uint32_t mode, user_id owner) {
    const auto size = cost_of_file(path, bytes);
    if (size > bytes_left)
      return failure(std::string(volume_content_error));
    bytes_left -= size;
    out[clean_path(path)] = {std::move(bytes), mode, owner.value_or(default_user.value_or(-1))};
    return {};
  }

  error_or<> all_keys(const api::object& from, bool secret, std::uint32_t mode) {
    for (auto data : {plain_data(from, secret), base64_data(from, secret)})
      for (auto [key, text] : data)
        if (auto bytes = bytes_of_key(from, secret, key))
          if (auto done = add(key, std::move(*bytes), mode, std::nullopt); !done) return done;
    return {};
  }

  template <class Source> error_or<> keys(Source from, std::string_view name, bool secret, std::uint32_t mode) {
    const bool optional = from.optional().value_or(false);
    auto& get = secret ? source.secret : source.config_map;
    auto object = get ? get(name) : nullptr;
    if (!object) {
      if (optional) return {};
      return failure(fmt::format("{} \"{}\" not found", secret ? "secret" : "configmap", name));
    }
    if (from.items().empty()) return all_keys(*object, secret, mode);
    for (auto item : from.items()) {
      auto key = item.key();
      auto found = bytes_of_key(*object, secret, key);
      if (!found) {
        if (optional) continue;
        return tl::unexpected(secret ? fmt::format("references non-existent secret key: {}", key)
                                     : fmt::format("configmap references non-existent config key: {}", key));
      }
      if (auto done = add(item.path(), std::move(*found), mode_of(item.mode(), mode), item.user()); !done) return done;
    }
    return {};
  }

  error_or<> downward(api::list_view<corev1::downward_api_volume_file> items, std::uint32_t mode) {
    for (auto item : items) {
      error_or<std::string> text;
      if (const auto field = item.field_ref()) {
        text = field_value(pod, field.field_path(), facts);
      } else if (const auto resource = item.resource_field_ref()) {
        const auto container = container_named(pod, resource.container_name()).spec;
        if (!container) return failure(fmt::format("container {} not found", resource.container_name()));
        text =
            resource_value(container, resource.resource(), resource.divisor(), facts, pod.spec().resources().limits());
      }
      if (!text) return tl::unexpected(text.error());
      if (auto done = add(item.path(), std::move(*text), mode_of(item.mode(), mode), item.user()); !done) return done;
    }
    return {};
  }

  error_or<> token(corev1::service_account_token_projection from, std::uint32_t mode) {
    auto found = tokens.find(need_of(from));
    if (found == tokens.end()) return failure("failed to fetch token: no token yet");
    add_credential(from.path(), found->second, mode, from.user());
    return {};
  }

  /// The file is private if its readers are known. With fsGroup, the group's read permission is added on disk.
  void add_credential(std::string_view path, std::string bytes, std::uint32_t mode, user_id owner) {
    const auto user = common_user(pod);
    const bool is_private = user >= 0 || pod.spec().security_context().fs_group().value_or(-1) >= 0;
    out[clean_path(path)] = {std::move(bytes), is_private ? token_mode : mode,
                             owner.value_or(default_user.value_or(user))};
  }

  /// `fill_pod_certificates` adds the content.
  void reserve_certificate(corev1::pod_certificate_projection from, std::uint32_t mode) {
    for (const auto path : {from.credential_bundle_path(), from.key_path(), from.certificate_chain_path()})
      if (!path.empty()) add_credential(path, {}, mode, from.user());
  }

  error_or<> projected(corev1::projected_volume_source from) {
    const auto mode = mode_of(from.default_mode());
    for (auto each : from.sources()) {
      error_or<> done;
      if (const auto map = each.config_map())
        done = keys(map, map.name(), false, mode);
      else if (const auto secret = each.secret())
        done = keys(secret, secret.name(), true, mode);
      else if (each.downward_api())
        done = downward(each.downward_api().items(), mode);
      else if (each.service_account_token())
        done = token(each.service_account_token(), mode);
      else if (each.pod_certificate())
        reserve_certificate(each.pod_certificate(), mode);
      else if (const auto bundle = each.cluster_trust_bundle())
        add_credential(bundle.path(), {}, mode, bundle.user()); // `fill_trust_bundles` adds the content.
      if (!done) return done;
    }
    return {};
  }
};

} // namespace

bool has_content(corev1::volume volume) {
  return volume.config_map() || volume.secret() || volume.downward_api() || volume.projected();
}

std::vector<token_need> tokens_needed(corev1::pod pod) {
  std::set<token_need> needs;
  for (auto volume : pod.spec().volumes())
    for (auto source : volume.projected().sources())
      if (const auto token = source.service_account_token()) needs.insert(need_of(token));
  return {needs.begin(), needs.end()};
}

std::map<std::string, std::string> secret_data(corev1::secret secret) {
  std::map<std::string, std::string> out;
  for (auto [key, text] : secret.data())
    out.emplace(key, text::decode_base64(text).value_or(""));
  return out;
}

std::string service_account_of(corev1::pod pod) {
  const auto name = pod.spec().service_account_name();
  return std::string(name.empty() ? "default" : name);
}

api::json::object token_request(corev1::pod pod, const token_need& need) {
  api::json::array audiences;
  if (!need.audience.empty()) audiences.emplace_back(need.audience);
  return {{"apiVersion", "authentication.k8s.io/v1"},
          {"kind", "TokenRequest"},
          {"spec",
           {{"audiences", std::move(audiences)},
            {"expirationSeconds", need.expiration_seconds},
            {"boundObjectRef", {{"apiVersion", "v1"}, {"kind", "Pod"}, {"name", pod.name()}, {"uid", pod.uid()}}}}}};
}

api::time_point token_refresh_time(api::time_point issued, api::time_point expires) {
  auto life = expires - issued;
  return issued + std::min<api::duration>(life * 8 / 10, std::chrono::hours(24) - std::chrono::minutes(15));
}

error_or<volume_files> volume_content(corev1::pod pod, corev1::volume volume, const object_source& source,
                                      const pod_facts& facts, const token_table& tokens, std::size_t bytes_max) {
  collector c{pod, source, facts, tokens, {}, bytes_max, default_user_of(volume)};
  error_or<> done;
  if (const auto map = volume.config_map())
    done = c.keys(map, map.name(), false, mode_of(map.default_mode()));
  else if (const auto secret = volume.secret())
    done = c.keys(secret, secret.secret_name(), true, mode_of(secret.default_mode()));
  else if (const auto fields = volume.downward_api())
    done = c.downward(fields.items(), mode_of(fields.default_mode()));
  else
    done = c.projected(volume.projected());
  if (!done) return tl::unexpected(done.error());
  for (const auto& [path, file] : c.out)
    if (auto valid = check_content_path(path); !valid) return failure(valid.error());
  return std::move(c.out);
}

std::optional<atomic_write> plan_atomic_write(const volume_files& present, const volume_files& wanted, bool first,
                                              api::time_point now) {
  if (!first && present == wanted) return std::nullopt;
  atomic_write out;
  auto text = api::format_micro_time(now); // 2026-11-22T16:00:00.123456Z
  std::replace(text.begin(), text.end(), '-', '_');
  std::replace(text.begin(), text.end(), 'T', '_');
  std::replace(text.begin(), text.end(), ':', '_');
  text.pop_back();
  out.directory = fmt::format("..{}000", text);
  return out;
}

} // namespace troupe::policies::node
