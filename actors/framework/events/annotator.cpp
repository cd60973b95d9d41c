#include "actors/framework/events/annotator.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/framework/health/problems/node_update_failing.hpp"
#include "policies/framework/queueing/backoff.hpp"

namespace troupe::actors::events {

namespace {

constexpr caf::timespan delay_min = std::chrono::milliseconds(100), delay_max = std::chrono::seconds(5);
/// The host does not watch its Lease, so it repeats the write in case the Lease was recreated.
constexpr caf::timespan lease_refresh = std::chrono::seconds(10);

struct annotator_state {
  static inline const char* name = "annotator";
  using self_pointer = stateful<annotator_state, annotator_actor::base>*;
  explicit annotator_state(self_pointer s) : self(s) {}

  void changed(const informer::update& u);
  void write();
  void refresh();
  void written(const std::string& value, bool ok, std::string_view error);

  self_pointer self;
  host_identity host;
  std::string annotation;
  apiserver::apiserver_actor server;
  std::optional<std::string> wanted, present; ///< Unset while unknown
  bool waiting = false;                       ///< For a response, or for the delay after it
  actor_timer refresh_timer{self->core(), "refresh", [this] { refresh(); }};
  policies::queueing::backoff delays{delay_min, delay_max};
};

void annotator_state::changed(const informer::update& u) {
  if (u.replace) present.reset();
  for (const auto& c : u.changes) {
    if ((c.after ? c.after : c.before)->name() != host.name) continue;
    present.reset();
    if (c.after) present.emplace(api::string_map(c.after->annotations())[annotation]);
  }
  write();
}

void annotator_state::write() {
  if (wanted == present) health::reporter(*self).clear(health::node_update_failing, annotation);
  if (waiting || !server || !wanted || wanted == present || (host.has_node && !present)) return;
  waiting = true;
  const auto value = *wanted;
  api::json::object patch;
  api::set_at(patch, {"metadata", "annotations", annotation},
              value.empty() ? api::json::value() : api::json::value(value));
  const auto call =
      host.has_node ? apiserver::merge_patch(host.user(), {"", "v1", "nodes"}, {"", host.name}, patch)
                    : apiserver::merge_patch(host.user(), {"coordination.k8s.io", "v1", "leases"},
                                             {std::string(policies::services::host_lease_namespace), host.name}, patch);
  apiserver::client(self->core(), server, delay_max)
      .execute(call)
      .then(
          [this, value](const shared<apiserver::reply>& r) {
            written(value, r->ok() || (value.empty() && r->code == 404), r->message());
          },
          [this, value](caf::error& e) { written(value, false, text_of(e)); });
}

/// The delay after a successful write gives the informer time to show it.
void annotator_state::written(const std::string& value, bool ok, std::string_view error) {
  if (!ok) health::reporter(*self).raise(health::node_update_failing, annotation, error);
  if (!host.has_node) {
    present = ok ? std::optional(value) : std::nullopt;
    if (ok && !value.empty()) refresh_timer.start(lease_refresh);
  }
  if (ok) delays.reset();
  self->after("resume", delays.next(), [this] {
    waiting = false;
    write();
  });
}

void annotator_state::refresh() {
  present.reset();
  write();
}

annotator_actor::behavior_type annotator(annotator_state::self_pointer self,
                                         const directory::directory_actor& directory, const host_identity& host,
                                         const std::string& annotation) {
  auto& s = self->state;
  s.host = host;
  s.annotation = annotation;
  const dependencies needs(self, directory);
  needs.bind(roles::api_server, s.server, [&s] { s.write(); });
  if (host.has_node) needs.follow("nodes");
  tell_state(self, [&s] {
    return api::json::object{
        {"annotation", s.annotation}, {"value", s.wanted.value_or("")}, {"written", s.wanted == s.present}};
  });
  return {
      [&s](changed_atom, const shared<informer::update>& u) { s.changed(*u); },
      [&s](write_atom, const std::string& value) {
        s.wanted = value;
        s.write();
      },
  };
}

} // namespace

apiserver::user host_identity::user() const {
  if (has_node) return apiserver::node(name);
  return {"troupe:host:" + name, "", {"troupe:hosts", "system:authenticated"}, {}};
}

annotator_actor spawn_annotator(caf::local_actor& parent, const directory::directory_actor& directory,
                                const host_identity& host, std::string_view annotation) {
  return parent.spawn(annotator, directory, host, std::string(annotation));
}

} // namespace troupe::actors::events
