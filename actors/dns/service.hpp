#pragma once
#include "net/dns/forwarder.hpp"
#include "net/dns/message.hpp"
#include "net/dns/server.hpp"
#include "policies/dns/dns_answer.hpp"
#include "policies/dns/dns_clients.hpp"
#include "policies/text/error.hpp"
#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace troupe::actors::dns {

/// The wire's form of an answer about the cluster; what says no carries the zone's SOA record.
[[nodiscard]] net::dns::message to_message(const net::dns::message& asked, const policies::services::dns_answer& answer,
                                           const std::string& domain);

/// Receives the target of an ExternalName Service that no upstream server resolved, on the service's thread.
using lookup_failure_handler = std::function<void(const std::string& name)>;

struct service_config {
  text::ip_address address; ///< where it listens; added to the loopback interface
  std::uint16_t port = 53;
  bool own_address = true;              ///< false: the caller adds the address
  net::dns::upstream_list upstreams;    ///< for names outside the cluster
  /// Who they are by now: asked from time to time on the service's thread. Null: they stay.
  std::function<net::dns::upstream_list()> look;
  std::chrono::milliseconds look_every{5000};
  std::uint16_t upstream_port = 53;
  text::ip_address node_address{}; ///< A second listener for other hosts, unless it is unspecified
  std::uint16_t cluster_port = 0; ///< Of that listener. If it is in use, a free one is taken.
  lookup_failure_handler on_lookup_failure{}; ///< May be null.
  bool external_network = false; ///< Pods may have addresses outside the cluster's CIDRs.
  std::vector<net::dns::server_sockets> shared{}; ///< Of the previous server. They must stay open during `start`.
  net::dns::response_observer on_response{};      ///< For the listener on `address`
};

/// The name servers of a resolv.conf's text, without `except`, which would be asked in a circle.
[[nodiscard]] net::dns::upstream_list upstreams_of(std::string_view resolv_conf, const text::ip_address& except);

/// The DNS server with its thread. The actor puts an index in, the thread reads the last one: nothing else is shared.
class service {
public:
  /// Listens in the network namespace of the calling thread.
  [[nodiscard]] static error_or<std::unique_ptr<service>> start(const service_config& config, std::uint64_t seed);
  ~service();
  service(const service&) = delete;
  service& operator=(const service&) = delete;

  /// Any thread may call this. The server reads no query before the first call, because clients cache negative answers.
  void publish(std::shared_ptr<const policies::services::dns_index> index);
  /// Stops reading queries, and blocks until those in progress have responses, but for at most two seconds.
  void drain();
  [[nodiscard]] std::vector<net::dns::server_sockets> sockets() const;
  /// Whether the previous server also responds on `port()`.
  [[nodiscard]] bool shares_sockets() const { return server_->shares_sockets(); }
  [[nodiscard]] std::uint16_t port() const { return server_->port(); }
  /// Sets the clients of the second listener, which has none at first. Any thread may call it.
  void admit(policies::services::dns_clients clients) {
    clients_.store(std::make_shared<const policies::services::dns_clients>(std::move(clients)));
  }
  [[nodiscard]] std::uint16_t cluster_port() const { return cluster_server_ ? cluster_server_->port() : 0; }

private:
  using reply = std::function<void(net::dns::message)>;
  service(const service_config& config, std::uint64_t seed);
  error_or<> listen(const service_config& config);
  void look_at_upstreams();
  void resolve(const net::dns::message& asked, bool stream, reply done);
  net::dns::forwarder& forwarder_for(const std::string& asked, const std::string& name);
  void forward(const net::dns::message& asked, const std::string& rewritten, bool stream, reply done);
  void follow(net::dns::message so_far, const net::dns::message& asked, const std::string& name, bool stream,
              reply done);

  std::atomic<std::shared_ptr<const policies::services::dns_index>> index_;
  std::atomic<std::shared_ptr<const policies::services::dns_clients>> clients_;
  boost::asio::io_context context_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> guard_;
  net::dns::forwarder forwarder_;
  /// By rule and port. Entries are never removed, because a forwarder must outlive its queries.
  std::map<std::pair<std::string, std::uint16_t>, net::dns::forwarder> custom_forwarders_;
  std::uint64_t seed_;
  std::function<net::dns::upstream_list()> look_;
  std::chrono::milliseconds look_every_;
  boost::asio::steady_timer timer_;
  lookup_failure_handler on_lookup_failure_;
  std::optional<net::dns::server> server_, cluster_server_;
  std::thread thread_;
};

} // namespace troupe::actors::dns
