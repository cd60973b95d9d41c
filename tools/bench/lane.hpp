#pragma once
#include "policies/text/error.hpp"
#include "tools/bench/link.hpp"
#include "tools/bench/load_plan.hpp"
#include "tools/bench/request_pattern.hpp"
#include "tools/bench/response_scan.hpp"
#include <memory>

namespace troupe::tools::bench {

/// One request in flight: gets the status, the body, and then the end of its answer.
class call : public body_sink {
public:
  /// The last that it hears. False: the connection broke before the answer was complete.
  virtual void ended(bool complete) = 0;
};

/// One connection that carries requests; all on the thread of its poller. Calls must outlive the lane or their end.
class lane {
public:
  lane(std::unique_ptr<link> over, poller& events);
  virtual ~lane();
  /// Takes a request; its bytes are sent by `settle` at the latest. Not for more than the lane's streams at a time.
  virtual void submit(const wire_request& what, call& who) = 0;
  /// Sends what was submitted since the last time.
  virtual void settle() = 0;
  /// The socket is ready. Ends of calls come from here.
  virtual void ready(bool readable, bool writable) = 0;
  /// False once the connection is lost, or the server lets it end: then calls in flight still hear their end, but new
  /// requests need a new lane.
  [[nodiscard]] bool accepts() const noexcept { return !broken_ && !going_; }

protected:
  /// Makes the poller report a writable socket for as long as the link has unsent bytes.
  void watch_writable();

  std::unique_ptr<link> link_;
  bool broken_ = false;
  bool going_ = false; ///< The server has announced that it will close the connection.

private:
  poller& events_;
  bool wants_write_ = false;
};

/// Opens a connection for that protocol and registers it. The error is a sentence.
[[nodiscard]] error_or<std::unique_ptr<lane>> open_lane(const dialer& to, wire how, poller& events);
/// The protocols to offer by ALPN for `how`.
[[nodiscard]] std::vector<std::string> protocols_of(wire how);

} // namespace troupe::tools::bench
