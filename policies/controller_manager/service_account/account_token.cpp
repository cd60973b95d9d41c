#include "policies/controller_manager/service_account/account_token.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/partial_object.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

/// An account that was made before its Secret may be seen after it.
constexpr auto account_may_come = std::chrono::seconds(10);

std::string_view token_data(corev1::secret secret, std::string_view key) { return secret.data()[key]; }

/// API servers trust different CAs while a rotation step spreads. Comparing whole bundles would make them overwrite
/// each other's writes.
bool has_signing_authority(corev1::secret secret, const std::string& bundle) {
  const auto stored = text::decode_base64(token_data(secret, "ca.crt")).value_or("");
  const auto trusted = trust::certificates_in(bundle);
  return trust::bundles_overlap(stored, trusted.empty() ? bundle : trusted.front());
}

plan without_account(const api::object& secret, api::time_point now) {
  plan out;
  auto made = metadata_of(secret).creation_timestamp();
  bool had_one = !annotation_of(secret, account_uid_annotation).empty();
  if (!had_one && made && *made <= now && now < *made + account_may_come) {
    out.look_again_after(*made + account_may_come - now);
    return out;
  }
  auto s = remove(secrets_type, secret);
  s.resource_version = metadata_of(secret).resource_version();
  out.then(std::move(s));
  out.reason = "the service account was deleted";
  return out;
}

/// Made by the cluster, and not by somebody who wants it.
bool is_generated(corev1::service_account account, std::string_view secret) {
  return std::ranges::any_of(account.secrets(), [&](auto each) { return each.name() == secret; });
}

bool mounts(corev1::pod pod, std::string_view secret) {
  return std::ranges::any_of(pod.spec().volumes(),
                             [&](auto volume) { return volume.secret().secret_name() == secret; });
}

std::optional<api::time_point> labeled_date(const api::object& secret, std::string_view label) {
  auto date = label_of(secret, label);
  return date.empty() ? std::nullopt : api::parse_time(std::string(date) + "T00:00:00Z");
}

} // namespace

bool is_account_token(const api::object& secret) noexcept { return api::secret_type(secret) == account_token_type; }

api::object_key account_of_token(const api::object& secret) {
  return {std::string(secret.ns()), std::string(annotation_of(secret, account_name_annotation))};
}

plan plan_account_token(const account_token_view& view, const api::object_key& key, api::time_point now) {
  plan out;
  auto secret = view.secrets.find(key);
  if (!secret || !is_account_token(*secret) || secret->deleting()) return out;
  auto account = view.accounts.find(account_of_token(*secret));
  auto uid = annotation_of(*secret, account_uid_annotation);
  if (!account || (!uid.empty() && uid != account->uid())) return without_account(*secret, now);
  auto certificate = text::encode_base64(view.certificate);
  bool has_token = !token_data(*secret, "token").empty();
  if (has_token && !uid.empty() && has_signing_authority(*secret, view.certificate) &&
      !token_data(*secret, "namespace").empty())
    return out;
  auto body = editable(*secret);
  const corev1::secret_editor editor(body);
  if (!has_token) {
    auto token = view.make_token(*account, secret->name());
    if (token.empty()) return out;
    editor.set_in_data("token", text::encode_base64(token));
  }
  editor.set_in_data("ca.crt", certificate);
  if (token_data(*secret, "namespace").empty()) editor.set_in_data("namespace", text::encode_base64(secret->ns()));
  edit_metadata(body).set_in_annotations(account_uid_annotation, account->uid());
  out.then(update(secrets_type, std::move(body)));
  out.reason = "populates the token";
  return out;
}

plan plan_unused_token(const unused_token_view& view, const api::object_key& key, api::time_point now) {
  plan out;
  auto secret = view.secrets.find(key);
  if (!secret || !is_account_token(*secret) || secret->deleting()) return out;
  auto account = view.accounts.find(account_of_token(*secret));
  if (!account || !is_generated(*account, secret->name())) return out;
  auto used = labeled_date(*secret, last_used_label), invalid = labeled_date(*secret, invalid_since_label);
  auto made = metadata_of(*secret).creation_timestamp();
  if (!made) return out;
  auto since = std::max(*made, used.value_or(*made));
  if (invalid) since = std::max(since, *invalid);
  if (now < since + view.patience) {
    out.look_again_after(since + view.patience - now);
    return out;
  }
  auto pods = view.pods.in_namespace(secret->ns());
  if (std::ranges::any_of(pods, [&](auto& pod) { return mounts(*pod, secret->name()); })) {
    out.look_again_after(std::chrono::hours(24));
    return out;
  }
  if (invalid) {
    out.then(remove(secrets_type, *secret));
    out.reason = "the invalidated token is still unused";
    return out;
  }
  auto body = editable(*secret);
  edit_metadata(body).set_in_labels(invalid_since_label, date_of(now));
  out.then(update(secrets_type, std::move(body)));
  out.reason = "the token is unused";
  return out;
}

} // namespace troupe::policies::controllers
