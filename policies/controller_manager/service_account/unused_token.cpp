#include "policies/controller_manager/service_account/unused_token.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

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
