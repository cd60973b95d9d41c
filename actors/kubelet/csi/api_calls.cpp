#include "actors/framework/base/error.hpp"
#include "actors/kubelet/csi/drivers.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include <fmt/format.h>

namespace troupe::actors::csi {

void drivers_state::ask(const apiserver::call_ptr& call, reply_function done, failure failed) {
  if (!api) return failed("the API server is not available");
  self->request(api, config.call_timeout, call_atom::value, call)
      .then([done = std::move(done)](const shared<apiserver::reply>& reply) { done(*reply); },
            [failed = std::move(failed)](caf::error& e) { failed(text_of(e)); });
}

void drivers_state::read_rules(std::string_view driver_name, rules_function done, failure failed) {
  ask(
      apiserver::get(who(), {"storage.k8s.io", "v1", "csidrivers"}, {"", std::string(driver_name)}),
      [done = std::move(done), failed](const apiserver::reply& reply) {
        if (!reply.ok() && reply.code != 404) return failed(std::string(reply.message()));
        done(policies::volumes::rules_of(reply.ok() ? reply.object.pointer().get() : nullptr), reply.ok());
      },
      failed);
}

void drivers_state::read_secrets(const api::object& volume, std::string_view reference,
                                 std::function<void(text_map)> done, failure failed) {
  std::string secret(api::string_at(volume.spec(), {"csi", reference, "name"})),
      ns(api::string_at(volume.spec(), {"csi", reference, "namespace"}));
  if (secret.empty()) return done({});
  auto fail = [=](const std::string& why) {
    failed(fmt::format("fetching {} {}/{} failed: {}", reference, ns, secret, why));
  };
  ask(
      apiserver::get(who(), {"", "v1", "secrets"}, {ns, secret}),
      [=](const apiserver::reply& reply) {
        if (!reply.ok()) return fail(std::string(reply.message()));
        done(policies::node::secret_data(*reply.object));
      },
      fail);
}

} // namespace troupe::actors::csi
