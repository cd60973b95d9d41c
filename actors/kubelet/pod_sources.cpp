#include "actors/apiserver/client.hpp"
#include "actors/kubelet/pod.hpp"
#include "policies/node/references.hpp"
#include <fmt/format.h>

/// How a pod gets the objects that it names.
namespace troupe::actors::kubelet {

namespace {

using on_found = std::function<void(const shared<found_objects>&)>;

/// A worker's informers show an object only after the pod that uses it. What is optional would then count as absent,
/// and a container would start without it; so the API is asked, until it has once said no or failed.
void ask_for_missing(pod_state& p, const shared<wanted_objects>& wanted, const shared<found_objects>& found,
                     const on_found& done) {
  for (const bool secret : {false, true})
    for (auto& name : secret ? wanted->secrets : wanted->config_maps) {
      const std::string resource = secret ? "secrets" : "configmaps", key = fmt::format("{}/{}", resource, name);
      if ((secret ? found->secrets : found->config_maps).contains(name) || p.left_to_informers.contains(key)) continue;
      auto take = [=, &p](const object_handle& object) {
        auto more = *found;
        if (object)
          (secret ? more.secrets : more.config_maps).emplace(name, object);
        else
          p.left_to_informers.insert(key);
        ask_for_missing(p, wanted, share(std::move(more)), done);
      };
      const auto call =
          apiserver::get(apiserver::node(p.ctx->config.facts.name), {"", "v1", resource}, {wanted->ns, name});
      p.self->request(p.kubelet, p.ctx->config.call_timeout, call_atom::value, call)
          .then([take](const shared<apiserver::reply>& got) { take(got->ok() ? got->object : object_handle{}); },
                [take](caf::error&) { take({}); });
      return;
    }
  done(found);
}

} // namespace

void pod_state::read_sources(on_found done, std::function<void(caf::error&)> failed) {
  if (!ctx->config.sources) return done({});
  auto refs = policies::node::references_of(*pod);
  const auto wanted = share(wanted_objects{std::string(pod->ns()),
                                           {refs.config_maps.begin(), refs.config_maps.end()},
                                           {refs.secrets.begin(), refs.secrets.end()},
                                           {refs.claims.begin(), refs.claims.end()},
                                           policies::node::is_static(*pod)});
  self->request(ctx->config.sources, ctx->config.call_timeout, read_atom::value, wanted)
      .then(
          [this, wanted, done = std::move(done)](const shared<found_objects>& found) {
            wanted->at_once ? done(found) : ask_for_missing(*this, wanted, found, done);
          },
          [failed = std::move(failed)](caf::error& e) { failed(e); });
}

} // namespace troupe::actors::kubelet
