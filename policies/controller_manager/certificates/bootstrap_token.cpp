#include "policies/controller_manager/certificates/bootstrap_token.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/partial_object.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/interface/bootstrap_secret.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <stdexcept>

namespace troupe::policies::controllers {

bool is_bootstrap_token(const api::object& secret) noexcept {
  return secret.ns() == "kube-system" && api::secret_type(secret) == "bootstrap.kubernetes.io/token";
}

plan plan_bootstrap_token(const api::object_table& secrets, const api::object_key& key, api::time_point now) {
  plan out;
  auto secret = secrets.find(key);
  if (!secret || !is_bootstrap_token(*secret) || secret->deleting()) return out;
  auto text = text::decode_base64(corev1::secret(*secret).data()["expiration"]);
  if (text && text->empty()) return out; // It holds for ever.
  auto end = text ? api::parse_time(*text) : std::nullopt;
  if (end && *end > now) {
    out.look_again_after(*end - now);
    return out;
  }
  out.then(remove({"", "secrets"}, *secret));
  out.reason = "the token has expired";
  return out;
}

namespace {

constexpr std::string_view signature_prefix = "jws-kubeconfig-";
/// The server in the last generated kubeconfig. It shows whether the kubeconfig has been edited since.
constexpr std::string_view generated_server = "troupe.dev/generated-server";

std::string discovery_kubeconfig(std::string_view server, std::string_view authority) {
  return fmt::format("apiVersion: v1\nkind: Config\nclusters:\n- name: \"\"\n  cluster:\n"
                     "    certificate-authority-data: {}\n    server: {}\n",
                     text::encode_base64(authority), server);
}

/// A generated kubeconfig can still have the CAs from before a rotation step.
bool is_generated_kubeconfig(std::string_view kubeconfig, std::string_view server, std::string_view authority) {
  constexpr std::string_view field = "certificate-authority-data: ";
  const auto at = kubeconfig.find(field);
  if (at == std::string_view::npos) return false;
  const auto value = kubeconfig.substr(at + field.size());
  const auto embedded = text::decode_base64(value.substr(0, value.find('\n')));
  return embedded && kubeconfig == discovery_kubeconfig(server, *embedded) &&
         trust::bundles_overlap(*embedded, authority);
}

std::string oldest_api_server(std::span<const cluster::node_record> members) {
  const auto found = std::ranges::find_if(members, [](const auto& m) { return m.has(cluster::component::apiserver); });
  return found == members.end() ? "" : "https://" + text::join_host_port(found->address, found->api_port);
}

/// A JWS with detached content (RFC 7515, appendix F). kubeadm compares the text, so the header must be exactly this.
std::string detached_signature(std::string_view content, const authentication::bootstrap_token& token) {
  const auto header = text::encode_base64url(json::serialize(json::object{{"alg", "HS256"}, {"kid", token.id}}));
  const auto input = header + "." + text::encode_base64url(content);
  return header + ".." + text::encode_base64url(text::hmac_sha256(token.secret, input));
}

} // namespace

plan plan_cluster_info(const cluster_info_view& view, api::time_point now) {
  plan out;
  const auto current = view.config_maps.find(cluster_info_key);
  json::object body = current ? editable(*current) : json::object{{"apiVersion", "v1"}, {"kind", "ConfigMap"}};
  edit_metadata(body).set_name(cluster_info_key.name).set_namespace(cluster_info_key.ns);

  const auto before = current ? corev1::config_map(*current).data() : api::string_map();
  std::string kubeconfig(before["kubeconfig"]);
  const bool edited = current && !kubeconfig.empty() &&
                      !is_generated_kubeconfig(kubeconfig, annotation_of(*current, generated_server), view.authority);
  if (!edited) {
    const auto server = oldest_api_server(view.members);
    if (server.empty()) return out;
    kubeconfig = discovery_kubeconfig(server, view.authority);
    edit_metadata(body).set_in_annotations(generated_server, server);
  }

  json::object data;
  for (const auto [key, value] : before)
    if (!key.starts_with(signature_prefix)) data[key] = value;
  data["kubeconfig"] = kubeconfig;
  // The token cleaner deletes a Secret when it expires, which removes its signature.
  for (const auto& secret : view.secrets.in_namespace("kube-system"))
    if (const auto token = authentication::token_in(*secret, "signing", now))
      data[std::string(signature_prefix) + token->id] = detached_signature(kubeconfig, *token);
  if (text::equal_json(data, before.document())) return out;
  body["data"] = std::move(data);
  const api::group_resource type{"", "configmaps"};
  out.then(current ? update(type, std::move(body)) : create(type, std::move(body)));
  return out;
}

} // namespace troupe::policies::controllers
