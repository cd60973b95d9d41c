#pragma once
#include "actors/apiserver/outbound/messages.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/reloadable.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "net/curl/client.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <set>

namespace troupe::actors::outbound {

/// The PEM credentials by which extension API servers recognize this server, which tells them who a user is.
struct front_proxy_credential {
  std::string authority{}, certificate{}, key{};
};

struct outbound_config {
  reloadable<front_proxy_credential> front_proxy{};
  /// A host that runs no containers has no routes to pods: its requests go by way of their kubelets.
  bool reaches_pods = true;
};

/// Answers 101 with the server's fields, and gives the client's connection; null if that is gone.
using hand_over = std::function<net::http::byte_stream_ptr(net::http::headers)>;

using finished_atom = caf::atom_constant<caf::atom("finished")>;

using outbound_shell = outbound_actor::extend<
    /// An I/O thread reports the end of the job with that ID.
    caf::reacts_to<finished_atom, std::uint64_t, answer>,
    /// Services or EndpointSlices have changed.
    caf::reacts_to<changed_atom, shared<informer::update>>>;

struct outbound_state {
  static inline const char* name = "outbound";
  using self_pointer = stateful<outbound_state, outbound_shell::base>*;
  explicit outbound_state(self_pointer s) : self(s) {}
  ~outbound_state();

  /// One request on its way.
  struct job {
    call what;
    net::http::stream_callbacks back; ///< may run on any thread
    std::function<void(const policies::routing::unreachable&)> refuse;
    hand_over upgraded{}; ///< empty unless the request asks for another protocol
    net::http::canceller cancel{};
    std::string text{}; ///< `Post "https://…"`, as errors begin
    tracing::context cause{};
  };
  struct pooled {
    std::shared_ptr<net::http::client> client;
    std::chrono::steady_clock::time_point used;
  };
  struct cached_context {
    net::tls::context context;
    std::chrono::steady_clock::time_point used;
  };

  void collect(call what, response_promise<answer> promise);
  void pass_on(call what, const net::http::responder& to);
  std::uint64_t add(job next);
  void start(std::uint64_t id);
  void send_to_url(job& j);
  void send(job& j, const policies::routing::service_end& end, const std::string& server_name);
  void changed(const informer::update& u);
  void end(std::uint64_t id, const answer& with);
  /// Drops unused clients and TLS contexts, such as those of deleted webhooks. Runs on a timer while there are any.
  void sweep();
  [[nodiscard]] error_or<net::tls::context> tls_for(const policies::routing::destination& to);

  self_pointer self;
  environment_ptr env;
  directory::directory_actor directory;
  outbound_config config;
  std::map<api::group_resource, api::object_table> tables; ///< services and their slices, once they were brought
  bool following = false;                                  ///< from the first request for a Service on
  std::map<std::uint64_t, job> jobs;
  std::map<std::uint64_t, response_promise<answer>> promises;
  std::set<std::uint64_t> waiting; ///< for the tables
  std::uint64_t last_id = 0;
  actor_timer sweep_timer{self->core(), "drop_unused", [this] { sweep(); }};
  std::shared_ptr<net::http::loop> io; ///< has a thread from the first request on
  std::map<std::string, cached_context> contexts;
  std::map<std::string, pooled> clients;       ///< for Services
  std::optional<net::curl::client> url_client; ///< for URLs; has a thread from the first request on
};

outbound_shell::behavior_type outbound(outbound_state::self_pointer self, environment_ptr env,
                                       const directory::directory_actor& directory, outbound_config config);

} // namespace troupe::actors::outbound
