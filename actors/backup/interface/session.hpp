#pragma once
#include "actors/apiserver/interface/http_exchange.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/store/interface/backup.hpp"
#include "actors/store/interface/shards.hpp"
#include "policies/api/status.hpp"
#include "storage/backup/writer.hpp"
#include <caf/actor_clock.hpp>
#include <caf/event_based_actor.hpp>
#include <functional>
#include <memory>
#include <string>

namespace troupe::actors::backup {

/// Where a backup goes. The last one who holds it cuts the backup off unless it was finished or refused.
class outlet {
public:
  virtual ~outlet() = default;
  virtual void refuse(const api::status& why) = 0;
  /// From now on it is written. Both may be called from any thread: when the client has gone, and whenever all that
  /// was written is on its way.
  virtual void begin(std::function<void()> on_closed, std::function<void()> on_drained) = 0;
  /// False if the client has gone.
  [[nodiscard]] virtual bool write(std::string piece) = 0;
  /// How many bytes are not on their way yet.
  [[nodiscard]] virtual std::size_t pending() const = 0;
  virtual void finish() = 0;
};
using outlet_ptr = std::shared_ptr<outlet>;

/// The answer to an HTTP request.
[[nodiscard]] outlet_ptr answer_to(const apiserver::http_exchange_ptr& exchange);

struct session_config {
  std::string about;                                ///< `storage::backup::header::about`
  caf::timespan timeout{std::chrono::seconds(10)};  ///< of a question to the store
  caf::timespan patience{std::chrono::seconds(30)}; ///< for types that move between shards
  caf::timespan retry_delay{std::chrono::milliseconds(200)};
  std::size_t ahead_bytes = 1 << 20; ///< of the client: more is read from the store when it has taken these
};

using outlet_drained_atom = caf::atom_constant<caf::atom("drained")>;
using backup_session_actor = caf::typed_actor<
    /// The outlet has sent all that was written.
    caf::reacts_to<outlet_drained_atom>,
    /// The client has disconnected.
    caf::reacts_to<close_atom>>;

/// One backup on its way. It computes checksums of all data, so it runs beside the schedulers.
///
/// First it takes a view of each shard, through a reader beside the member: shard 0 last, so that whatever an object of
/// another shard refers to there is in it, unless it was deleted. The map of shards must name the same places before
/// and the same moves after, so each type is whole in the shard that the map in shard 0 names. Then it fetches and
/// writes one piece at a time, at the client's pace.
struct session_state {
  static inline const char* name = "backup_session";
  using self_pointer = stateful<session_state, backup_session_actor::base>*;
  explicit session_state(self_pointer s) : self(s) {}

  task<shared<shards::shard_map>> read_map() const;
  task<> prepare();
  task<> take_view(std::uint32_t shard, caf::timespan timeout);
  /// An expendable shard that does not respond is written as an empty one.
  task<> take_view_or_omit(std::uint32_t shard);
  /// Rejects the backup with `error`, or with advice if the shard has no quorum.
  task<> explain(std::uint32_t shard, std::string error);
  void write_all();
  task<> write_more();
  void reader_stopped(const caf::down_msg& down);
  void refuse(const std::string& why);
  void give_up(std::string_view why);

  self_pointer self;
  session_config config;
  environment_ptr env;
  directory::directory_actor directory;
  outlet_ptr to;
  caf::actor_clock::time_point until;    ///< for moves to end
  shared<shards::shard_map> map;         ///< by which the views are taken
  std::size_t shards_left = 0;           ///< The number of shards whose view has not been requested
  struct source {
    std::uint32_t shard = 0;
    store::backup_reader_actor reader; ///< Null for an omitted shard
    shared<store::command_response> head; ///< The revision and the leases. Null once they are written.
  };
  std::vector<source> sources; ///< Not yet read completely, the next one last
  std::unique_ptr<storage::backup::writer> file; ///< once all views are there
  actor_timer retry_timer{self->core(), "prepare", [this] { start_task(prepare()); }};
  bool fetching = false;
  std::uint64_t written = 0;
};

/// `session(self, env, directory, config, to)`.
backup_session_actor::behavior_type session(session_state::self_pointer self, environment_ptr env,
                                            directory::directory_actor directory, session_config config, outlet_ptr to);

} // namespace troupe::actors::backup
