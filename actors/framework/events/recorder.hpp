#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/events/event_correlator.hpp"
#include <caf/timespan.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <deque>

namespace troupe::actors::events {

struct recorder_config {
  std::size_t in_flight_max = 16; ///< writes that wait for the API server
  std::size_t waiting_max = 1000; ///< reports that wait to be written; more are dropped
  int tries_max = 12;             ///< of one write, as client-go; audits are tried until they are written
  caf::timespan call_timeout = std::chrono::seconds(5);
  caf::timespan retry_after = std::chrono::seconds(10);
  std::size_t waiting_bytes_max = std::size_t{4} << 20, audit_bytes_max = std::size_t{32} << 20;
  /// Normal Events wait this long to share a disk sync, so that they do not delay the work that they describe.
  caf::timespan batch_delay = std::chrono::milliseconds(50);
};

struct recorder_state {
  static inline const char* name = "event_recorder";
  using self_pointer = stateful<recorder_state, recorder_actor::base>*;
  explicit recorder_state(self_pointer s) : self(s) {}

  struct pending {
    apiserver::user who;
    policies::node::event_write write;
    int tries = 0;
    bool audit = false;
  };

  /// Writes that wait, with an estimate of their memory.
  class write_queue {
  public:
    void push_back(pending p);
    void push_front(pending p);
    /// Updates the latest waiting write of the same Event. Returns false if there is none.
    [[nodiscard]] bool merge(const api::json::object& event);
    [[nodiscard]] pending take();
    [[nodiscard]] bool empty() const noexcept { return writes_.empty(); }
    [[nodiscard]] std::size_t size() const noexcept { return writes_.size(); }
    [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

  private:
    std::deque<pending> writes_;
    std::size_t bytes_ = 0;
  };

  void record(const report& r);
  void record_audit(const report& r);
  void push();
  void send(pending p);
  void ended(const pending& p);
  void wait_a_while();
  void finished(pending& p, const apiserver::reply& reply);
  void failed(pending& p);
  void drop(const std::string& cause);

  self_pointer self;
  health::reporter problems{*self};
  environment_ptr env;
  recorder_config config;
  apiserver::apiserver_actor api; ///< null while there is no API server
  policies::node::event_correlator correlator;
  write_queue waiting;
  write_queue audits; ///< written one after another, so that the store has them in their order
  bool audit_under_way = false;
  std::size_t in_flight = 0;
  std::uint64_t dropped = 0;
  actor_timer batch_timer{self->core(), "batch", [this] { push(); }};
  actor_timer retry_timer{self->core(), "retry", [this] { push(); }};
};

/// `system.spawn(recorder, env, directory, recorder_config{})`.
recorder_actor::behavior_type recorder(recorder_state::self_pointer self, environment_ptr env,
                                       directory::directory_actor dir, recorder_config config);

/// Sends a report about `object`, or about the part at `field_path`, to the recorder; nothing where there is none.
void record(const recorder_actor& to, const apiserver::user& who, std::string_view component, std::string_view host,
            const api::object& object, bool warning, std::string_view reason, std::string message,
            std::string_view field_path = {});

/// Events expire after an hour, so an actor must repeat a warning while its cause remains.
class reminder {
public:
  /// Adds the time since the last call. Returns true once every 30 minutes.
  [[nodiscard]] bool is_due_after(caf::timespan elapsed) {
    waited_ += elapsed;
    if (waited_ < std::chrono::minutes(30)) return false;
    waited_ = {};
    return true;
  }

private:
  caf::timespan waited_{0};
};

} // namespace troupe::actors::events
