#pragma once
#include <atomic>
#include <chrono>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>

namespace troupe::net::link {

/// The memory that the send queues of one endpoint share.
struct send_budget {
  explicit send_budget(std::size_t bytes) : limit(bytes) {}
  const std::size_t limit;
  std::atomic<std::size_t> used{0}, congested_queues{0};
};

/// The output of CAF that a peer has not accepted yet. It waits here because CAF's own buffer has no limit and cannot
/// be measured. Only `bytes` is thread safe.
class send_queue {
public:
  /// Above this size, senders that can wait do so.
  static constexpr std::size_t congested_bytes = 256U << 10;

  struct chunk {
    std::string data;
    std::uint64_t unfinished = 0; ///< The result of `basp_filter::unfinished` after this chunk
  };

  explicit send_queue(std::shared_ptr<send_budget> budget) : budget_(std::move(budget)) {}
  send_queue(const send_queue&) = delete;
  send_queue& operator=(const send_queue&) = delete;
  ~send_queue() { clear(); }

  /// Names the peer for `is_congested`.
  void set_process(std::string process);
  /// Returns false if the link must be closed, because the budget is exceeded and this queue has more than its share.
  /// One frame of any size fits, and a short burst can use twice the budget.
  [[nodiscard]] bool push(chunk added, std::chrono::steady_clock::time_point now);
  [[nodiscard]] chunk pop();
  void clear();
  [[nodiscard]] bool empty() const { return chunks_.empty(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t limit() const { return budget_->limit; }

private:
  void set_bytes(std::size_t total);
  void set_congested(bool value);

  std::shared_ptr<send_budget> budget_;
  std::string process_;
  std::list<chunk> chunks_;
  std::atomic<std::size_t> bytes_{0};
  std::size_t largest_frame_ = 0; ///< Since the queue was last empty
  std::optional<std::chrono::steady_clock::time_point> exceeded_since_;
  bool congested_ = false;
};

/// Whether the send queue for that process is congested. Thread safe. Simulated links never are.
[[nodiscard]] bool is_congested(const std::string& process);

} // namespace troupe::net::link
