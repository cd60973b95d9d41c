#pragma once
#include "policies/api/json.hpp"
#include "tools/client/api_client.hpp"
#include <chrono>
#include <memory>
#include <optional>
#include <string>

namespace troupe::tools::bench {

/// A watch whose events wait in a queue, each with the time at which it was read from the connection. Begins with what
/// is there, and begins again after the server ended it: the same object may come twice.
class event_feed {
public:
  using clock = std::chrono::steady_clock;
  struct event {
    clock::time_point at;
    std::string type; ///< ADDED, MODIFIED, DELETED
    api::json::object object;
  };

  /// `path` with a query that has no "watch" yet. `api` must outlive the feed.
  event_feed(api_client& api, std::string path);
  ~event_feed();
  /// Blocks until there is an event or the time has come.
  [[nodiscard]] std::optional<event> next(clock::time_point limit);
  /// Why the watch was refused; empty if it was not.
  [[nodiscard]] std::string refusal() const;

  /// Who waits for events looks this often whether to go on.
  static constexpr std::chrono::milliseconds look{200};

private:
  struct shared;
  void open();
  api_client& api_;
  std::string path_;
  std::shared_ptr<shared> shared_;
  net::http::canceller cancel_watch_;
};

/// What a pod's object says about how far the pod has come.
struct pod_phases {
  bool scheduled = false; ///< it has a node
  bool running = false;   ///< its containers have been started
  bool ready = false;     ///< the Ready condition is True
  bool over = false;      ///< it has ended, or never will start: see `problem`
  std::string problem;    ///< reason and message of a container that can't start; empty if there is none
};

[[nodiscard]] pod_phases phases_of(const api::json::object& pod);

} // namespace troupe::tools::bench
