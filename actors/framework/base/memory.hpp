#pragma once
#include "policies/framework/capacity/pressure.hpp"
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors {

class type_usage;

/// The memory that a host may use, and the size of its API objects. Get it from `environment::memory`. Thread safe.
class memory_budget {
public:
  using pressure_level = policies::capacity::pressure;
  using restriction_list = std::shared_ptr<const std::vector<policies::capacity::restriction>>;

  /// Tests and simulations have this limit unless they set another.
  static constexpr std::uint64_t default_limit = std::uint64_t{8} << 30;

  /// In bytes. It follows the cgroup's limit while the process runs.
  [[nodiscard]] std::uint64_t limit() const noexcept { return limit_; }
  /// Where the limit comes from: "setting", "cgroup", "host" or "default".
  [[nodiscard]] std::string source() const;
  /// Returns a size for a buffer: the limit divided by `divisor`, clamped to the range from `least` to `most`.
  [[nodiscard]] std::size_t share(std::size_t divisor, std::size_t least, std::size_t most) const noexcept;
  /// The latest measurement in bytes, or 0 if there is none.
  [[nodiscard]] std::uint64_t used() const noexcept { return used_; }
  /// Of this host's memory. Above `none`, keep as little in memory as you can.
  [[nodiscard]] pressure_level pressure() const noexcept { return pressure_; }
  [[nodiscard]] bool controllers_paused() const noexcept { return paused_; }
  /// The limits that this host or another API server is close to. Null if there are none.
  [[nodiscard]] restriction_list restrictions() const;
  [[nodiscard]] policies::capacity::memory_reading reading() const noexcept { return {limit_, used_, cache_limit_}; }
  /// The resource types that this host does not follow, because they do not fit. See `cache_guard`.
  [[nodiscard]] std::vector<std::string> suspended_types() const;
  [[nodiscard]] bool has_suspended_types() const noexcept { return has_suspended_; }
  [[nodiscard]] bool is_suspended(const std::string& type) const;

  /// The sums over all `type_usage` objects.
  [[nodiscard]] policies::capacity::data_size data() const;
  [[nodiscard]] policies::capacity::namespace_sizes data_by_namespace() const;
  [[nodiscard]] policies::capacity::data_size data_of(std::string_view type, std::string_view ns) const;

  void set_limit(std::uint64_t bytes, std::string source);
  void set_used(std::uint64_t bytes, pressure_level level) noexcept;
  void set_controllers_paused(bool paused) noexcept { paused_ = paused; }
  void set_cache_limit(std::uint64_t bytes) noexcept { cache_limit_ = bytes; }
  void set_restrictions(restriction_list list);
  /// Calls `wake` once, on any thread, after objects of about `bytes` were added. It replaces the previous callback.
  void on_growth(std::int64_t bytes, std::function<void()> wake);
  void count_growth(std::int64_t bytes);

private:
  friend class type_usage;
  friend class cache_guard;

  std::atomic<std::uint64_t> limit_{default_limit}, used_{0}, cache_limit_{default_limit};
  std::atomic<pressure_level> pressure_{pressure_level::none};
  std::atomic<bool> paused_{false}, restricted_{false}, has_suspended_{false};
  std::atomic<std::int64_t> until_wake_{0};
  mutable std::mutex mutex_;
  std::string source_ = "default";
  restriction_list restrictions_;
  std::function<void()> wake_;
  std::vector<const type_usage*> types_;
  std::multiset<std::string> suspended_;
};

/// Keeps a watch cache or an informer within the budget. If its objects are not admitted, the owner suspends the type:
/// it stops following changes, and later tries to load the type again.
class cache_guard {
public:
  using instant = std::chrono::steady_clock::time_point;

  cache_guard() = default;
  ~cache_guard() { resume(); }
  cache_guard(const cache_guard&) = delete;
  cache_guard& operator=(const cache_guard&) = delete;

  /// Without a budget, everything is admitted.
  void attach(std::shared_ptr<memory_budget> budget, std::string type);
  /// See `cache_allowance` for these three.
  [[nodiscard]] bool admits(std::size_t bytes);
  void begin_load(std::size_t held_bytes, instant now);
  [[nodiscard]] bool admits_load(std::size_t loaded_bytes);
  /// Call it only after a rejection. Returns the delay until the next load.
  [[nodiscard]] std::chrono::nanoseconds suspend(instant now);
  /// If another guard has suspended the type, keeps it suspended until this one resumes too.
  void share_suspension();
  void resume();
  [[nodiscard]] bool is_suspended() const { return is_suspended_; }

private:
  std::shared_ptr<memory_budget> budget_;
  std::string type_;
  policies::capacity::cache_allowance allowance_;
  instant load_began_{};
  bool is_suspended_ = false;
};

/// Counts the current objects of one resource type by namespace, for admission. The type's watch cache owns it.
class type_usage {
public:
  type_usage(std::shared_ptr<memory_budget> budget, std::string type);
  ~type_usage();
  type_usage(const type_usage&) = delete;
  type_usage& operator=(const type_usage&) = delete;

  /// `resident` is whether the object's body is in memory.
  void add(std::string_view ns, std::size_t stored_bytes, bool resident);
  /// Takes the arguments with which the object was added.
  void remove(std::string_view ns, std::size_t stored_bytes, bool resident);
  void clear();

private:
  friend class memory_budget;
  void change(std::string_view ns, const policies::capacity::data_size& difference);

  std::shared_ptr<memory_budget> budget_;
  std::string type_;
  mutable std::mutex mutex_;
  policies::capacity::data_size total_;
  policies::capacity::namespace_sizes namespaces_;
};

/// The memory that one owner holds, as `troupe inspect` shows it.
struct memory_entry {
  std::string owner; ///< Such as "watch_cache", "watch_history" or "store"
  std::string type;  ///< A resource type such as "deployments.apps", or empty
  std::int64_t bytes = 0, items = 0;
};

/// Reports an owner's memory for as long as it exists. Only its creation and destruction take a lock, and any thread
/// can update it. Accounts belong to the process, which simulated hosts share, so no decision may depend on them.
class memory_account {
public:
  /// Reports nothing.
  memory_account() = default;
  explicit memory_account(std::string owner, std::string type = {});

  void set(std::size_t bytes, std::size_t items = 0) const noexcept;
  void add(std::int64_t bytes, std::int64_t items = 0) const noexcept;

  struct counters;

private:
  std::shared_ptr<counters> counters_;
};

/// Returns the sums of the process's accounts, sorted by owner and type.
[[nodiscard]] std::vector<memory_entry> memory_accounts();

} // namespace troupe::actors
