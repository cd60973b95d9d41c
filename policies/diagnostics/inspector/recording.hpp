#pragma once
#include "policies/diagnostics/inspector/actor_details.hpp"
#include "policies/diagnostics/inspector/recent_requests.hpp"
#include <chrono>
#include <functional>
#include <optional>

/// The documents and limits of the flight recorder. docs/reference/inspection-api.md describes the format.
namespace troupe::policies::inspection {

inline constexpr std::size_t recording_bytes_max = std::size_t{256} * 1024, saved_recordings_max = 8;
inline constexpr const char* recordings_path = "/troupe/v1/inspect/recordings";
inline constexpr const char* recording_path = "/troupe/v1/inspect/recording";

struct recorded_actor {
  std::uint64_t id = 0;
  std::string name{};
  std::uint64_t mailbox = 0;
  std::uint64_t running_ns = 0; ///< 0 if no handler is running
  std::string running_type{};
  std::optional<stall_report> stall{};
  std::vector<recent_message> last_messages{};

  static void fields(auto& self, auto field) {
    field("id", self.id);
    field("name", self.name);
    field("mailbox", self.mailbox);
    field.omit_empty("runningNs", self.running_ns);
    if (self.running_ns > 0) field("runningType", self.running_type);
    field("stall", self.stall);
    field("lastMessages", self.last_messages);
  }
};

struct flight_recording {
  std::string node{}, version{}, time{}, reason{};
  std::string actor{}; ///< The actor that has crashed or stalled
  std::uint64_t omitted_actors = 0;
  std::vector<slow_request_report> slow_requests{};
  std::vector<recorded_actor> actors{};

  static void fields(auto& self, auto field) {
    field("node", self.node);
    field("version", self.version);
    field("time", self.time);
    field("reason", self.reason);
    field("actor", self.actor);
    field("omittedActors", self.omitted_actors);
    field("slowRequests", self.slow_requests);
    field("actors", self.actors);
  }
};

/// A node's report for a `recording_query`.
struct recording_report {
  /// An encoded `flight_recording`. A saved one is returned unchanged, because another release may have written it.
  std::optional<api::json::object> recording{};

  static void fields(auto& self, auto field) { field("recording", self.recording); }
};

struct recording_summary {
  std::uint64_t id = 0;
  std::string time{}, reason{}, actor{};

  static void fields(auto& self, auto field) {
    field("id", self.id);
    field("time", self.time);
    field("reason", self.reason);
    field("actor", self.actor);
  }
};

/// A node's report for a `recordings_query`.
struct recording_list {
  std::uint64_t skipped = 0; ///< The crashes and stalls that have no recording
  std::vector<recording_summary> recordings{};

  static void fields(auto& self, auto field) {
    field("skipped", self.skipped);
    field("recordings", self.recordings);
  }
};

/// Keeps a crash loop from loading the disk, and from quickly replacing the recordings of other faults.
class recording_limiter {
public:
  /// `fault` identifies the reason and the actor. `now` is a monotonic time.
  [[nodiscard]] bool admit(const std::string& fault, std::chrono::nanoseconds now);

private:
  std::string last_fault_;
  std::optional<std::chrono::nanoseconds> last_time_;
};

struct recording_candidate {
  recorded_actor actor;       ///< Without its last messages, which are read only if the actor may fit
  std::int64_t active_ns = 0; ///< When a handler last ran
};

/// Adds as many actors as fit into `recording_bytes_max`: first `culprit`, then the stalled ones, and then the most
/// recently active ones.
void add_recorded_actors(flight_recording& recording, std::vector<recording_candidate> candidates,
                         std::uint64_t culprit,
                         const std::function<std::vector<recent_message>(std::uint64_t)>& read_messages);

/// `saved` is empty if the file is unreadable.
[[nodiscard]] recording_summary summarize_recording(std::uint64_t id, const api::json::object& saved);

[[nodiscard]] std::string recording_list_text(const node_results<recording_list>& results);
/// Shows the messages of the actors with this name or ID, or of the first few actors if `actor` is empty.
[[nodiscard]] std::string recording_text(const flight_recording& recording, std::string_view actor);

} // namespace troupe::policies::inspection
