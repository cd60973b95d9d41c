#pragma once
#include "policies/api/json.hpp"
#include "policies/api/status.hpp"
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

// The AdmissionRequest, which webhooks are sent and expressions read.

/// The objects are in `version`, and either may be null.
[[nodiscard]] api::json::value admission_request(const subject& of, const schema::descriptor& version,
                                                 const api::object* object, const api::object* old,
                                                 const std::string& uid);
/// An object as clients get it; null for none.
[[nodiscard]] api::json::value as_sent(const api::object* object);

/// That of the subresource, if the request is for one.
[[nodiscard]] const schema::type_info& type_of_object(const subject& of, const schema::descriptor& version);
/// The object of a request after a change, in the server's form; null if it is as before.
[[nodiscard]] error_or<api::object_ptr> read_back(const api::json::value& before, const api::json::value& after,
                                                  const schema::type_info& type);

struct patch_failure {
  std::string text; ///< "add operation does not apply: /spec/a/b"
  bool of_test = false;
};

/// Why the JSON patch of a webhook or policy failed with that error, which names no operation.
[[nodiscard]] patch_failure why_not(const api::json::value& object, const api::json::value& operations,
                                    const api::status& error);

} // namespace troupe::policies::webhooks
