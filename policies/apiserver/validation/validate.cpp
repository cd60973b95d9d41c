#include "policies/apiserver/validation/validate.hpp"

namespace troupe::policies::validation {

namespace {

const json::object& metadata_of(const json::object& body) { return object_or_empty(body, {"metadata"}); }

} // namespace

api::field_errors validate_create(const rules& kind, scope where, const json::object& body) {
  api::field_errors errors;
  report out(errors);
  auto check_own = [&] { check_metadata(out, metadata_of(body), kind.name, where, kind.finalizers); };
  if (!kind.metadata_last) check_own();
  if (kind.always) kind.always(out, body);
  if (kind.create) kind.create(out, body);
  if (kind.metadata_last && out.empty()) check_own();
  return errors;
}

api::field_errors validate_update(const rules& kind, const json::object& body, const json::object& old) {
  api::field_errors errors;
  report out(errors, &old);
  check_metadata_update(out, metadata_of(body), metadata_of(old), kind.finalizers);
  if (kind.always) kind.always(out, body);
  if (kind.update) kind.update(out, body, old);
  return errors;
}

api::field_errors validate_status_update(const rules& kind, const json::object& body, const json::object& old) {
  api::field_errors errors;
  report out(errors, &old);
  check_metadata_update(out, metadata_of(body), metadata_of(old), kind.finalizers);
  if (kind.status) kind.status(out, body, old);
  return errors;
}

api::field_errors validate_scale(const json::object& scale) {
  api::field_errors errors;
  report out(errors);
  check_metadata(out, metadata_of(scale), is_path_segment, scope::namespaced);
  check_not_negative(out, int_field(spec_at / "replicas", spec_of(scale).if_contains("replicas")));
  return errors;
}

api::field_errors validate_binding(const json::object& binding) {
  api::field_errors errors;
  report out(errors);
  auto kind = api::string_at(binding, {"target", "kind"});
  if (!kind.empty() && kind != "Node") out.not_supported(field_path("target.kind"), kind, {"Node", "<empty>"});
  if (api::string_at(binding, {"target", "name"}).empty()) out.required(field_path("target.name"));
  // These are copied to the pod, which is not validated again.
  check_labels(out, field_path("metadata.labels"), api::object_at(binding, {"metadata", "labels"}));
  check_annotations(out, field_path("metadata.annotations"), api::object_at(binding, {"metadata", "annotations"}));
  return errors;
}

api::field_errors validate_token_request(const json::object& request) {
  api::field_errors errors;
  report out(errors);
  check_token_lifetime(out, spec_at / "expirationSeconds", api::int_at(request, {"spec", "expirationSeconds"}));
  return errors;
}

api::result<void> validate_eviction(const json::object& eviction, std::string_view pod_name) {
  if (api::string_at(eviction, {"metadata", "name"}) == pod_name) return {};
  return api::failure(api::bad_request("name in URL does not match name in Eviction object"));
}

} // namespace troupe::policies::validation
