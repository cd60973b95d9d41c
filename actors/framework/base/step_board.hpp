#pragma once
#include "actors/framework/base/memory.hpp"
#include "policies/framework/tracing/slow_requests.hpp"
#include "policies/framework/tracing/steps.hpp"
#include <array>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

namespace troupe::actors {

/// What has happened to the objects of a process lately: components note it as it happens, in some hundred nanoseconds
/// and without knowing whether anybody will ever ask. Thread safe. The oldest steps go first; those of one object are
/// all in one of many rings, so that one that changes all the time pushes out few others.
class step_board {
public:
  /// `key` is that of the object in the store. Leases and events are not kept: there are too many of them. The same
  /// again, with nothing else noted of the object between, is left out.
  void note(std::string_view key, api::time_point at, policies::inspection::stage what, std::int64_t revision,
            std::string_view who, std::string_view detail);
  /// Oldest first.
  [[nodiscard]] std::vector<policies::inspection::noted_step> of(std::string_view key) const;

  void note_slow_request(policies::inspection::slow_request request);
  /// The latest slow requests of this process's API server, newest first.
  [[nodiscard]] api::json::array slow_requests(api::time_point now) const;

  static constexpr std::size_t rings_count = 64, ring_size = 512;
  static constexpr std::size_t detail_bytes_max = 256;

private:
  /// Two texts that hardly ever need memory of their own. Pieces that live on among those of a burst of work would keep
  /// its pages from going back.
  class texts {
  public:
    void set(std::string_view who, std::string_view detail);
    [[nodiscard]] std::string_view who() const { return {begin(), who_}; }
    [[nodiscard]] std::string_view detail() const { return {begin() + who_, detail_}; }

  private:
    [[nodiscard]] const char* begin() const { return far_ ? far_.get() : near_.data(); }
    std::array<char, 52> near_{};
    std::uint16_t who_ = 0, detail_ = 0;
    std::unique_ptr<char[]> far_; ///< of what is longer than `near_`
  };
  struct slot {
    std::size_t object = 0; ///< hash of its key
    api::time_point at;
    std::int64_t revision = 0;
    texts said;
    policies::inspection::stage what{};
  };
  struct ring {
    mutable std::mutex mutex;
    std::vector<slot> slots; ///< grows up to `ring_size`
    std::size_t next = 0;    ///< the oldest one
    [[nodiscard]] const slot& newest(std::size_t back) const;
  };
  std::array<ring, rings_count> rings_;
  mutable std::mutex slow_mutex_;
  policies::inspection::slow_request_log slow_;
  memory_account memory_{"timelines"};
};

} // namespace troupe::actors
