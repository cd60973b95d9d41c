#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "net/http/message.hpp"
#include "net/http/responder.hpp"
#include <atomic>
#include <caf/allowed_unsafe_message_type.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

/// The port of a node where its kubelet answers by HTTPS, for those who go from node to node to read figures.
namespace troupe::actors::kubelet_port {

struct exchange {
  net::http::request request;
  net::http::responder responder;
};
using exchange_ptr = std::shared_ptr<exchange>;

using port_actor = caf::typed_actor<
    /// Serves one HTTP request. The response goes to its responder.
    caf::reacts_to<http_atom, exchange_ptr>>;

/// Takes requests from the threads of the HTTP server to whoever answers them. Thread safe.
class entrance {
public:
  void lead_to(port_actor whom); ///< null: nobody answers
  void accept(net::http::request r, net::http::responder to) const;

private:
  std::atomic<std::shared_ptr<const port_actor>> to_;
};

struct port_config {
  std::string node;
  caf::timespan call_timeout = std::chrono::seconds(5);
  api::duration remembered = std::chrono::seconds(30); ///< what the API server said of a token or a right
  std::size_t remembered_max = 1000;
};

/// Asks the API server who somebody is and what he may, as kubelets do, and the kubelet for its page.
struct port_state {
  static inline const char* name = "kubelet_port";
  using self_pointer = stateful<port_state, port_actor::base>*;
  explicit port_state(self_pointer s) : self(s) {}

  struct caller {
    std::string name, uid;
    std::vector<std::string> groups;
  };
  struct verdict {
    api::time_point until{};
    bool good = false;
    caller who;
  };
  task<> serve(exchange_ptr x);
  task<verdict> authenticate(const net::http::request& r);
  task<bool> authorize(const caller& who, const std::string& verb, const std::vector<std::string>& subresources);
  /// Returns null after any failure.
  task<object_handle> create_review(const api::json::object& review, const char* group, const char* resource);
  [[nodiscard]] const verdict* recall(const std::string& key);
  void remember(const std::string& key, verdict v);

  self_pointer self;
  environment_ptr env;
  port_config config;
  apiserver::apiserver_actor api;
  kubelet::kubelet_actor kubelet;
  std::map<std::string, verdict> verdicts; ///< by token, or by user and right
};

port_actor::behavior_type port(port_state::self_pointer self, environment_ptr env,
                               const directory::directory_actor& directory, port_config config);

} // namespace troupe::actors::kubelet_port

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::kubelet_port::exchange_ptr)
