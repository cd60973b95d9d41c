#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/text/error.hpp"
#include <caf/event_based_actor.hpp>
#include <functional>
#include <string>

namespace troupe::actors::join {

/// A new certificate for the key of a signing request.
struct renewed {
  std::string certificate_pem;
};

struct renewal_config {
  net::certificates::credential current;
  std::string common_name; ///< for people who look at requests
  /// Asks the cluster with the current certificate. Blocks. `unauthenticated` means that the node was removed.
  std::function<error_or<renewed>(const std::string& signing_request)> ask;
  /// Keeps the new pair so that the next start finds it; what fails is tried again later. Blocks.
  std::function<error_or<>(const net::certificates::credential&)> keep;
  /// The new pair counts: later handshakes use it.
  std::function<void(const net::certificates::credential&)> use;
  /// The node was taken out of the cluster.
  std::function<void()> removed;
  std::chrono::seconds retry{std::chrono::minutes(5)};
  /// A certificate without these IP addresses is renewed at the start. The cluster may still leave them out.
  std::vector<std::string> addresses{};
  /// Returns a lock that is held from `ask` to `keep`. It may block, and may be null.
  std::function<std::shared_ptr<void>()> lock{};
};

using attempted_atom = caf::atom_constant<caf::atom("attempted")>;
using renewal_result = std::shared_ptr<const error_or<net::certificates::credential>>;
using renewal_actor = caf::typed_actor<
    /// From the blocking helper: an attempt has ended.
    caf::reacts_to<attempted_atom, renewal_result>>;

struct renewal_state {
  static inline const char* name = "renewal";
  using self_pointer = stateful<renewal_state, renewal_actor::base>*;
  explicit renewal_state(self_pointer s) : self(s) {}

  /// Sets the timer for the certificate that counts now.
  void schedule();
  void renew();
  void succeeded(const net::certificates::credential& fresh);
  void failed(const error& reason);
  void wait(std::chrono::seconds time);

  self_pointer self;
  renewal_config config;
  environment_ptr env;
  random_source random;
  bool busy = false;
};

/// When a certificate is to be renewed: at two thirds of its time.
[[nodiscard]] api::time_point renewal_time(const net::certificates::certificate_facts& facts);

/// `renewal(self, env, config)`: gets this node a new certificate long before the old one ends.
renewal_actor::behavior_type renewal(renewal_state::self_pointer self, environment_ptr env, renewal_config config);

} // namespace troupe::actors::join

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::join::renewal_result)
