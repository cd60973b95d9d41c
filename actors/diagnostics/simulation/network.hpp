#pragma once
#include "actors/cluster/join/messages.hpp"
#include "actors/cluster/lifecycle/pki.hpp"
#include "actors/cluster/link/transport.hpp"
#include "net/link/basp_filter.hpp"
#include "policies/diagnostics/chaos/chance.hpp"
#include "policies/framework/identity.hpp"
#include "policies/text/error.hpp"
#include <caf/io/network/test_multiplexer.hpp>
#include <caf/io/scribe.hpp>
#include <caf/timespan.hpp>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

namespace troupe::actors::simulation {

/// Verifies certificates as a TLS handshake does. It remembers the results, because parsing is slow.
class tls_verifier {
public:
  [[nodiscard]] bool accepts(const std::string& trusted, const std::string& certificate, api::time_point now,
                             net::certificates::purpose use = net::certificates::purpose::client);
  /// An API server also presents its cross certificates. A client without a CA accepts any server.
  [[nodiscard]] bool accepts_api_server(const std::string& trusted, const cluster::pki& server, api::time_point now);
  /// The certificate must have been accepted.
  [[nodiscard]] const net::certificates::certificate_facts& facts_of(const std::string& certificate);

private:
  std::map<std::tuple<std::string, std::string, api::time_point>, bool> results_;
  std::map<std::string, net::certificates::certificate_facts> facts_;
};

/// CAF's multiplexer without sockets; the descriptor that a channel answers is the number of its end of a wire.
class wire_multiplexer final : public caf::io::network::test_multiplexer {
public:
  using test_multiplexer::new_scribe;
  using test_multiplexer::test_multiplexer;
  caf::io::scribe_ptr new_scribe(caf::io::network::native_socket fd) override {
    return test_multiplexer::new_scribe(caf::io::connection_handle::from_int(fd));
  }
};

/// One running process as the network sees it. A process that was started anew is another one at the same node.
struct process_port {
  std::uint64_t node = 0;
  std::string address;
  std::shared_ptr<const cluster::pki> keys; ///< Null until the components run
  std::function<api::time_point()> now;
  /// Passes a request to the registrar. Null while the API's port is closed.
  std::function<void(join::question, std::function<void(const join::answer*)>)> serve;
  wire_multiplexer* multiplexer = nullptr;
  std::function<link::links_actor()> minder; ///< who takes connections; null before it is there
  bool paused = false;                       ///< neither reads nor writes
};
using process_ptr = std::shared_ptr<process_port>;

struct network_quality {
  std::uint64_t delay_min_us = 200, delay_max_us = 2'000;
};

/// What is between the processes: connections that keep their order, are slow, stall while a way is cut, and break
/// when a process ends. Certificates are verified, and the filter of the frames is the real one.
class network {
public:
  using moment = caf::timespan; ///< virtual time since the start of the simulation

  static constexpr auto never = moment::max();

  explicit network(std::uint64_t seed) : chance_(seed) {}
  ~network();

  /// Gives the process the address of its host.
  void up(const process_ptr& p);
  [[nodiscard]] std::string address_of(std::uint64_t node) const;
  /// Changes the address of a running or stopped host, and breaks its connections. If another host has that address,
  /// the two swap.
  void set_address(std::uint64_t node, std::string address);
  /// Sends a datagram to all other processes. It is lost if the way is cut or the receiver is paused.
  void multicast(std::uint64_t from, const std::string& datagram);
  /// The process has ended. Its peers see closed connections; with `silent` (power failure) they see nothing.
  void down(std::uint64_t node, bool silent);

  /// One way. What is under way stalls, until it was mended as often as it was cut.
  void cut(std::uint64_t from, std::uint64_t to) { ++cut_[{from, to}]; }
  void mend(std::uint64_t from, std::uint64_t to) {
    if (auto found = cut_.find({from, to}); found != cut_.end() && --found->second <= 0) cut_.erase(found);
  }
  void mend() {
    cut_.clear();
    bad_.clear();
  }
  /// So many more percent of the packets are lost on one way, or fewer. TCP sends them again, each time after twice as
  /// long, and what follows waits: connections are late and stall, and nothing is missing.
  void lose(std::uint64_t from, std::uint64_t to, int percent);
  [[nodiscard]] bool is_cut(std::uint64_t from, std::uint64_t to) const { return cut_.contains({from, to}); }
  /// Breaks the connections between two nodes, as a router that forgets them would.
  void reset(std::uint64_t a, std::uint64_t b);
  /// Delays the links of a node in both directions. As with TCP, that also limits their bandwidth.
  void slow_down(std::uint64_t node, moment by) { link_delays_[node] = by; }
  void quality(network_quality q) noexcept { quality_ = q; }
  /// What no TCP does, to prove that the checks notice: permille of the packets that get lost, or change places.
  void spoil(std::uint64_t lost, std::uint64_t swapped) noexcept { lost_ = lost, swapped_ = swapped; }

  /// Opens a connection as `link::transport::dial` does; answers to the minder of `from`.
  void dial(std::uint64_t from, const std::string& address, std::uint64_t wanted);
  /// Closes the links of a process whose peers presented a certificate that its keys do not accept.
  void close_untrusted(const process_ptr& process);
  /// Sends a request to an API server. `done` is not called if the request or its response is lost.
  void call(const process_ptr& from, const cluster::cluster_request& request,
            const std::function<void(const error_or<cluster::cluster_response>&)>& done);
  /// Takes what processes have written since. True if there was anything.
  bool collect(moment now);
  /// When the next thing arrives that nothing holds up; `never` if nothing is under way.
  [[nodiscard]] moment next() const;
  /// Hands over what has arrived.
  void deliver(moment now);

  [[nodiscard]] std::uint64_t connections() const noexcept { return connections_; }
  /// A checksum of everything that was delivered, in its order.
  [[nodiscard]] std::uint64_t trace() const noexcept { return trace_; }

private:
  struct packet {
    moment at;
    std::vector<char> bytes; ///< empty: the end of the connection
  };
  struct end {
    process_ptr process;
    std::string certificate; ///< As the process presented it
    int handle = 0;          ///< 0: not attached yet
    bool open = true;
    std::unique_ptr<net::link::basp_filter> filter;
    std::function<void()> closed;
    // What the process's multiplexer has for the handle; valid as long as the end is open.
    caf::io::scribe_ptr* scribe = nullptr; ///< null until the broker has taken the connection
    std::vector<char>* written = nullptr;
    bool* given_up = nullptr;
    std::deque<packet> arriving;
    moment last{0}; ///< of what arrives here
  };
  struct wire {
    end ends[2]; ///< who dialed, who was dialed
  };
  class wire_channel;

  void after(moment delay, std::function<void()> what);
  void answer_dial(const process_ptr& from, std::uint64_t to, std::uint64_t wanted, bool lost);
  /// Returns 0 if no host has the address.
  [[nodiscard]] std::uint64_t host_at(const std::string& address) const;
  void move_host(std::uint64_t node, std::string address);
  void send(wire& w, int to, std::vector<char> bytes);
  void shut(wire& w, int side);
  void arrive(wire& w, int side, packet p);
  bool collect(wire& w, int side);
  [[nodiscard]] bool alive(const process_ptr& p) const;
  /// What arrives at this side has to wait until something changes.
  [[nodiscard]] bool held_up(const wire& w, int side) const;
  [[nodiscard]] moment delay();
  /// Until a packet has arrived that is sent again after `timeout`, and then after twice as long.
  [[nodiscard]] moment sent_again(std::uint64_t from, std::uint64_t to, moment timeout);
  void note(std::uint64_t what) noexcept { trace_ = (trace_ ^ what) * 1099511628211u; }

  policies::chaos::chance chance_;
  tls_verifier tls_;
  network_quality quality_;
  std::map<std::uint64_t, moment> link_delays_; ///< By node
  moment now_{0};
  std::uint64_t lost_ = 0, swapped_ = 0, connections_ = 0;
  int handles_ = 0;
  std::map<std::uint64_t, process_ptr> processes_; ///< by node
  std::map<std::uint64_t, std::string> addresses_; ///< By node, also while it is stopped
  std::vector<std::shared_ptr<wire>> wires_;
  std::multimap<moment, std::function<void()>> later_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, int> cut_; ///< from, to: how often
  std::map<std::pair<std::uint64_t, std::uint64_t>, int> bad_; ///< from, to: percent that are lost
  std::uint64_t trace_ = 14695981039346656037u;
};

/// The transport of a simulated process.
class simulated_transport final : public link::transport {
public:
  simulated_transport(network& n, std::uint64_t node) : network_(n), node_(node) {}
  void dial(const std::string& address, std::uint16_t, std::uint64_t node) override {
    network_.dial(node_, address, node);
  }
  error_or<link::lan_sender> join_lan(bool, const std::string&) override {
    return link::lan_sender([this](const std::string& datagram) {
      network_.multicast(node_, datagram);
      return error_or<>();
    });
  }

private:
  network& network_;
  std::uint64_t node_;
};

} // namespace troupe::actors::simulation
