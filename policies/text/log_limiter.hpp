#pragma once
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

/// Limits for the lines of a process's log, which have the form "component: event key=value ...".
namespace troupe::text {

inline constexpr std::size_t log_message_bytes_max = 4096;

/// Removes the middle of a longer message, and says so. The end stays because it often has the result or the cause.
[[nodiscard]] std::string truncate_log_message(std::string_view message);

/// Returns the part of a message that does not depend on its subject: the component and the event, with the reason of
/// a health problem or the decision about a request. Of free text, only the component remains.
[[nodiscard]] std::string log_message_kind(std::string_view message);

/// Gives each kind of message its own token bucket of bytes, so that a flood of one kind hides no other.
class log_limiter {
public:
  using time_point = std::chrono::steady_clock::time_point;
  static constexpr std::int64_t burst_bytes = std::int64_t{64} * 1024, bytes_per_second = 256;
  /// Further kinds share the bucket of their component, and further components share one bucket.
  static constexpr std::size_t kinds_per_component_max = 128, components_max = 128;

  struct suppression {
    std::string kind;
    std::uint64_t lines = 0;
  };

  /// Returns whether to write the message. It counts the others.
  [[nodiscard]] bool admit(std::string_view message, time_point now);
  /// Returns the counts since the last call.
  [[nodiscard]] std::vector<suppression> take_suppressed();

private:
  struct bucket {
    time_point full_at{};
    std::uint64_t suppressed = 0;
  };
  using buckets = std::map<std::string, bucket>;

  bucket& bucket_of(std::string kind);
  void forget_idle_kinds(time_point now);

  std::map<std::string, buckets> components_;
  time_point next_cleanup_{};
};

} // namespace troupe::text
