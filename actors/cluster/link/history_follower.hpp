#pragma once
#include "actors/cluster/link/links.hpp"
#include "policies/store/interface/history_chain.hpp"

// A worker polls its position in the store's history, every 2 s in a small cluster. It follows a server to a new
// address only if that server's store contains the position, which an old copy never does, however much it writes. At a
// known address, another history is the administrator's decision. The worker then adopts it, and its informers relist.
//
// Release 0.3 knows no histories. It accepts a server that recorded its new address at or after the last revision that
// the worker has seen. That check and its file remain, for clusters with mixed versions and for rollbacks.
//
// The server reports about itself, so the checks prevent accidents, not attacks.
namespace troupe::actors::link {

/// The part of a worker's links actor that knows which store history the worker follows.
class history_follower {
public:
  /// Loads the saved position, and offers the role `followed_history`.
  explicit history_follower(links_state& links);
  ~history_follower();
  history_follower(const history_follower&) = delete;
  history_follower& operator=(const history_follower&) = delete;

  [[nodiscard]] bool has_seen_store() const { return revision_ > 0 || followed_.position; }
  /// Whether `resume` must precede the hello to a server at a known address.
  [[nodiscard]] bool needs_resume() const { return followed_.was_isolated && followed_.position; }

  /// Checks a server at a new address. Returns why its data is outdated, or an empty string if the worker may follow
  /// it. Throws a `request_error` if the server cannot tell. `recorded_address` is the one in the worker's roster.
  task<std::string> check_server(caf::actor gateway, std::string recorded_address);
  /// Makes the informers relist unless the server continues their history.
  task<> resume(caf::actor gateway);
  task<> poll(caf::actor gateway);
  void last_link_closed();
  void save();

private:
  /// Returns nothing if the server's release knows no histories.
  task<std::optional<policies::cluster::history_report>> request_report(caf::actor gateway);
  task<std::int64_t> request_revision(caf::actor gateway, std::string recorded_address);
  void follow(const policies::cluster::history_report& report);
  void replace_marker();
  void load();
  void save_periodically();
  /// An empty `content` deletes the file.
  void save_file(background_job& saver, const std::string& suffix, std::string content, std::string& saved);

  links_state& links_;
  policies::cluster::followed_history followed_;
  std::int64_t revision_ = 0; ///< Of shard 0
  /// Increases with each change of `followed_`, so that a response to an earlier request does not undo it.
  std::uint64_t version_ = 0;
  caf::actor marker_; ///< Provides the role
  std::string saved_position_, saved_revision_;
  background_job position_saver_, revision_saver_;
  actor_timer periodic_timer_{links_.self->core(), "save_history", [this] { save_periodically(); }};
  actor_timer retry_timer_{links_.self->core(), "save_revision", [this] { save(); }};
};

} // namespace troupe::actors::link
