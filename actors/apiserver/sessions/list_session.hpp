#pragma once
#include "actors/apiserver/interface/http_exchange.hpp"
#include "actors/apiserver/object_source.hpp"
#include "actors/apiserver/sessions/session_ends.hpp"
#include "actors/framework/base/spawn.hpp"
#include "policies/apiserver/routing/list_encoder.hpp"
#include "policies/text/gzip.hpp"
#include <optional>

namespace troupe::actors::apiserver {

struct list_response {
  http_exchange_ptr exchange;
  net::http::headers fields;
  object_source source;
  std::vector<object_handle> items; ///< Stored objects. There is at least one.
  policies::routing::list_encoder encoder;
  bool indented = false;
  std::shared_ptr<const void> seats{}; ///< Released with the session.
};

using list_session_actor = caf::typed_actor<
    /// The client's socket has taken all pending output.
    caf::reacts_to<drained_atom>>;

/// Sends one list. It loads and encodes each part only when the client has read the previous one.
struct list_session_state {
  static inline const char* name = "list";
  /// A client that reads nothing for this long is disconnected, because the session keeps old objects in memory.
  static constexpr caf::timespan stall_timeout = std::chrono::minutes(1);
  /// This timeout applies while other lists wait for memory.
  static constexpr caf::timespan short_stall_timeout = std::chrono::seconds(10);
  using self_pointer = stateful<list_session_state, list_session_actor::base>*;
  explicit list_session_state(self_pointer s) : self(s) {}
  ~list_session_state();

  void open(std::shared_ptr<list_response> wanted);
  /// Starts the next step, unless the session has to wait. Each step is one message, so other actors run in between.
  void resume();
  void check_progress();

  self_pointer self;
  net::http::stream_writer stream;
  std::size_t parts = 0;
  bool waits_for_memory = false;

private:
  [[nodiscard]] bool reserve_for(std::span<const object_handle> batch);
  void set_reserved(std::size_t bytes);
  task<> step(std::span<const object_handle> batch);
  void measure(const std::vector<object_handle>& objects, bool is_run);
  void encode(const std::vector<object_handle>& objects, bool is_run);
  void append_run(const std::vector<object_handle>& objects);
  void send_part(bool last);
  void fail(const api::status& error);

  std::shared_ptr<list_response> response_;
  std::optional<text::gzip_writer> gzip_;
  std::string compressed_, part_;                                                   ///< Unsent output, in this order.
  std::size_t measured_ = 0, measured_bytes_ = 0, encoded_ = 0, encoded_bytes_ = 0; ///< Items and their size.
  std::size_t reserved_ = 0;
  std::pair<std::size_t, std::size_t> last_progress_; ///< Parts and unsent bytes at the last check.
  caf::timespan stalled_{};
  bool busy_ = false;
  bool uses_runs_ = false;     ///< See `list_encoder::compress_run`.
  bool measures_runs_ = false; ///< The runs also provide the length of a protobuf list.
};

list_session_actor::behavior_type list_session(list_session_state::self_pointer self,
                                               std::shared_ptr<list_response> response);

} // namespace troupe::actors::apiserver
