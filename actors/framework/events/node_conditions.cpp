#include "actors/framework/events/node_conditions.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/interface.hpp"
#include "policies/framework/health/problems/node_update_failing.hpp"

namespace troupe::actors::events {

namespace {

struct node_conditions_state {
  static inline const char* name = "node_conditions";
  using self_pointer = stateful<node_conditions_state>*;
  explicit node_conditions_state(self_pointer s) : self(s) {}

  void changed(const informer::update& u);
  void write();

  self_pointer self;
  std::string node_name;
  std::function<api::time_point()> now;
  apiserver::apiserver_actor server;
  object_handle node;
  policies::node::component_failures failures;
  bool waiting = false; ///< for a response, or for the delay after it
};

void node_conditions_state::changed(const informer::update& u) {
  if (u.replace) node = {};
  for (auto& c : u.changes)
    if ((c.after ? c.after : c.before)->name() == node_name) node = c.after;
  write();
}

/// The delay after each write gives the informer time to show it, and limits the rate of writes.
void node_conditions_state::write() {
  if (waiting || !server || !node) return;
  auto patch = policies::node::component_conditions_patch(*node, failures, now());
  if (!patch) return health::reporter(*self).clear(health::node_update_failing, "conditions");
  waiting = true;
  auto call =
      apiserver::strategic_patch(apiserver::node(node_name), {"", "v1", "nodes"}, node->key(), *patch, "status");
  auto resume = [=, this](bool ok, std::string_view error) {
    if (!ok) health::reporter(*self).raise(health::node_update_failing, "conditions", error);
    self->after("resume", std::chrono::seconds(ok ? 1 : 5), [this] {
      waiting = false;
      write();
    });
  };
  apiserver::client(self->core(), server, std::chrono::seconds(5))
      .execute(call)
      .then([resume](const shared<apiserver::reply>& r) { resume(r->ok(), r->message()); },
            [resume](caf::error& e) { resume(false, text_of(e)); });
}

caf::behavior node_conditions(node_conditions_state::self_pointer self, const directory::directory_actor& directory,
                              std::string node_name, std::function<api::time_point()> now) {
  self->state.node_name = std::move(node_name);
  self->state.now = std::move(now);
  const dependencies needs(self, directory);
  needs.bind(roles::api_server, self->state.server, [self] { self->state.write(); });
  needs.follow("nodes");
  directory::offer(directory, roles::condition_writer, self);
  tell_state(self, [self] {
    api::json::object reasons;
    for (auto& [type, failure] : self->state.failures)
      reasons[type] = failure.reason;
    return api::json::object{{"reasons", std::move(reasons)}, {"waiting", self->state.waiting}};
  });
  return {
      [self](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
      [self](status_atom, const std::string& type, const std::string& reason, const std::string& message) {
        self->state.failures[type] = {reason, message};
        self->state.write();
      },
  };
}

} // namespace

caf::actor spawn_node_conditions(caf::local_actor& parent, const directory::directory_actor& directory,
                                 std::string node_name, std::function<api::time_point()> now) {
  return parent.spawn(node_conditions, directory, std::move(node_name), std::move(now));
}

void node_condition::bind(const dependencies& needs) {
  needs.bind(roles::condition_writer, writer_, [this] { send(); });
}

void node_condition::set(std::string reason, std::string_view message) {
  policies::node::component_failure next{std::move(reason), std::string(message.substr(0, message.find('\n')))};
  if (state_ == next) return;
  state_ = std::move(next);
  send();
}

void node_condition::send() const {
  if (writer_ && state_) actors::notify(writer_, status_atom::value, type_, state_->reason, state_->message);
}

} // namespace troupe::actors::events
