#pragma once
#include "actors/cluster/join/registry.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/store/interface/interface.hpp"
#include "net/certificates/random.hpp"
#include "net/discovery/message.hpp"
#include "net/discovery/multicast.hpp"
#include "net/discovery/secret.hpp"
#include "policies/cluster/join/discovery.hpp"
#include "policies/text/error.hpp"
#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <caf/event_based_actor.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace troupe::actors::join {

struct beacon_config {
  std::uint64_t node_id = 1;              ///< of this process; its address comes first in answers
  std::string token_id, token_secret;     ///< with which nodes join that have found the cluster
  caf::timespan timeout{std::chrono::seconds(5)}, retry_delay{std::chrono::seconds(1)};
};

/// Takes where API servers are, the own one first.
using address_publisher = std::function<void(std::vector<std::string>)>;
/// Begins to listen; the error is a sentence.
using beacon_starter = std::function<error_or<address_publisher>()>;

using beacon_actor = caf::typed_actor<
    /// The node records have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>>;

struct beacon_state {
  static inline const char* name = "beacon";
  using self_pointer = stateful<beacon_state, beacon_actor::base>*;
  explicit beacon_state(self_pointer s) : self(s) {}

  void nodes_changed(const node_list& nodes);
  /// The next step to a beacon that answers: the token, then the socket.
  void go_on();
  task<> ensure_token();
  void tell();
  void retry();

  self_pointer self;
  beacon_config config;
  environment_ptr env;
  net::certificates::random_source random;
  beacon_starter start;
  store::store_actor store;           ///< null while there is none
  bool token_there = false;           ///< nobody is told of a cluster that would not let him in
  address_publisher publish;          ///< null while nothing listens
  std::vector<std::string> addresses; ///< of API servers
  std::uint64_t attempt = 0;          ///< number of the newest; what older ones hear is void
};

/// `beacon(self, env, directory, config, random, start)`: lets the nodes that know the secret find the cluster. One on
/// each control-plane node that was given the secret; they share nothing but the token in the store, which whoever
/// comes first makes. It lets in workers, any number, for ever; who deletes it has it back at the next start.
beacon_actor::behavior_type beacon(beacon_state::self_pointer self, environment_ptr env,
                                   directory::directory_actor directory, beacon_config config,
                                   net::certificates::random_source random, beacon_starter start);

/// Answers the queries of nodes that look for this cluster and know its secret; to all others it does not exist. The
/// actor puts addresses in, the thread of a listener asks: nothing else is shared.
class answerer {
public:
  struct counts {
    std::uint64_t answered = 0, repeated = 0, too_many = 0;
    std::uint64_t refused = 0; ///< made with another secret, by another version, or without sense
  };
  /// `ca` is the hash of the CA's key, `cluster` a name for people.
  answerer(net::discovery::keys keys, std::string ca, std::string cluster);

  /// From any thread: where API servers are, the own one first. Nobody is answered while there are none.
  void publish(std::vector<std::string> addresses);
  /// From one thread: what is sent back to `from`, if anything.
  [[nodiscard]] std::optional<std::string> answer(std::string_view datagram, const std::string& from,
                                                  policies::queueing::instant now);
  /// From the same thread.
  [[nodiscard]] const counts& seen() const noexcept { return seen_; }

private:
  void refused(net::discovery::fault why, const std::string& from, policies::queueing::instant now);

  net::discovery::keys keys_;
  const std::string ca_, cluster_;
  std::atomic<std::shared_ptr<const std::vector<std::string>>> addresses_;
  policies::joining::query_limit limit_;
  policies::queueing::token_bucket log_{1.0 / 60, 3}; ///< strangers cannot fill the log
  counts seen_;
};

/// An answerer that listens, with its thread.
class answering {
public:
  /// The error is a sentence.
  [[nodiscard]] static error_or<std::unique_ptr<answering>>
  start(net::discovery::keys keys, std::string ca, std::string cluster, const net::discovery::group& where = {});
  ~answering();
  answering(const answering&) = delete;
  answering& operator=(const answering&) = delete;

  void publish(std::vector<std::string> addresses) { who_.publish(std::move(addresses)); }
  [[nodiscard]] std::uint16_t port() const { return listener_->port(); }

private:
  answering(net::discovery::keys keys, std::string ca, std::string cluster);

  answerer who_;
  boost::asio::io_context context_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> guard_;
  std::optional<net::discovery::listener> listener_;
  std::thread thread_;
};

} // namespace troupe::actors::join
