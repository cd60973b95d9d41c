#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

namespace {

void set_namespace(json::object& body) {
  auto name = std::string(corev1::namespace_(body).name());
  if (!name.empty()) api::set_at(body, {"metadata", "labels", "kubernetes.io/metadata.name"}, json::value(name));
  fill_blank(api::ensure_object(body, {"status"}), "phase", "Active");
}

void label_with_name(json::object& body) {
  auto name = std::string(corev1::namespace_(body).name());
  api::set_at(body, {"metadata", "labels", "kubernetes.io/metadata.name"}, json::value(name));
}

void create_namespace(json::object& body, const context&) {
  body["status"] = json::object{{"phase", "Active"}};
  auto& finalizers = ensure_array(api::ensure_object(body, {"spec"}), "finalizers");
  if (!api::string_list(finalizers).contains("kubernetes")) finalizers.emplace_back("kubernetes");
  label_with_name(body);
}

void update_namespace(std::string_view subresource, json::object& body, const json::object& old, const context&) {
  // Its finalizers change through the finalize subresource only.
  if (subresource.empty()) take(body, old, "spec");
  label_with_name(body);
}

void check_namespace(report& out, const json::object& body) {
  const auto spec = corev1::namespace_field(body).spec();
  for (const auto& name : spec.finalizers())
    check_finalizer_name(out, spec.finalizers(), *name);
}

void check_namespace_status(report& out, const json::object& body, const json::object&) {
  const corev1::namespace_field object(body);
  constexpr field_path at("status.Phase");
  const auto phase = object.status().phase();
  if (!object.metadata().deletion_timestamp().raw()) {
    if (phase != "Active") out.invalid(at, *phase, "may only be 'Active' if `deletionTimestamp` is empty");
  } else if (phase != "Terminating") {
    out.invalid(at, *phase, "may only be 'Terminating' if `deletionTimestamp` is not empty");
  }
}

constexpr column namespace_columns[] = {
    name_column,
    {"Status", "string", "", 0, "Whether the namespace is Active or Terminating.",
     cell([](corev1::namespace_ object) { return object.status().phase(); })},
    age_column,
};

} // namespace

kind namespace_kind() {
  return {.defaults = set_namespace,
          .valid = {.always = check_namespace, .status = check_namespace_status, .name = is_dns_label},
          .prepare = {.create = create_namespace, .update = update_namespace},
          .columns = table_columns<namespace_columns>};
}

} // namespace troupe::policies::kinds
