#pragma once
#include "policies/api/schema/decode.hpp"
#include "policies/apiserver/webhooks/admission_review.hpp"
#include <fmt/format.h>
#include <gmock/gmock.h>

namespace troupe::policies::webhooks {

inline api::json::value yaml(std::string_view text) {
  return schema::parse_document(schema::body_format::yaml, text).value();
}
inline api::object_ptr object_of(std::string_view text) { return api::object::make(yaml(text).as_object()); }

inline webhook_ptr hook_with(std::string_view members, std::string_view kind = "Mutating") {
  api::object_table all;
  all.put(object_of(fmt::format("{{kind: {}WebhookConfiguration, metadata: {{name: c}}, webhooks: [{{name: a.b.c, "
                                "admissionReviewVersions: [v1], {}}}]}}",
                                kind, members)));
  return webhooks_of(all).at(0);
}

inline subject creation_of(std::string_view group, std::string_view version, std::string_view plural,
                           std::string subresource = {}) {
  return {admission::operation::create,
          schema::registry::hold(schema::registry::shared_builtin(), group, version, plural), std::move(subresource),
          "d"};
}

} // namespace troupe::policies::webhooks
