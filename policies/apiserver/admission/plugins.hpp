#pragma once
#include "policies/api/status.hpp"
#include "policies/apiserver/defaulting/fill.hpp"
#include "policies/apiserver/interface/admission_attributes.hpp"

namespace troupe::policies::admission {

namespace json = api::json;
using defaulting::ensure_array, validation::object_or_empty, validation::objects_in, validation::same_at;
using outcome = api::result<void>;
using references = std::vector<reference>;

/// One step of admission. Null: it has no such part.
struct plugin {
  std::string_view name;                                              ///< in Kubernetes
  void (*find)(const request& req, references& out) = nullptr;        ///< adds what it looks at by name
  outcome (*mutate)(request& req, const lookup& view) = nullptr;      ///< before the object is validated
  outcome (*check)(const request& req, const lookup& view) = nullptr; ///< of the object as it will be stored
  std::vector<api::group_resource> types{};                           ///< whose objects it looks at
  /// Adds what the objects lead to that were found so far; asked until nothing new comes.
  void (*find_more)(const request& req, const lookup& view, references& out) = nullptr;
};

void find_namespace(const request& req, references& out);
void find_service_account(const request& req, references& out);
void find_restricted(const request& req, references& out);
void find_token_takers(const request& req, const lookup& view, references& out);
void find_device_quota_inputs(const request& req, const lookup& view, references& out);
void find_node(const request& req, references& out);
void find_resized_node(const request& req, references& out);
void find_dns_service(const request& req, references& out);
void find_priority_class(const request& req, references& out);
void find_runtime_class(const request& req, references& out);

[[nodiscard]] outcome namespace_lifecycle(const request& req, const lookup& view);
[[nodiscard]] outcome apply_limit_ranges(request& req, const lookup& view);
[[nodiscard]] outcome check_limit_ranges(const request& req, const lookup& view);
[[nodiscard]] outcome apply_service_account(request& req, const lookup& view);
[[nodiscard]] outcome check_service_account(const request& req, const lookup& view);
[[nodiscard]] outcome restrict_node(const request& req, const lookup& view);
void taint_new_node(request& req);
[[nodiscard]] outcome apply_priority(request& req, const lookup& view);
/// For a node that asks for a token bound to a pod: only what the pod takes itself.
[[nodiscard]] outcome check_token_audience(const request& req, const lookup& view, const api::object& pod);
/// Who may approve and sign certificates, and what they may not say.
[[nodiscard]] outcome check_certificates(const request& req);
/// A node can request kubelet certificates only for its own name.
[[nodiscard]] outcome check_node_signing_request(const request& req, std::string_view node);
[[nodiscard]] outcome check_pod_security(const request& req, const lookup& view);
[[nodiscard]] outcome check_priority_class(const request& req, const lookup& view);
[[nodiscard]] outcome apply_runtime_class(request& req, const lookup& view);
void label_topology(request& req, const lookup& view);
/// New amounts of resources must fit the node at all.
[[nodiscard]] outcome check_pod_resize(const request& req, const lookup& view);
void add_default_tolerations(request& req);
void apply_default_classes(request& req, const lookup& view);
/// New claims and volumes are held while somebody uses them.
void protect_storage(request& req);
[[nodiscard]] outcome check_claim_growth(const request& req, const lookup& view);
/// Claims get devices that others use only in namespaces that are labelled for it.
[[nodiscard]] outcome check_device_access(const request& req, const lookup& view);
/// Warns about the parts of CoreDNS's ConfigMaps that the built-in DNS server ignores. It never rejects a write.
[[nodiscard]] outcome check_coredns_config(const request& req, const lookup& view);

/// 403 in the words of admission: the name is that of the URL, of the object, or its generateName.
[[nodiscard]] api::failure refuse(const request& req, std::string_view why);
[[nodiscard]] bool is_about(const request& req, const api::group_resource& type, std::string_view subresource = {});
/// Whether the request creates an object of this type.
[[nodiscard]] bool creates(const request& req, const api::group_resource& type);

} // namespace troupe::policies::admission
