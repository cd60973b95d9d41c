#pragma once
#include "policies/api/schema/decode.hpp"
#include "policies/apiserver/admission_policy/evaluation.hpp"
#include "policies/text/error.hpp"
#include <fmt/format.h>
#include <gmock/gmock.h>

namespace troupe::policies::admission_policy {

using testing::HasSubstr;

inline api::object_ptr written(std::string_view yaml) {
  return api::object::make(schema::parse_document(schema::body_format::yaml, yaml).value().as_object());
}
inline api::object_ptr named(std::string_view name, std::string_view spec) {
  return written(fmt::format("{{metadata: {{name: {}}}, spec: {{{}}}}}", name, spec));
}
inline bound_policy bound(std::string_view policy_spec, std::string_view binding_spec = "validationActions: [Deny]") {
  return {std::make_shared<const policy>(named("p", policy_spec)), named("b", binding_spec)};
}
inline webhooks::subject creation(std::string_view api_group, std::string_view plural) {
  return {admission::operation::create,
          schema::registry::hold(schema::registry::shared_builtin(), api_group, "v1", plural), "", "d", "web"};
}

/// What the policy says of a new pod.
inline webhooks::verdict
verdict_of(const bound_policy& what,
           error_or<std::vector<api::object_ptr>> parameters = std::vector<api::object_ptr>(1)) {
  const auto of = creation("", "pods");
  const auto pod = written(
                 "{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: a, image: i}]}}"),
             home = written("{metadata: {name: d, labels: {tier: test}}}");
  return evaluate({what, of, *of.type, pod.get(), nullptr, home.get(), std::move(parameters), {}});
}

} // namespace troupe::policies::admission_policy
