#pragma once
#include "policies/framework/tracing/handled_message.hpp"
#include <array>
#include <string>
#include <vector>

namespace troupe::policies::inspection {

/// How long some messages waited in a mailbox, and how long their handlers ran.
struct message_timing {
  std::uint64_t count = 0;
  std::uint64_t queue_p50_ns = 0, queue_p99_ns = 0, queue_max_ns = 0;
  std::uint64_t handler_p50_ns = 0, handler_p99_ns = 0, handler_max_ns = 0;
  std::uint64_t busy_ns = 0;

  [[nodiscard]] std::uint64_t delay_ns() const { return queue_p99_ns + handler_p99_ns; }
  bool operator==(const message_timing&) const = default;
};

struct type_timing {
  std::string type;
  message_timing timing;
  bool operator==(const type_timing&) const = default;
};

/// The messages that an actor has received from one sender.
struct sender_counts {
  static constexpr std::uint32_t any_process = ~std::uint32_t{0};

  std::uint64_t sender = 0; ///< 0 stands for all further senders of this kind and process.
  const char* kind = "";
  std::uint32_t process = 0, count = 0;
  std::uint64_t bytes = 0, queue_ns = 0;
  const char* last_type = "";
};

/// One actor's messages in the current and the previous period. It needs no timer, and its size is bounded: further
/// types and senders share an entry.
class recent_activity {
public:
  static constexpr std::int64_t period_ns = 15'000'000'000;
  [[nodiscard]] static std::uint64_t window_ns(std::int64_t now_ns) {
    return static_cast<std::uint64_t>(period_ns + (now_ns % period_ns));
  }

  /// Forgets the periods that have left the window.
  void advance(std::int64_t now_ns);
  /// `receiver` is the actor's own ID, which does not count as a sender. Durations must not be negative.
  void add(const handled_message& message, std::uint64_t receiver);
  void add_bytes(std::uint64_t sender, std::uint32_t process, std::uint64_t bytes);

  [[nodiscard]] message_timing total() const;
  /// The type with the longest delay comes first.
  [[nodiscard]] std::vector<type_timing> by_type() const;
  /// A sender appears once for each period, oldest first.
  [[nodiscard]] std::vector<sender_counts> senders() const;
  /// Oldest first. These do not expire.
  [[nodiscard]] std::vector<handled_message> last_messages() const;

private:
  struct bucket {
    std::uint32_t step : 8; ///< The steps of handler times follow those of queue times.
    std::uint32_t count : 24;
  };
  struct type_counts {
    const char* type = "";
    std::uint64_t queue_max_ns = 0, handler_max_ns = 0, busy_ns = 0;
    std::vector<bucket> buckets{}; ///< Sparse, because most actors handle few messages

    void increment(std::size_t position);
  };
  struct period {
    std::vector<type_counts> types;
    std::vector<sender_counts> senders;
  };
  [[nodiscard]] type_counts& type_entry(const char* type);
  [[nodiscard]] sender_counts& sender_entry(std::uint64_t sender, const char* kind, std::uint32_t process);
  [[nodiscard]] message_timing timing_of(const std::string* only_type) const;

  std::array<period, 2> periods_; ///< The last one is the current one.
  std::int64_t period_number_ = 0;
  std::vector<handled_message> ring_;
  std::uint32_t ring_next_ = 0, handled_in_period_ = 0;
};

} // namespace troupe::policies::inspection
