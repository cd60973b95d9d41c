#pragma once
#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// What components count for the page of metrics (Prometheus' text format).
namespace troupe::actors::metrics {

/// Name, kind and help text of everything that is counted under one name.
struct family {
  std::string_view name, type, help;
  bool permanent = false; ///< Keeps each series until the process exits. The label values must be few.
};
using label_list = std::vector<std::pair<std::string, std::string>>;

/// A counter or a gauge, written without a lock.
using cell = std::atomic<std::int64_t>;

/// How long things took, in seconds.
class histogram {
public:
  explicit histogram(std::vector<double> bounds) : bounds_(std::move(bounds)), counts_(bounds_.size() + 1) {}
  void observe(double seconds) noexcept;
  [[nodiscard]] const std::vector<double>& bounds() const noexcept { return bounds_; }
  [[nodiscard]] std::vector<std::uint64_t> counts() const;
  [[nodiscard]] double sum() const noexcept;

private:
  std::vector<double> bounds_;
  std::vector<std::atomic<std::uint64_t>> counts_;
  std::atomic<double> sum_{0};
};

/// All that is counted in the process. Each counter lasts as long as somebody holds it; who asks for one that is there,
/// gets the same. Thread safe.
class instruments {
public:
  [[nodiscard]] static instruments& instance();
  [[nodiscard]] std::shared_ptr<cell> count(const family& of, label_list labels);
  [[nodiscard]] std::shared_ptr<histogram> measure(const family& of, label_list labels, std::vector<double> bounds);
  /// The same durations under one more name.
  void show_as(const family& of, label_list labels, const std::shared_ptr<histogram>& what);
  /// Of all whose names begin so.
  [[nodiscard]] std::string page(std::string_view prefix = {}) const;

private:
  struct entry {
    std::weak_ptr<cell> one;
    std::weak_ptr<histogram> many;
    std::shared_ptr<void> retained; ///< Set in a permanent family
  };
  struct group {
    family what;
    std::map<label_list, entry> members;
  };
  mutable std::mutex mutex_;
  mutable std::map<std::string_view, group> all_;
};

/// Records its own lifetime in a histogram.
class scoped_timer {
public:
  explicit scoped_timer(histogram& durations) : durations_(durations) {}
  scoped_timer(const scoped_timer&) = delete;
  scoped_timer& operator=(const scoped_timer&) = delete;
  ~scoped_timer() {
    durations_.observe(std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count());
  }

private:
  histogram& durations_;
  std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

} // namespace troupe::actors::metrics
