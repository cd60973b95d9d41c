#pragma once
#include "actors/apiserver/audit/journal.hpp"
#include "actors/apiserver/interface/removed_nodes.hpp"
#include "actors/apiserver/interface/trace_export.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/store/interface/values.hpp"
#include "policies/api/hardening.hpp"
#include "policies/api/schema/description.hpp"
#include "policies/apiserver/authentication/providers.hpp"
#include "policies/apiserver/interface/admission_attributes.hpp"
#include "policies/apiserver/strategy/service_allocator.hpp"
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace troupe::actors::apiserver {

class injected_faults;

/// Who a bearer token belongs to, and which object it is bound to, if any.
struct token_identity {
  user who;
  std::string ns, service_account, service_account_uid;
  std::string bound_type; ///< "pods", "secrets" or "nodes"
  std::string bound_name, bound_uid;
  std::vector<std::string> audiences; ///< those that were asked for and that the token has
  std::string kept;                   ///< the token itself, if it holds as long as it is in its Secret
};

/// Service-account tokens: the keys stay behind this interface.
class token_authority {
public:
  virtual ~token_authority() = default;
  struct grant {
    std::string token;
    api::time_point expires;
  };
  /// Where the pod of a token runs; empty for other tokens.
  struct node_claim {
    std::string_view name, uid;
  };
  /// A signed token for an account, bound to `bound` (a BoundObjectReference document) if that is not null.
  [[nodiscard]] virtual grant issue(const api::object& account, const std::vector<std::string>& audiences,
                                    std::int64_t seconds, const api::json::object* bound, node_claim node,
                                    api::time_point now) const = 0;
  /// A token that holds as long as it is in that Secret; empty if there is none.
  [[nodiscard]] virtual std::string keep(const api::object&, std::string_view) const { return {}; }
  /// Empty if the token is not ours, was tampered with, has expired, or is for none of the `audiences`; with none
  /// given, it must be for the API server.
  [[nodiscard]] virtual std::optional<token_identity> verify(std::string_view token,
                                                             const std::vector<std::string>& audiences,
                                                             api::time_point now) const = 0;
  [[nodiscard]] virtual std::string key_set() const = 0;          ///< the JWKS document
  [[nodiscard]] virtual std::string issuer() const = 0;
  [[nodiscard]] virtual std::string discovery_document() const = 0; ///< of OpenID Connect
};

/// The buffers of the lists that one API server is streaming.
struct list_buffers {
  std::atomic<std::size_t> bytes{0};
  std::atomic<int> waiting{0}; ///< The number of lists that wait for memory.
  memory_account account{"list_responses"};
};

/// What all workers of one API server share, immutable once they run.
struct server_context {
  environment_ptr env;
  std::shared_ptr<const policies::schema::description> description;
  policies::strategy::service_network services;
  std::shared_ptr<const token_authority> tokens; ///< null: no service-account tokens
  std::string version_document;                  ///< of `/version`
  std::function<std::string()> metrics;          ///< of `/metrics`; may be empty
  std::shared_ptr<const removed_nodes> removed;  ///< whose certificates count no more; null: nobody's
  audit::journal_ptr audit;                      ///< takes what the audit log wants; null: there is none
  shards::cipher_ptr cipher;                     ///< for values of the store; null: none are encrypted
  caf::timespan store_timeout{std::chrono::seconds(10)};
  caf::timespan read_timeout{std::chrono::seconds(4)};
  std::size_t waiting_max = 4096; ///< calls of one worker in progress; more get 429
  int seats = 300;                ///< of one worker, which priority levels share
  std::shared_ptr<const policies::authentication::providers> providers{}; ///< null: nobody else is asked
  std::vector<std::string> admission_plugins{}; ///< the optional ones that are enabled
  int workers = 1;                              ///< Each has `seats` seats.
  std::shared_ptr<injected_faults> faults{};    ///< Null unless the node allows chaos tests.
  std::vector<std::string> disabled_admission_plugins{};
  policies::hardening profile{};
  /// Validates the ConfigMap or the Secret with the cluster's settings. May be null.
  api::result<void> (*validate_settings)(const api::json::object& object, bool is_secret) = nullptr;
  bool lacks_settings = false; ///< The policies are unknown, so the server only lets administrators repair them.
  std::shared_ptr<list_buffers> lists = std::make_shared<list_buffers>();
  std::string admission_config_file{};
  std::vector<api::object_ptr> admission_manifests{}; ///< The content of that file
  tracing_options traces{};
  policies::admission::toleration_defaults tolerations{};
};
/// A resource type that the server has just now; null where there is none.
[[nodiscard]] inline policies::schema::descriptor_ptr type_of(const server_context& c, std::string_view group,
                                                              std::string_view version, std::string_view plural) {
  return policies::schema::registry::hold(c.env->types(), group, version, plural);
}
using context_ptr = std::shared_ptr<const server_context>;

} // namespace troupe::actors::apiserver
