#include "policies/kubelet/pod/static_pod.hpp"
#include "policies/api/pod_references.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/apiserver/interface/pod_rules.hpp"
#include <algorithm>
#include <cctype>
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

std::string in_small_letters(std::string_view text) {
  std::string out(text);
  std::ranges::transform(out, out.begin(), [](unsigned char c) { return std::tolower(c); });
  return out;
}

/// Objects that the pod refers to: its node runs it without the API.
std::string_view foreign_object(const json::object& pod) {
  if (!api::string_at(pod, {"spec", "serviceAccountName"}).empty()) return "serviceaccounts";
  std::string_view found;
  auto visit = [&](auto visitor, std::string_view what) {
    visitor(pod, [&](std::string_view) {
      if (found.empty()) found = what;
    });
  };
  visit(authorization::visit_secrets, "secrets");
  visit(authorization::visit_config_maps, "configmaps");
  visit(authorization::visit_claims, "persistentvolumeclaims");
  if (!found.empty()) return found;
  if (auto* claims = api::array_at(pod, {"spec", "resourceClaims"}); claims && !claims->empty())
    return "resourceclaims";
  auto* volumes = api::array_at(pod, {"spec", "volumes"});
  if (!volumes) return {};
  for (auto& volume : *volumes)
    if (auto* sources = api::array_at(volume, {"projected", "sources"}))
      for (auto& source : *sources) {
        if (api::find(source, {"serviceAccountToken"})) return "serviceaccounts";
        if (api::find(source, {"clusterTrustBundle"})) return "clustertrustbundles";
      }
  return {};
}

json::object& member(json::object& in, std::string_view name) {
  auto& value = in[name];
  if (!value.is_object()) value.emplace_object();
  return value.get_object();
}

/// No taint that a node gets takes such a pod away: nobody would bring it back.
void tolerate_everything(json::object& spec) {
  auto& list = spec["tolerations"];
  if (!list.is_array()) list.emplace_array();
  const json::value all = json::object{{"operator", "Exists"}, {"effect", "NoExecute"}};
  if (std::ranges::find(list.get_array(), all) == list.get_array().end()) list.get_array().push_back(all);
}

std::string text_of(const api::field_errors& errors) {
  std::string out;
  for (auto& e : errors)
    out += fmt::format("{}{}: {}", out.empty() ? "" : ", ", e.field, e.message());
  return out;
}

} // namespace

tl::expected<api::object_ptr, std::string> read(const json::value& document, std::string_view file,
                                                std::string_view node) {
  auto kind = api::string_at(document, {"kind"}), version = api::string_at(document, {"apiVersion"});
  if (kind != "Pod" || version != "v1")
    return tl::unexpected(fmt::format("it is not a v1 Pod, but kind \"{}\" of \"{}\"", kind, version));
  auto known = schema::conform(document, *schema::registry::builtin().type(pod_kind));
  if (!known) return tl::unexpected("invalid pod: " + known.error());
  auto body = std::move(known->body);
  body["apiVersion"] = "v1";
  body["kind"] = "Pod";
  body.erase("status");
  auto& metadata = member(body, "metadata");
  metadata.erase("creationTimestamp"); // Only the API gives one.
  std::string name(api::string_at(metadata, {"name"}));
  if (name.empty()) return tl::unexpected(std::string("invalid pod: name is needed for the pod"));
  if (auto what = foreign_object(body); !what.empty())
    return tl::unexpected(fmt::format("static pods may not reference {}", what));
  if (api::string_at(metadata, {"uid"}).empty())
    metadata["uid"] = digest({json::serialize(body), "host:", node, "file:", file});
  metadata["name"] = name + "-" + in_small_letters(node);
  if (api::string_at(metadata, {"namespace"}).empty()) metadata["namespace"] = "default";
  auto& annotations = member(metadata, "annotations");
  annotations[source_annotation] = "file";
  annotations[hash_annotation] = metadata.at("uid");
  annotations.erase(mirror_annotation);
  kinds::set_pod_defaults(body);
  auto& spec = member(body, "spec");
  spec["nodeName"] = node;
  tolerate_everything(spec);
  if (auto wrong = kinds::validate_new_pod(body); !wrong.empty())
    return tl::unexpected("invalid pod: " + text_of(wrong));
  body["status"] = json::object{{"phase", "Pending"}};
  return api::object::make(std::move(body), 1);
}

bool is_mirror(const api::object& pod) { return pod.annotations().contains(mirror_annotation); }

bool shows(const api::object& mirror, const api::object& pod) {
  return api::string_at(mirror.annotations(), {mirror_annotation}) ==
         api::string_at(pod.annotations(), {hash_annotation});
}

bool same(const api::object& a, const api::object& b) {
  return a.uid() == b.uid() && a.spec() == b.spec() && a.labels() == b.labels() && a.annotations() == b.annotations();
}

json::object mirror_of(const api::object& pod, const api::object& node) {
  auto body = pod.body();
  body.erase("status");
  auto& metadata = member(body, "metadata");
  for (auto* own : {"uid", "resourceVersion", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds"})
    metadata.erase(own);
  auto& annotations = member(metadata, "annotations");
  annotations[mirror_annotation] = annotations.at(hash_annotation);
  metadata["ownerReferences"] = json::array{json::object{
      {"apiVersion", "v1"}, {"kind", "Node"}, {"name", node.name()}, {"uid", node.uid()}, {"controller", true}}};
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
  auto& status = member(body, "status");
  for (auto& m : changes)
    if (m.value().is_null())
      status.erase(m.key());
    else
      status[m.key()] = m.value();
  return api::object::make(std::move(body), pod.revision() + 1);
}

api::object_ptr deleted(const api::object& pod, std::string_view time) {
  auto body = pod.body();
  auto& metadata = member(body, "metadata");
  metadata["deletionTimestamp"] = time;
  metadata["deletionGracePeriodSeconds"] = api::int_at(pod.spec(), {"terminationGracePeriodSeconds"}, 30);
  return api::object::make(std::move(body), pod.revision() + 1);
}

} // namespace troupe::policies::static_pods
