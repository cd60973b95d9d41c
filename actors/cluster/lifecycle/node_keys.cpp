#include "actors/cluster/lifecycle/node_keys.hpp"
#include "actors/cluster/backup/schedule.hpp"
#include "actors/controller_manager/certificates.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/node/loaded_keys.hpp"

namespace troupe::actors::cluster {

namespace {

struct key_marker_state {
  static inline const char* name = "loaded_keys";
};

task_actor::behavior_type key_marker(stateful<key_marker_state, task_actor::base>* self,
                                     const directory::directory_actor& directory,
                                     const reloadable<std::shared_ptr<const pki>>& keys) {
  directory::offer(directory, roles::loaded_keys, self->core().subscriber());
  tell_state(self, [version = keys.get()->version] {
    return api::json::object{{"version", version.number}, {"step", version.step}};
  });
  return no_messages();
}

join::registrar_keys registrar_keys_of(const pki& keys) {
  const auto& successions = keys.ring.successions.empty() ? keys.ring.cross_certificates : keys.ring.successions;
  return {keys.authority, keys.authority_pem, keys.files.authority_key, keys.files.service_account_key,
          keys.version,   successions,        keys.ring.canceled};
}

} // namespace

node_keys::node_keys(const pki& initial, const cluster_config& config, environment_ptr env, listener_update update)
    : env_(std::move(env)), update_listeners_(std::move(update)), current_(std::make_shared<const pki>(initial)),
      authority_pem_(initial.authority_pem) {
  if (!initial.cipher) return;
  cipher_ = std::make_shared<storage::encryption::cipher>(std::string(), std::vector<std::string>());
  cipher_->reload(*initial.cipher);
  tokens_ = std::make_shared<apiserver::service_tokens>("https://kubernetes.default.svc." + config.domain,
                                                        initial.service_account, initial.other_service_account_keys,
                                                        net::certificates::system_random());
  update_front_proxy(initial);
}

void node_keys::update_front_proxy(const pki& keys) {
  const auto proxy = unwrap(front_proxy_of(keys, env_->now()));
  front_proxy_.set({proxy.authority_pem, proxy.client.certificate_pem, proxy.client.key.private_pem()});
}

void node_keys::provide_to(apiserver::server_context& context) const {
  context.tokens = tokens_;
  context.cipher = cipher_;
}

void node_keys::provide_to(api_server_parts& parts) const {
  parts.front_proxy = front_proxy_;
  parts.certificates = controller::certificates_of(get()->authority, env_);
  parts.certificates.sign = [keys = current_, env = env_](const auto&... arguments) {
    return controller::certificates_of(keys.get()->authority, env).sign(arguments...);
  };
}

void node_keys::provide_to(join::registrar_config& registrar) const {
  static_cast<join::registrar_keys&>(registrar) = registrar_keys_of(*get());
  registrar.current_keys = [keys = current_] { return registrar_keys_of(*keys.get()); };
  registrar.cipher = cipher_;
}

supervisor::child_spec node_keys::marker_child(const directory::directory_actor& directory) const {
  auto child = supervisor::child_of("loaded_keys", key_marker, directory, current_);
  child.restart_on = reloads_;
  return child;
}

std::shared_ptr<void> node_keys::try_lock() const {
  if (locked_->exchange(true)) return nullptr;
  return {locked_.get(), [locked = locked_](void*) {
            *locked = false;
            locked->notify_all();
          }};
}

std::shared_ptr<void> node_keys::lock() const {
  for (;; locked_->wait(true))
    if (auto held = try_lock()) return held;
}

void node_keys::reload(const pki& next) {
  const auto before = get();
  const bool has_other_cas = next.authority_pem != before->authority_pem;
  if (cipher_ && next.cipher) {
    cipher_->reload(*next.cipher);
    tokens_->reload(next.service_account, next.other_service_account_keys);
    if (has_other_cas) update_front_proxy(next);
  }
  // A client that is disconnected here cannot return with a dropped token.
  if (update_listeners_) update_listeners_(*before, next);
  // The signals come last, because the actors that they restart read all of the above.
  current_.set(std::make_shared<const pki>(next));
  if (has_other_cas) authority_pem_.set(next.authority_pem);
  reloads_->raise();
}

void node_keys::replace_certificate(net::certificates::credential pki::* which,
                                    const net::certificates::credential& renewed) {
  auto next = *get();
  next.*which = renewed;
  if (update_listeners_) update_listeners_(*get(), next);
  current_.set(std::make_shared<const pki>(std::move(next)));
}

join::registrar_config registrar_config_of(const cluster_config& config, const node_keys& keys) {
  join::registrar_config c;
  c.node_id = config.node_id;
  keys.provide_to(c);
  c.takes_backups = config.options.get<backup::schedule_config>().interval.count() > 0;
  c.settings = settings_of(config);
  c.api_addresses = server_request(config).ip_addresses;
  c.program = config.version;
  return c;
}

} // namespace troupe::actors::cluster
