#include "actors/kubelet/agent/pods_api.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/timers.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/devices/socket_server.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/api/schema/protobuf.hpp"
#include "policies/api/schema/protobuf_wire.hpp"
#include "policies/framework/health/problems/pods_api_unavailable.hpp"
#include "policies/kubelet/node/local_pods.hpp"
#include <atomic>
#include <caf/typed_event_based_actor.hpp>
#include <fmt/format.h>
#include <map>
#include <utility>

namespace troupe::actors::kubelet {

struct pods_api_call {
  enum class verb : std::uint8_t { list, get, watch };
  verb method;
  std::string request;
  net::devices::socket_server::responder respond; ///< A watch uses this only for errors.
  std::shared_ptr<net::devices::socket_server::stream> events{};

  void fail(net::rpc::code code, std::string message) const {
    respond(tl::unexpected(net::rpc::status{code, std::move(message)}));
  }
};

} // namespace troupe::actors::kubelet

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::pods_api_call>)

namespace troupe::actors::kubelet {

namespace {

using net::devices::socket_server;
using policies::node::local_pods;
using pods_api_inside = pods_api_actor::extend<caf::reacts_to<call_atom, shared<pods_api_call>>>;

constexpr std::size_t pods_api_calls_max = 32, pods_api_watches_max = 32, pods_api_request_max = 4096;

void append_pod_field(std::string& message, std::uint32_t field, const api::object& pod) {
  policies::schema::append_message_field(message, field, pod.body(), policies::schema::builtin_type("core.v1.Pod"));
}

/// Encodes a ListPodsResponse. With one pod, that is also a GetPodResponse.
std::string encode_pods_response(const pod_list& pods) {
  std::string message;
  for (const auto& pod : pods)
    append_pod_field(message, 1, *pod);
  return message;
}

std::vector<std::string> encode_pod_events(const std::vector<local_pods::event>& events) {
  std::vector<std::string> messages;
  for (const auto& event : events) {
    auto& message = messages.emplace_back();
    policies::schema::wire_writer(message).number(1, static_cast<std::int64_t>(event.type));
    if (event.pod) append_pod_field(message, 2, *event.pod);
  }
  return messages;
}

struct pods_api_state {
  static inline const char* name = "pods_api";
  using self_pointer = stateful<pods_api_state, pods_api_inside::base>*;
  using verb = pods_api_call::verb;
  using code = net::rpc::code;
  explicit pods_api_state(self_pointer actor) : self(actor) {}

  void listen(const std::string& home) {
    const auto enqueue = [count = queued, me = weak_handle<pods_api_inside>(self)](pods_api_call call) {
      if (call.request.size() > pods_api_request_max)
        return call.fail(code::resource_exhausted, "the request is too large");
      if (*count >= pods_api_calls_max) return call.fail(code::resource_exhausted, "too many concurrent requests");
      ++*count;
      me.notify(call_atom::value, share(std::move(call)));
    };
    const auto unary = [enqueue](verb method) {
      return [enqueue, method](const std::string& request, const socket_server::responder& respond) {
        enqueue({method, request, respond});
      };
    };
    const auto streaming = [enqueue](const std::shared_ptr<socket_server::stream>& events) {
      enqueue({verb::watch,
               {},
               [events](const socket_server::response& failed) { events->finish(failed.error()); },
               events});
    };
    auto opened = runtime::files::make_directories(home, 0750).and_then([&] {
      return socket_server::open(home + "/pods-api.sock", {{"/v1alpha1.Pods/ListPods", unary(verb::list)},
                                                           {"/v1alpha1.Pods/GetPod", unary(verb::get)},
                                                           {"/v1alpha1.Pods/WatchPods", {}, streaming}});
    });
    if (!opened) return health::reporter(*self).set(health::pods_api_unavailable, home, opened.error().message());
    server = std::move(*opened);
  }

  void serve(const pods_api_call& call) {
    --*queued;
    if (!is_synced) return call.fail(code::failed_precondition, "the kubelet has not loaded its pods yet");
    apply_statuses();
    switch (call.method) {
    case verb::list:
      return call.respond(encode_pods_response(pods.list()));
    case verb::get:
      return get_pod(call);
    case verb::watch:
      return add_watch(call);
    }
  }

  void get_pod(const pods_api_call& call) const {
    policies::schema::wire_reader request(call.request);
    std::string_view uid;
    while (!request.done()) {
      if (const auto field = request.next(); field.number == 1 && field.type == policies::schema::wire_type::bytes)
        uid = request.bytes();
      else
        request.skip(field);
    }
    if (request.failed()) return call.fail(code::invalid_argument, "the message is not a valid GetPodRequest");
    if (const auto found = pods.find(uid)) return call.respond(encode_pods_response({found}));
    call.fail(code::not_found, fmt::format("pod with UID {} not found", uid));
  }

  void add_watch(const pods_api_call& call) {
    remove_closed_watches();
    if (watches.size() >= pods_api_watches_max) return call.fail(code::resource_exhausted, "too many watches");
    std::vector<local_pods::event> initial;
    for (const auto& each : pods.list())
      initial.push_back({local_pods::event_type::added, each});
    initial.push_back({local_pods::event_type::initial_sync_complete, nullptr});
    watches.emplace_back(call.events)->send(encode_pod_events(initial));
  }

  /// Applying a status copies the pod, and a starting pod has many. Without a watch, only the latest one is needed.
  void observe(const shared<observed_status>& observed) {
    unapplied.insert_or_assign(std::string(observed->pod->uid()), observed);
    if (!watches.empty()) return apply_statuses();
    const tracing::scope untraced({}, "apply_statuses");
    apply_timer.start(std::chrono::seconds(1)); // This releases the memory.
  }

  void apply_statuses() {
    for (const auto& [uid, observed] : std::exchange(unapplied, {}))
      broadcast(pods.observe(observed->pod, observed->status));
  }

  void broadcast(const std::vector<local_pods::event>& changes) {
    remove_closed_watches();
    if (watches.empty() || changes.empty()) return;
    const auto messages = encode_pod_events(changes);
    for (const auto& each : watches)
      each->send(messages);
  }

  void remove_closed_watches() {
    std::erase_if(watches, [](const auto& each) { return each->is_closed(); });
  }

  self_pointer self;
  local_pods pods;
  std::map<std::string, shared<observed_status>> unapplied; ///< By pod UID
  actor_timer apply_timer{self->core(), "apply_statuses", [this] { apply_statuses(); }};
  bool is_synced = false;
  std::shared_ptr<std::atomic<std::size_t>> queued = std::make_shared<std::atomic<std::size_t>>(0);
  std::vector<std::shared_ptr<socket_server::stream>> watches;
  std::unique_ptr<socket_server> server;
};

pods_api_inside::behavior_type serve_pods_api(pods_api_state::self_pointer self, const std::string& home) {
  auto& state = self->state;
  state.listen(home);
  tell_state(self,
             [&state] { return api::json::object{{"synced", state.is_synced}, {"watches", state.watches.size()}}; });
  return {
      [&state](list_atom, const shared<pod_list>& all) {
        state.is_synced = true;
        state.broadcast(state.pods.replace(*all));
        std::erase_if(state.unapplied, [&](const auto& each) { return !state.pods.find(each.first); });
      },
      [&state](status_atom, const shared<observed_status>& observed) { state.observe(observed); },
      [&state](call_atom, const shared<pods_api_call>& call) { state.serve(*call); },
  };
}

} // namespace

pods_api_actor spawn_pods_api(caf::actor_system& system, const std::string& home) {
  return system.spawn(serve_pods_api, home);
}

} // namespace troupe::actors::kubelet
