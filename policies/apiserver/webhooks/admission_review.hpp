#pragma once
#include "policies/apiserver/routing/destination.hpp"
#include "policies/apiserver/webhooks/webhook.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <optional>

namespace troupe::policies::webhooks {

/// What a webhook's answer comes to.
struct verdict {
  std::optional<api::status> refusal;
  api::object_ptr changed; ///< the object as the webhook wants it; null: as it was
  api::notes notes;
};

/// One call of one webhook.
class admission_review {
public:
  /// The objects are in `version`, and either may be null. `uid` tells the answer from others.
  admission_review(webhook_ptr hook, const subject& of, const schema::descriptor& version, const api::object* object,
                   const api::object* old, const std::string& uid);

  /// The verdict where the match conditions say that the webhook is not called.
  [[nodiscard]] std::optional<verdict> without_call(const cel::access_review& review = {}) const;
  [[nodiscard]] routing::destination destination() const;
  [[nodiscard]] std::chrono::seconds timeout() const;
  /// The AdmissionReview to be sent.
  [[nodiscard]] std::string request() const;
  /// From the webhook's answer, or from why there is none.
  [[nodiscard]] verdict judge(const error_or<std::string>& answer) const;

private:
  [[nodiscard]] std::string api_version() const;
  [[nodiscard]] error_or<verdict> read(std::string_view answer) const;
  [[nodiscard]] api::result<api::object_ptr> patched(const api::json::value& operations) const;

  webhook_ptr hook_;
  api::group_resource resource_;
  const schema::type_info* type_; ///< of the object; lives as long as the request's types
  api::json::value request_;      ///< the AdmissionRequest
};

/// What a connection to a pod asks for, as the object that webhooks get: PodExecOptions and its like. Repeated options
/// have a zero byte between their values.
[[nodiscard]] api::object_ptr connect_options(const schema::subresource& of,
                                              const std::map<std::string, std::string>& query);

} // namespace troupe::policies::webhooks
