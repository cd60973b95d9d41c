#pragma once
#include "actors/apiserver/auth/service_tokens.hpp"
#include "actors/cluster/assembly/control_plane.hpp"
#include "actors/cluster/join/context.hpp"
#include "actors/cluster/lifecycle/pki.hpp"
#include "actors/framework/base/reloadable.hpp"
#include <atomic>

namespace troupe::actors::cluster {

/// The keys that the components of a process use. Everything that this class hands out follows `reload`. Thread safe,
/// but only the holder of `try_lock` may change the keys. Methods throw a `command_error`.
class node_keys {
public:
  /// Gives the `next` keys to the listeners and kubeconfigs of a real process. If it throws, it is called again.
  using listener_update = std::function<void(const pki& before, const pki& next)>;

  node_keys(const pki& initial, const cluster_config& config, environment_ptr env, listener_update update = {});

  [[nodiscard]] std::shared_ptr<const pki> get() const { return current_.get(); }
  [[nodiscard]] const reloadable<std::string>& authority_pem() const { return authority_pem_; }
  /// Each `reload` raises this signal.
  [[nodiscard]] const std::shared_ptr<change_signal>& reloads() const { return reloads_; }

  // These are only for an API server host.
  void provide_to(apiserver::server_context& context) const;
  void provide_to(api_server_parts& parts) const;
  void provide_to(join::registrar_config& registrar) const;

  /// Returns the provider of `roles::loaded_keys`.
  [[nodiscard]] supervisor::child_spec marker_child(const directory::directory_actor& directory) const;

  /// Keeps a rotation and a renewal from replacing a certificate at the same time. Returns null if the lock is taken.
  [[nodiscard]] std::shared_ptr<void> try_lock() const;
  /// Blocks the thread until it has that lock.
  [[nodiscard]] std::shared_ptr<void> lock() const;
  void reload(const pki& next);
  void replace_certificate(net::certificates::credential pki::* which, const net::certificates::credential& renewed);

private:
  void update_front_proxy(const pki& keys);

  environment_ptr env_;
  listener_update update_listeners_;
  reloadable<std::shared_ptr<const pki>> current_;
  reloadable<std::string> authority_pem_;
  reloadable<outbound::front_proxy_credential> front_proxy_;
  std::shared_ptr<storage::encryption::cipher> cipher_; ///< Null without an API server, as is the next
  std::shared_ptr<apiserver::service_tokens> tokens_;
  std::shared_ptr<change_signal> reloads_ = std::make_shared<change_signal>();
  std::shared_ptr<std::atomic<bool>> locked_ = std::make_shared<std::atomic<bool>>(false);
};

/// Returns the settings of the registrar of an API server host.
[[nodiscard]] join::registrar_config registrar_config_of(const cluster_config& config, const node_keys& keys);

} // namespace troupe::actors::cluster
