#include "actors/kubelet/images/registry_access.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/interface/credential_providers.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/registry_settings.hpp"
#include "net/certificates/files.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/framework/health/problems/credential_provider_failed.hpp"
#include "policies/framework/health/problems/credential_provider_missing.hpp"
#include "policies/framework/health/problems/credential_providers_invalid.hpp"
#include "policies/framework/health/problems/image_access_lost.hpp"
#include "policies/framework/health/problems/image_access_not_saved.hpp"
#include "policies/framework/health/problems/registry_credentials_invalid.hpp"
#include "policies/framework/health/problems/registry_settings_not_saved.hpp"
#include "policies/kubelet/images/image_access.hpp"
#include <cstring>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace {

namespace oci = policies::oci;
namespace files = runtime::files;

} // namespace

/// Files are read at each pull: logging in with docker or podman counts at once.
found_logins registry_access_state::logins(const pull_order& order) {
  auto [all, errors] = runtime::registry_settings(config.data_dir).read_logins(config.auth_file);
  for (const auto& [file, error] : errors)
    problems.record(health::registry_credentials_invalid, file, error);
  return matching_logins(std::move(all), order);
}

found_logins matching_logins(std::vector<oci::registry_login> all, const pull_order& order) {
  const auto& account = order.account;
  found_logins out;
  for (const auto& login : oci::logins_for(std::move(all), order.image)) {
    auto& added = out.items.emplace_back();
    if (login.source == runtime::credential_providers::account_source)
      added = policies::node::account_login(account.ns, account.name, account.uid);
    added.user = login.user;
    added.password = login.password;
  }
  return out;
}

registry_access_actor::behavior_type registry_access(stateful<registry_access_state, registry_access_actor::base>* self,
                                                     registry_access_config config) {
  auto& s = self->state;
  s.config = std::move(config);
  s.problems = health::reporter(*self);
  if (auto loaded = runtime::credential_providers::load(s.config.providers_file, s.config.providers_dir))
    s.providers = loaded->all();
  else
    s.problems.set(health::credential_providers_invalid, s.config.providers_file, loaded.error().message());
  using runtime::registry_settings;
  for (const auto& [setting, path] : {std::pair{registry_settings::auth_file, s.config.auth_file},
                                      std::pair{registry_settings::providers_dir, s.config.providers_dir},
                                      std::pair{registry_settings::providers_file, s.config.providers_file}})
    if (const auto saved = registry_settings(s.config.data_dir).record(setting, path); !saved)
      s.problems.set(health::registry_settings_not_saved, setting, saved.error().message());
  auto record = s.config.data_dir + "/image-access.json";
  tell_state(self, [self] { return api::json::object{{"providers", self->state.providers.size()}}; });
  return {
      [self](read_atom, const shared<pull_order>& order) { return share(self->state.logins(*order)); },
      [self, record](load_atom) {
        using policies::node::image_access;
        const bool is_new = ::access(record.c_str(), F_OK) != 0 && errno == ENOENT;
        registry_startup out;
        out.image_access = is_new ? image_access().text() : files::read(record).value_or("");
        out.providers = self->state.providers;
        if (image_access::parse(out.image_access).incomplete())
          health::reporter(*self).set(
              health::image_access_lost, record,
              "the file was damaged, so pods must pull images again and cannot use imported ones");
        return share(std::move(out));
      },
      [self, record](write_atom, const std::string& text) -> caf::result<void> {
        // This syncs the file. Otherwise a power failure could empty it, which would block all imported images.
        const auto done = net::certificates::save_private(record, text);
        health::reporter(*self).set(health::image_access_not_saved, record, done ? "" : done.error().message());
        if (!done) return make_error(errc::runtime_failed, done.error().message());
        return caf::unit;
      },
  };
}

namespace {

struct provider_runner_state {
  static inline const char* name = "provider_runner";

  void check_binary() const {
    const std::string error = ::access(binary.c_str(), X_OK) == 0 ? "" : std::strerror(errno);
    problems.set(health::credential_provider_missing, binary, error);
  }

  caf::result<shared<found_logins>> logins(const pull_order& order) {
    if (order.stop.stop_requested()) return share(found_logins{});
    check_binary();
    runtime::node_logins provided;
    if (const auto ref = policies::oci::parse_reference(order.image))
      provider.add_logins(ref->name(), env->now(), provided, order.account);
    if (provided.errors.empty()) return share(matching_logins(std::move(provided.logins), order));
    const auto& [provider_name, error] = *provided.errors.begin();
    problems.record(health::credential_provider_failed, provider_name, error);
    return make_error(errc::runtime_failed, error);
  }

  environment_ptr env;
  health::reporter problems;
  std::string binary;
  runtime::credential_providers provider;
};

provider_runner_actor::behavior_type provider_runner(stateful<provider_runner_state, provider_runner_actor::base>* self,
                                                     environment_ptr env,
                                                     const policies::oci::credential_provider& provider,
                                                     const std::string& directory) {
  auto& state = self->state;
  state.env = std::move(env);
  state.problems = health::reporter(*self);
  state.binary = directory + "/" + provider.name;
  state.provider = runtime::credential_providers({provider}, directory);
  state.check_binary();
  tell_state(self, [&state] {
    return api::json::object{{"binary", state.binary}, {"cachedResponses", state.provider.cached()}};
  });
  return {[&state](read_atom, const shared<pull_order>& order) { return state.logins(*order); }};
}

} // namespace

provider_runner_actor spawn_provider_runner(caf::actor_system& system, const environment_ptr& env,
                                            const policies::oci::credential_provider& provider,
                                            const std::string& directory) {
  return spawn_blocking(system, *env, provider_runner, env, provider, directory);
}

} // namespace troupe::actors::kubelet
