#pragma once
#include "actors/cluster/link/channels.hpp"
#include "actors/cluster/link/link_monitor.hpp"
#include "actors/cluster/link/messages.hpp"
#include "actors/cluster/link/notice_exchange.hpp"
#include "actors/cluster/link/reachable.hpp"
#include "actors/cluster/link/transport.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/blocking/background_job.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/proxy/interface/service_proxy.hpp"
#include "policies/cluster/member_search.hpp"
#include "policies/framework/queueing/token_bucket.hpp"
#include <caf/actor_clock.hpp>
#include <caf/io/scribe.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <map>

namespace troupe::actors::link {

/// Spawns the node API for one peer (actors/apiserver/node_api), which calls the function for each role that it offers.
/// It gets `(changed_atom, components as text)` at each change, and an exit message when the link ends.
using node_api_maker =
    std::function<caf::actor(caf::actor_system&, const policies::cluster::node_identity&,
                             std::function<void(const std::string&, const caf::strong_actor_ptr&)>)>;

struct links_config {
  policies::cluster::node_identity self;
  std::string nodes_file;       ///< where the nodes are kept for the next start; empty: nowhere
  node_api_maker make_node_api; ///< null without an API server
  /// Is called after each change with whether the links show that this node is a member. It may be null.
  std::function<void(bool)> linked;
  std::shared_ptr<link::channels> channels; ///< of a control-plane node, to the others; null: there are none
  caf::timespan retry_min{std::chrono::milliseconds(100)}, retry_max{std::chrono::seconds(5)};
  /// Between control-plane nodes: voters that do not reach each other can't elect a leader when theirs dies.
  caf::timespan voters_retry_max{std::chrono::milliseconds(500)};
  /// A removed node keeps its link so long: one that took itself out gets the answer that says so.
  caf::timespan farewell{std::chrono::seconds(2)};
  net::certificates::disk* disk = &net::certificates::local_disk(); ///< Has `nodes_file`
  /// The side that does not dial first waits at least this long before each attempt.
  caf::timespan reverse_dial_delay{std::chrono::seconds(1)};
  std::string address{};    ///< Of this node. With a loopback address or none, the node does not search the LAN.
  std::uint16_t port = 0;   ///< This node's link port
  std::string cluster_id{};
  notice_format own_format = notice_format::messages; ///< The simulation imitates release 0.3 with `roles`.
};

class history_follower;

/// links.cpp opens and closes links. The other jobs are in dialing.cpp and peer_exchange.cpp.
struct links_state {
  static inline const char* name = "links";
  using self_pointer = stateful<links_state, links_actor::base>*;
  static constexpr std::chrono::seconds handshake_limit{3}, lan_search_delay{1};
  explicit links_state(self_pointer s);
  /// Closes the links, also after a failure, so that peers connect to the restarted actor.
  ~links_state();

  void nodes_changed(const shared<node_list>& fresh);
  void peer_reported(const shared<node_list>& reported);
  void subscribe(const caf::actor& subscriber);
  void api_offered(std::uint64_t link, const std::string& role, const caf::strong_actor_ptr& provider);
  void peer_offered(std::uint64_t link, const std::string& role, const caf::strong_actor_ptr& provider);
  void opened(const net::link::channel_ptr& c, std::uint64_t dialed);
  void dial_failed(const std::string& why, std::uint64_t node);
  void met(std::uint64_t link, const caf::actor& gateway);
  void closed(std::uint64_t link);
  void down(const caf::down_msg& message);
  void own_role(const std::string& role, const caf::strong_actor_ptr& provider);
  void dial(std::uint64_t node);
  void hint_received(const std::string& datagram);
  [[nodiscard]] std::vector<link_view> views() const;

  struct peer_link {
    std::uint64_t number = 0;
    policies::cluster::node_identity peer;
    net::link::channel_ptr connection;
    std::shared_ptr<reachable> ids;
    caf::actor gateway;              ///< ours, for this peer
    caf::actor other;                ///< the peer's, for us; null before it has said hello
    caf::actor api;                  ///< The node API, if the peer needs one
    std::optional<policies::cluster::component_set> components; ///< From its record, once that is known
    bool knows_placement = false, sends_notices = false;
    bool needs_nodes = false; ///< The peer has not been sent the current node records.
    std::map<std::string, caf::strong_actor_ptr> conditional; ///< Its offers that depend on its components
    bool dialed = false;             ///< This node opened the connection.
    std::uint64_t duplicates = 0;    ///< Further connections from the peer
    std::set<std::string> endpoints; ///< Where this node has reached the peer, as "host:port"
    caf::actor_clock::time_point opened_at;
  };
  struct dialing {
    bool under_way = false;
    std::uint32_t failures = 0;
    std::string error;
    bool rejected = false; ///< The peer closed the last connection before its hello, as it does for a copy of a node.
    std::uint64_t retry = 0; ///< Identifies the pending timer, if there is one.
    policies::cluster::dial_order order;
  };

  [[nodiscard]] const policies::cluster::node_record* record_of(std::uint64_t node) const;
  [[nodiscard]] bool is_removed(std::uint64_t node) const;
  [[nodiscard]] peer_link* link_to(std::uint64_t node);
  [[nodiscard]] std::set<std::uint64_t> linked_nodes() const;
  void tell_linked() const;
  void schedule_member_check();
  void check_members();
  [[nodiscard]] bool admits_connection(const policies::cluster::node_identity& peer);
  task<> resolve_duplicate(net::link::channel_ptr c, policies::cluster::node_identity peer);
  void add_link(const net::link::channel_ptr& c, const policies::cluster::node_identity& peer, bool dialed);
  [[nodiscard]] bool has_channel(const policies::cluster::node_identity& peer) const;
  void connect(peer_link& l, caf::io::scribe_ptr scribe);
  void publish(peer_link& l, caf::io::scribe_ptr scribe);
  void apply_record(peer_link& l);
  void admit_offers(const peer_link& l);
  void send_nodes(const peer_link& l, const std::string& encoded);
  /// Updates the selected peers that need it, and returns whether there were any.
  bool send_nodes_to(const std::function<bool(const peer_link&)>& selected);
  task<> pace_nodes();
  [[nodiscard]] bool is_for(const peer_link& l, std::string_view role) const;
  void offer_all(peer_link& l);
  void offer(peer_link& l, const std::string& role, const caf::strong_actor_ptr& provider);
  void drop(std::uint64_t link, std::string_view why);
  void drop_removed();
  void save_roster();
  void again(std::uint64_t node, caf::timespan extra_reverse_delay = {});
  void set_nodes(node_list fresh);
  [[nodiscard]] bool needs_link(const policies::cluster::node_record& record) const;
  [[nodiscard]] std::string_view rejection_of(const policies::cluster::node_identity& peer, std::uint64_t dialed) const;
  [[nodiscard]] bool dials_first(const policies::cluster::node_record& record) const;
  [[nodiscard]] bool may_dial(const policies::cluster::node_record& record) const;
  void remember_address(const peer_link& l);
  void search_lan();
  void greet(std::uint64_t link, const caf::actor& other);
  [[nodiscard]] bool needs_verification(const peer_link& l) const;
  task<> verify_server(std::uint64_t link, caf::actor other);
  task<> resume_history(std::uint64_t link, caf::actor other);
  void poll_history();

  self_pointer self;
  links_config config;
  environment_ptr env;
  directory::directory_actor directory;
  std::shared_ptr<transport> outside;
  caf::actor basp;
  caf::actor presence; ///< plays "node/<own id>"
  notice_exchange_actor notices;
  std::shared_ptr<claimed_ids> claims;
  std::optional<random_source> random;
  shared<node_list> nodes;
  std::vector<caf::actor> subscribers;
  proxy::service_proxy_actor service_proxy; ///< gets `nodes`, so that no Service captures the traffic between them
  std::map<std::uint64_t, peer_link> links; ///< by number
  std::map<std::uint64_t, dialing> dials;   ///< by node
  std::map<std::uint64_t, policies::queueing::token_bucket> connection_rates; ///< By worker
  std::map<std::string, caf::strong_actor_ptr> own;                           ///< roles of this process
  /// The problems that `check_members` has raised, by reason and subject
  std::map<std::pair<std::string, std::string>, health::problem_kind> missing;
  actor_timer member_timer{self->core(), "check_members", [this] { check_members(); }};
  link_monitor monitor{self->core()};
  std::uint64_t last = 0;
  std::uint64_t last_retry = 0;
  std::int64_t lineage = 0; ///< Of `nodes`
  std::string lan_prefix;
  lan_sender lan; ///< Null unless a link is missing
  actor_timer search_timer{self->core(), "search_lan", [this] { search_lan(); }};
  bool paces_nodes = false; ///< `pace_nodes` is running.
  std::optional<policies::cluster::member_announcement> new_server; ///< The next search dials it.
  std::unique_ptr<history_follower> history;                        ///< Only workers have one.
  std::uint64_t last_polled = 0;                                    ///< The number of a link
  actor_timer poll_timer{self->core(), "poll_history", [this] { poll_history(); }};
  background_job roster_saver;
  actor_timer save_timer{self->core(), "save_roster", [this] { save_roster(); }};
};

/// `links(self, env, directory, transport, config)`.
links_actor::behavior_type links(links_state::self_pointer self, environment_ptr env,
                                 directory::directory_actor directory, std::shared_ptr<transport> outside,
                                 links_config config);

} // namespace troupe::actors::link
