#include "actors/kubelet/images/provider_runner.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/interface/credential_providers.hpp"
#include "policies/api/image_reference.hpp"
#include <cstring>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace {

struct provider_runner_state {
  static inline const char* name = "provider_runner";

  void check_binary() const {
    const std::string error = ::access(binary.c_str(), X_OK) == 0 ? "" : std::strerror(errno);
    problems.set(health::credential_provider_missing, binary, error);
  }

  caf::result<shared<found_logins>> logins(const pull_order& order) {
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
