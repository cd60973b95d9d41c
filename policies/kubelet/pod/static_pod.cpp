#include "policies/kubelet/pod/static_pod.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/pod_references.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/apiserver/interface/pod_rules.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::static_pods {

namespace json = api::json;

namespace {

const api::group_version_kind pod_kind{"", "v1", "Pod"};

/// FNV-1a with 128 bits: names a content, and is no secret.
std::string digest(std::initializer_list<std::string_view> parts) {
  __extension__ using wide = unsigned __int128;
  constexpr auto made = [](std::uint64_t high, std::uint64_t low) { return wide(high) << 64 | low; };
  constexpr wide prime = made(0x0000000001000000, 0x000000000000013B);
  wide sum = made(0x6c62272e07bb0142, 0x62b821756295c58d);
  for (auto part : parts)
    for (char c : part)
      sum = (sum ^ static_cast<unsigned char>(c)) * prime;
  return fmt::format("{:016x}{:016x}", static_cast<std::uint64_t>(sum >> 64), static_cast<std::uint64_t>(sum));
}

/// No controller would recreate a static pod that a taint has evicted.
void tolerate_everything(corev1::pod_spec_editor spec) {
  const json::object all{{"operator", "Exists"}, {"effect", "NoExecute"}};
  if (!spec.view().tolerations().find_if([&](auto each) { return each.document() == all; }))
    spec.add_to_tolerations(all);
}

std::string text_of(const api::field_errors& errors) {
  std::string out;
  for (auto& e : errors)
    out += fmt::format("{}{}: {}", out.empty() ? "" : ", ", e.field, e.message());
  return out;
}

} // namespace

error_or<api::object_ptr> read(const json::value& document, std::string_view file, std::string_view node) {
  auto kind = corev1::pod(document).kind(), version = corev1::pod(document).api_version();
  if (kind != "Pod" || version != "v1")
    return failure(fmt::format("it is not a v1 Pod, but kind \"{}\" of \"{}\"", kind, version));
  auto known = schema::conform(document, *schema::registry::builtin().type(pod_kind));
  if (!known) return failure("invalid pod", known.error());
  auto body = std::move(known->body);
  const corev1::pod_editor pod(body);
  pod.set_api_version("v1").set_kind("Pod").clear_status();
  const auto metadata = pod.metadata();
  metadata.clear_creation_timestamp(); // Only the API gives one.
  const std::string name(pod.view().name());
  if (name.empty()) return failure("invalid pod: name is needed for the pod");
  if (auto what = authorization::first_api_reference(body); !what.empty())
    return failure(fmt::format("static pods may not reference {}", what));
  std::string uid(pod.view().uid());
  if (uid.empty()) uid = digest({json::serialize(body), "host:", node, "file:", file});
  metadata.set_uid(uid).set_name(name + "-" + text::lower(node));
  if (pod.view().ns().empty()) metadata.set_namespace("default");
  metadata.set_in_annotations(source_annotation, "file").set_in_annotations(hash_annotation, uid);
  metadata.erase_from_annotations(mirror_annotation);
  kinds::set_pod_defaults(body);
  tolerate_everything(pod.spec().set_node_name(node));
  if (auto wrong = kinds::validate_new_pod(body); !wrong.empty()) return failure("invalid pod: " + text_of(wrong));
  pod.status().set_phase("Pending");
  return api::object::make(std::move(body), 1);
}

bool is_mirror(const api::object& pod) { return pod.annotations().contains(mirror_annotation); }

bool shows(const api::object& mirror, const api::object& pod) {
  return corev1::pod(mirror).annotations()[mirror_annotation] == corev1::pod(pod).annotations()[hash_annotation];
}

bool same(const api::object& a, const api::object& b) {
  return a.uid() == b.uid() && text::equal_json(a.spec(), b.spec()) && text::equal_json(a.labels(), b.labels()) &&
         text::equal_json(a.annotations(), b.annotations());
}

json::object mirror_of(const api::object& pod, const api::object& node) {
  auto body = pod.body();
  const auto metadata = corev1::pod_editor(body).clear_status().metadata();
  metadata.clear_uid().clear_resource_version().clear_creation_timestamp().clear_owner_references();
  metadata.clear_deletion_timestamp().clear_deletion_grace_period_seconds();
  metadata.set_in_annotations(mirror_annotation, corev1::pod(pod).annotations()[hash_annotation]);
  const auto owner = metadata.add_to_owner_references();
  owner.set_api_version("v1").set_kind("Node").set_name(node.name()).set_uid(node.uid()).set_controller(true);
  return body;
}

json::object status_changes(const api::object& mirror, const api::object& pod) {
  json::object out;
  for (auto& m : pod.status()) {
    auto* there = mirror.status().if_contains(m.key());
    if (!there || !api::semantically_equal(*there, m.value())) out[m.key()] = m.value();
  }
  for (auto* text : {"reason", "message"})
    if (mirror.status().contains(text) && !pod.status().contains(text)) out[text] = nullptr;
  return out;
}

api::object_ptr with_status(const api::object& pod, const json::object& changes) {
  auto body = pod.body();
  auto& status = corev1::pod_editor(body).status().document();
  for (auto& m : changes)
    if (m.value().is_null())
      status.erase(m.key());
    else
      status[m.key()] = m.value();
  return api::object::make(std::move(body), pod.revision() + 1);
}

api::object_ptr deleted(const api::object& pod, std::string_view time) {
  auto body = pod.body();
  const auto grace = corev1::pod(pod).spec().termination_grace_period_seconds().value_or(30);
  const auto metadata = corev1::pod_editor(body).metadata();
  metadata.set_deletion_timestamp(api::parse_time(time).value_or(api::time_point{}))
      .set_deletion_grace_period_seconds(grace);
  return api::object::make(std::move(body), pod.revision() + 1);
}

} // namespace troupe::policies::static_pods
