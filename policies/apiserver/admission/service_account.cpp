#include "policies/api/generated_name.hpp"
#include "policies/api/pod_references.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include "policies/framework/events/causes.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::admission {

namespace {

constexpr std::string_view mount_path = "/var/run/secrets/kubernetes.io/serviceaccount",
                           volume_prefix = "kube-api-access-";

bool mirror(corev1::pod pod) { return pod.annotations().contains("kubernetes.io/config.mirror"); }

std::string random_volume_name(const request& req) {
  auto random = [&req] { return req.random ? (*req.random)() : 0; };
  return std::string(volume_prefix) + api::random_suffix(random);
}

/// The lifetime of 3,607 seconds distinguishes this token from those that pods request themselves.
json::object token_volume(std::string_view name) {
  static const auto projected = json::parse(R"({"defaultMode": 420, "sources": [
      {"serviceAccountToken": {"expirationSeconds": 3607, "path": "token"}},
      {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}},
      {"downwardAPI": {"items": [
        {"path": "namespace", "fieldRef": {"apiVersion": "v1", "fieldPath": "metadata.namespace"}}]}}]})");
  return {{"name", name}, {"projected", projected}};
}

bool mounted(corev1::container container) {
  return std::ranges::any_of(container.volume_mounts(), [](auto mount) { return mount.mount_path() == mount_path; });
}

void mount_token(request& req) {
  auto& spec = api::ensure_object(*req.object, {"spec"});
  constexpr std::size_t name_bytes_max = 64; // Every container gets a copy before validation rejects a longer name.
  std::string name;
  for (const auto volume : corev1::pod_spec(spec).volumes())
    if (volume.name().starts_with(volume_prefix)) name = volume.name().substr(0, name_bytes_max);
  bool made = name.empty();
  if (made) name = random_volume_name(req);
  bool needed = false;
  for (auto list : {"initContainers", "containers"})
    defaulting::each(spec, list, [&](json::object& container) {
      if (mounted(container)) return;
      ensure_array(container, "volumeMounts")
          .push_back(json::object{{"name", name}, {"readOnly", true}, {"mountPath", mount_path}});
      needed = true;
    });
  if (needed && made) ensure_array(spec, "volumes").push_back(token_volume(name));
}

bool wants_token(corev1::pod pod, corev1::service_account account) {
  return pod.spec().automount_service_account_token().value_or(
      account.automount_service_account_token().value_or(true));
}

template <class Reference> std::set<std::string_view> names_in(api::list_view<Reference> list) {
  std::set<std::string_view> out;
  for (const auto entry : list)
    out.insert(entry.name());
  return out;
}

/// An account may confine its pods to the secrets that it names.
bool confines(const api::object& account) {
  return api::string_at(account.annotations(), {"kubernetes.io/enforce-mountable-secrets"}) == "true";
}

struct secret_check {
  const request& req;
  corev1::service_account account;
  std::set<std::string_view> allowed = names_in(account.secrets());

  outcome reference(std::string_view what, std::string_view secret) const {
    if (secret.empty() || allowed.contains(secret)) return {};
    return refuse(
        req, fmt::format(
                 "{} secret.secretName=\"{}\" is not allowed because service account {} does not reference that secret",
                 what, secret, account.name()));
  }
  /// `word` is how error messages name a container of this list.
  template <class Container> outcome containers(api::list_view<Container> list, std::string_view word) const {
    for (const auto container : list) {
      for (const auto variable : container.env()) {
        auto what = fmt::format("{} {} with envVar {} referencing", word, container.name(), variable.name());
        if (auto ok = reference(what, variable.value_from().secret_key_ref().name()); !ok) return ok;
      }
      for (const auto source : container.env_from()) {
        auto what = fmt::format("{} {} with envFrom referencing", word, container.name());
        if (auto ok = reference(what, source.secret_ref().name()); !ok) return ok;
      }
    }
    return {};
  }
};

outcome check_secrets(const request& req, corev1::pod_spec spec, const api::object& account) {
  if (!confines(account)) return {};
  const secret_check check{req, account};
  for (const auto volume : spec.volumes())
    if (auto ok = check.reference("volume with", volume.secret().secret_name()); !ok) return ok;
  if (auto ok = check.containers(spec.init_containers(), "init container"); !ok) return ok;
  if (auto ok = check.containers(spec.containers(), "container"); !ok) return ok;
  const auto allowed = names_in(check.account.image_pull_secrets());
  for (std::size_t i = 0; i < spec.image_pull_secrets().size(); ++i)
    if (const auto name = spec.image_pull_secrets()[i].name(); !allowed.contains(name))
      return refuse(req, fmt::format("imagePullSecrets[{}].name=\"{}\" is not allowed because service account {} "
                                     "does not reference that imagePullSecret",
                                     i, name, account.name()));
  return {};
}

/// A request for ephemeral containers.
bool debugs(const request& req) {
  return is_about(req, types::pods, "ephemeralcontainers") && req.what == operation::update;
}

outcome check_mirror(const request& req, corev1::pod_spec spec) {
  if (!spec.service_account_name().empty()) return refuse(req, "a mirror pod may not reference service accounts");
  bool has_secrets = false;
  authorization::visit_secrets(req.object, [&](std::string_view) { has_secrets = true; });
  if (has_secrets) return refuse(req, "a mirror pod may not reference secrets");
  for (const auto volume : spec.volumes()) {
    for (const auto source : volume.projected().sources())
      if (source.service_account_token())
        return refuse(req, "a mirror pod may not use ServiceAccountToken volume projections");
  }
  return {};
}

} // namespace

void find_service_account(const request& req, references& out) {
  if (!debugs(req) && (!creates(req, types::pods) || mirror(*req.object))) return;
  auto name = corev1::pod(req.object).spec().service_account_name();
  out.push_back({types::service_accounts, {req.ns, std::string(name.empty() ? "default" : name)}});
}

outcome apply_service_account(request& req, const lookup& view) {
  if (!creates(req, types::pods) || mirror(*req.object)) return {};
  auto& spec = api::ensure_object(*req.object, {"spec"});
  if (api::string_at(spec, {"serviceAccountName"}).empty()) {
    spec["serviceAccountName"] = "default";
    spec["serviceAccount"] = "default";
  }
  auto name = std::string(api::string_at(spec, {"serviceAccountName"}));
  auto account = view.find(types::service_accounts, {req.ns, std::string(name)});
  if (!account)
    return refuse(req, fmt::format("{} {}/{}: serviceaccount \"{}\" not found", causes::service_account.text, req.ns,
                                   name, name));
  if (wants_token(*req.object, *account)) mount_token(req);
  if (const auto secrets = corev1::service_account(*account).image_pull_secrets();
      !secrets.empty() && corev1::pod_spec(spec).image_pull_secrets().empty())
    spec["imagePullSecrets"] = secrets.document();
  return {};
}

outcome check_service_account(const request& req, const lookup& view) {
  const bool debugging = debugs(req);
  if (!debugging && !creates(req, types::pods)) return {};
  const corev1::pod pod(req.object);
  if (!debugging && mirror(pod)) return check_mirror(req, pod.spec());
  const auto name = pod.spec().service_account_name();
  if (name.empty()) return refuse(req, fmt::format("no service account specified for pod {}/{}", req.ns, pod.name()));
  auto account = view.find(types::service_accounts, {req.ns, std::string(name)});
  if (!account)
    return refuse(
        req, fmt::format("{0} {1}/{2}: serviceaccount \"{2}\" not found", causes::service_account.text, req.ns, name));
  if (!debugging) return check_secrets(req, pod.spec(), *account);
  if (!confines(*account)) return {};
  return secret_check{req, *account}.containers(pod.spec().ephemeral_containers(), "ephemeral container");
}

} // namespace troupe::policies::admission
