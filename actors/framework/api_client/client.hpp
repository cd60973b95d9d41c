#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/client.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

/// API requests of components. The free functions build a request, and `client` sends one.
namespace troupe::actors::apiserver {

/// Where a call goes: group, version and plural of a resource, as `{"apps", "v1", "deployments"}`.
struct resource_path {
  std::string group, version, resource;
};

/// A member of `system:masters`: bootstrap and tests only.
[[nodiscard]] user admin();
/// A control-plane component: "system:kube-scheduler" and the like.
[[nodiscard]] user component(std::string_view name);
/// A kubelet: "system:node:<name>" of group "system:nodes".
[[nodiscard]] user node(std::string_view name);

using call_ptr = shared<call>;

[[nodiscard]] call_ptr get(const user& who, const resource_path& at, const api::object_key& key);
[[nodiscard]] call_ptr list(const user& who, const resource_path& at, std::string_view ns = {});
/// `object` brings its namespace and its name or generateName. With a `subresource`, the object's own name is used
/// for the parent unless `parent` is given.
[[nodiscard]] call_ptr create(const user& who, const resource_path& at, api::json::object object);
[[nodiscard]] call_ptr create_subresource(const user& who, const resource_path& at, const api::object_key& parent,
                                          std::string_view subresource, api::json::object object);
/// Replaces the object, or its `subresource` ("status"). A `metadata.resourceVersion` in it must be the current one.
[[nodiscard]] call_ptr update(const user& who, const resource_path& at, api::json::object object,
                              std::string_view subresource = {});
/// JSON merge patch (RFC 7386). A `metadata.resourceVersion` or `metadata.uid` in it is a precondition.
[[nodiscard]] call_ptr merge_patch(const user& who, const resource_path& at, const api::object_key& key,
                                   const api::json::object& patch, std::string_view subresource = {});
/// Strategic merge patch.
[[nodiscard]] call_ptr strategic_patch(const user& who, const resource_path& at, const api::object_key& key,
                                       const api::json::object& patch, std::string_view subresource = {});
/// `options` is a meta/v1 DeleteOptions document: gracePeriodSeconds, preconditions, propagationPolicy.
[[nodiscard]] call_ptr remove(const user& who, const resource_path& at, const api::object_key& key,
                              api::json::object options = {});

/// An HTTP error is a `reply` too. The request itself fails only if no API server responds.
using pending_reply = response_of<shared<reply>>;

/// Fails if there is no response, or if it has an HTTP error status.
[[nodiscard]] error_or<> check_response(const response_or_error<shared<reply>>& response);
/// Describes a request that is known to have failed.
[[nodiscard]] std::string failure_message(const response_or_error<shared<reply>>& response);

/// Whether the Status lists a cause with this reason, like `HasStatusCause` in client-go.
[[nodiscard]] bool has_status_cause(const reply& response, std::string_view reason);
// Kubernetes has no reason or cause for these two cases, so only the message identifies them.
[[nodiscard]] bool is_uid_conflict(const reply& response);
[[nodiscard]] bool is_conversion_webhook_failure(const reply& response);

/// Sends requests for one resource type. The free functions of the same names document the arguments.
class resource_client : public basic_client<apiserver_actor> {
public:
  resource_client(basic_client connection, user identity, resource_path type)
      : basic_client(std::move(connection)), identity_(std::move(identity)), type_(std::move(type)) {}

  pending_reply get(std::string_view ns, std::string_view name) const;
  pending_reply list(std::string_view ns = "") const;
  pending_reply create(api::json::object object) const;
  pending_reply update(api::json::object object, std::string_view subresource = "") const;
  pending_reply merge_patch(std::string_view ns, std::string_view name, const api::json::object& patch,
                            std::string_view subresource = "") const;
  pending_reply remove(std::string_view ns, std::string_view name) const;

private:
  user identity_;
  resource_path type_;
};

/// Sends API requests as one user: `co_await api.nodes().list()`.
class client : public basic_client<apiserver_actor> {
public:
  /// Without an identity, only `execute` is useful.
  client(actor_core& self, apiserver_actor server, caf::timespan timeout)
      : basic_client(self, std::move(server), timeout) {}
  client(actor_core& self, apiserver_actor server, caf::timespan timeout, user identity)
      : basic_client(self, std::move(server), timeout), identity_(std::move(identity)) {}

  /// Sends a prepared request, which names its own user.
  pending_reply execute(call_ptr prepared) const;

  [[nodiscard]] resource_client resource(const resource_path& type) const { return {*this, identity_, type}; }
  [[nodiscard]] resource_client nodes() const { return resource({"", "v1", "nodes"}); }
  [[nodiscard]] resource_client secrets() const { return resource({"", "v1", "secrets"}); }
  [[nodiscard]] resource_client leases() const { return resource({"coordination.k8s.io", "v1", "leases"}); }

private:
  user identity_;
};

} // namespace troupe::actors::apiserver
