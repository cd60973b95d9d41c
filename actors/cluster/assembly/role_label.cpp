#include "actors/cluster/assembly/role_label.hpp"
#include "actors/cluster/assembly/default_object_problem.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

/// Below this delay, retries poll for the Node's registration. From here on, they back off.
constexpr caf::timespan label_polling_max = std::chrono::milliseconds(250);

} // namespace

void role_label_state::label() {
  const apiserver::client client(self->core(), api, config.call_timeout, apiserver::admin());
  auto of = ++attempt;
  auto on_result = [this, of](const shared<apiserver::reply>& r) {
    if (of != attempt) return;
    done = r->ok();
    if (done) return default_object_written(*self, "nodes/" + config.node);
    if (r->code != 404)
      default_object_failed(*self, "nodes/" + config.node, r->message());
    else
      default_object_written(*self, "nodes/" + config.node); // There is no Node to label yet.
    // The kubelet registers it after it has seen this API server, too; a starting one answers 503.
    if (r->code != 404 && r->code != 503) {
      spdlog::warn("role_label: refused code={} message=\"{}\"", r->code, r->message());
      delay = std::max(delay, label_polling_max);
    }
    retry();
  };
  auto on_error = [this, of](caf::error& error) {
    if (of != attempt) return;
    default_object_failed(*self, "nodes/" + config.node, text_of(error));
    retry();
  };
  auto on_node = [this, client, on_result, on_error](const shared<apiserver::reply>& r) {
    const char* const key = "node-role.kubernetes.io/control-plane";
    // An existing value is kept, because workloads from k3s select "true".
    if (!r->ok() || r->object->labels().contains(key)) return on_result(r);
    api::json::object patch;
    api::ensure_object(patch, {"metadata", "labels"})[key] = "";
    client.nodes().merge_patch("", config.node, patch).then(on_result, on_error);
  };
  client.nodes().get("", config.node).then(on_node, on_error);
}

void role_label_state::retry() {
  // The node's start waits for the label, so the delay stays a fraction of the time that registration has taken.
  delay = std::clamp<caf::timespan>(delay < label_polling_max ? delay * 9 / 8 : delay * 2, config.retry_delay,
                                    config.retry_delay_max);
  self->after("label", delay, [this, failed = attempt] {
    if (failed == attempt && api && !done) label();
  });
}

namespace {

api::json::object describe(const role_label_state& s) {
  return {{"node", s.config.node},
          {"apiServer", bool(s.api)},
          {"done", s.done},
          {"attempts", s.attempt},
          {"retryMs", std::chrono::duration_cast<std::chrono::milliseconds>(s.delay).count()}};
}

} // namespace

task_actor::behavior_type role_label(role_label_state::self_pointer self, directory::directory_actor directory,
                                     role_label_config config) {
  self->state.config = std::move(config);
  dependencies(self, directory).bind(roles::api_server, self->state.api, [&s = self->state] {
    s.delay = caf::timespan{0};
    if (s.api && !s.done) s.label();
  });
  tell_state(self, [self] { return describe(self->state); });
  return no_messages();
}

} // namespace troupe::actors::cluster
