#pragma once
#include "policies/api/json.hpp"
#include "policies/api/time.hpp"
#include "policies/framework/tracing/context.hpp"
#include <array>
#include <chrono>
#include <list>
#include <string>
#include <utility>
#include <vector>

namespace troupe::policies::inspection {

enum class request_phase : std::uint8_t {
  queue,
  authentication,
  authorization,
  flow_control,
  processing,
  cache,
  conversion,
  store,
  aggregated_api
};

/// Divides the duration of one API request.
class request_timing {
public:
  using instant = std::chrono::steady_clock::time_point;
  using share = std::pair<std::string, std::int64_t>;
  static constexpr std::size_t shares_max = 8;

  /// The request starts in the queue.
  explicit request_timing(instant arrived) : arrived_(arrived), counted_(arrived) {}

  void enter(request_phase next, instant now);
  /// While webhooks run, they share the time equally, and the phase gets none.
  void set_webhook(std::string_view name, bool running, instant now);

  [[nodiscard]] request_phase phase() const { return phase_; }
  [[nodiscard]] instant arrived() const { return arrived_; }
  [[nodiscard]] std::chrono::nanoseconds elapsed() const { return counted_ - arrived_; }
  [[nodiscard]] std::int64_t ns_in(request_phase one) const { return phase_ns_[static_cast<std::size_t>(one)]; }
  /// Names and nanoseconds, largest first. Their sum is `elapsed`.
  [[nodiscard]] std::vector<share> shares() const;

private:
  struct webhook_time {
    std::string name;
    std::int64_t ns = 0, running = 0;
  };
  instant arrived_, counted_;
  request_phase phase_ = request_phase::queue;
  std::array<std::int64_t, static_cast<std::size_t>(request_phase::aggregated_api) + 1> phase_ns_{};
  std::vector<webhook_time> webhooks_;
};

struct slow_request {
  api::time_point ended{};
  std::string verb{}, path{}, user{};
  int code = 0;
  troupe::tracing::trace_id trace{};
  std::vector<request_timing::share> shares{};
};

/// The latest slow requests of one API server.
class slow_request_log {
public:
  static constexpr std::chrono::milliseconds threshold{100};
  static constexpr std::size_t entries_max = 64, text_bytes_max = 256;
  /// In a full log, a user with this many entries replaces only their own.
  static constexpr std::ptrdiff_t entries_per_user = 16;

  void add(slow_request request);
  /// Newest first.
  [[nodiscard]] api::json::array to_json(api::time_point now) const;

private:
  std::list<slow_request> entries_;
};

} // namespace troupe::policies::inspection
