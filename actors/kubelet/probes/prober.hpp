#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/message.hpp"
#include <caf/fwd.hpp>
#include <caf/meta/type_name.hpp>
#include <caf/typed_actor.hpp>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace troupe::actors::kubelet {

/// One HTTP GET, one TCP connect or one question to a health service (gRPC) of a probe or a lifecycle hook.
struct network_check {
  enum class kind : std::uint8_t { tcp, http, https, grpc, h2c, grpc_tls } what = kind::tcp;
  std::string host, path; ///< of gRPC: the name of the service
  std::uint16_t port = 0;
  std::vector<std::pair<std::string, std::string>> headers;
  std::int64_t timeout_us = 1'000'000;
  bool is_hook = false; ///< A lifecycle hook succeeds with any HTTP status.
};
struct check_result {
  bool success = false;
  std::string output; ///< what the Unhealthy event says
  bool warning = false; ///< The check succeeded, but `output` is worth an event.
  bool errored = false; ///< The body was unreadable. As in Kubernetes, this counts toward neither threshold.
};

/// Carries out network checks. Always answered.
using prober_actor = caf::typed_actor<caf::replies_to<http_atom, shared<network_check>>::with<check_result>>;

/// Uses real sockets, and a slow pod does not delay the probes of others: a check that can block gets its own thread.
/// Follows Kubernetes: 200 to 399 is success, up to 10 redirects to the same host are followed, and certificates are
/// not verified.
[[nodiscard]] prober_actor spawn_socket_prober(caf::actor_system& system, environment_ptr env,
                                               std::size_t workers_max = 256);
/// Answers every check with success at once: for nodes that run nothing.
[[nodiscard]] prober_actor spawn_hollow_prober(caf::actor_system& system);

template <class Inspector> typename Inspector::result_type inspect(Inspector& f, network_check& x) {
  return f(caf::meta::type_name("check"), x.what, x.host, x.path, x.port, x.headers, x.timeout_us, x.is_hook);
}
template <class Inspector> typename Inspector::result_type inspect(Inspector& f, check_result& x) {
  return f(caf::meta::type_name("checked"), x.success, x.output, x.warning, x.errored);
}

} // namespace troupe::actors::kubelet
