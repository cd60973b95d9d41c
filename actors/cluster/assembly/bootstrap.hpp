#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "storage/encryption/cipher.hpp"
#include <deque>
#include <functional>

namespace troupe::actors::cluster {

/// As PEM: who signs the certificates of users, and who that of the API server as a front proxy; the latter may be
/// empty.
struct trusted_authorities {
  std::string clients, front_proxy;
};

/// The service `kubernetes` in the namespace `default`, by which pods reach the API.
[[nodiscard]] api::json::object kubernetes_service(const cluster_config& c);

using bootstrap_actor = caf::typed_actor<
    /// The encryption of the store is decided, so objects may be written.
    caf::reacts_to<start_atom>>;

/// Makes the objects that every cluster has: the system namespaces, the `kubernetes` service with its endpoints, the
/// `kube-dns` service, the system priority classes, the ingress class, and a default storage class unless there is
/// another one. Existing ones stay as they are, except for the published CAs. Ends when all are there.
struct bootstrap_state {
  static inline const char* name = "bootstrap";
  using self_pointer = stateful<bootstrap_state, bootstrap_actor::base>*;
  explicit bootstrap_state(self_pointer s) : self(s) {}
  task<> run();
  task<bool> ensure_first();

  self_pointer self;
  apiserver::apiserver_actor api;
  std::deque<shared<apiserver::call>> calls;
  bool started = false; ///< it is decided whether values of the store are encrypted
  std::function<void()> done;
  /// The first request often arrives just before its cache is ready, and the whole start waits for it.
  policies::queueing::backoff retry_backoff{std::chrono::milliseconds(1), std::chrono::milliseconds(50)};
};

/// With a cipher it first decides on encryption, if the cluster is new.
bootstrap_actor::behavior_type bootstrap(bootstrap_state::self_pointer self, const cluster_config& config,
                                         directory::directory_actor directory, std::function<void()> done,
                                         environment_ptr env, storage::encryption::cipher_ptr cipher,
                                         const trusted_authorities& trusted);

} // namespace troupe::actors::cluster
