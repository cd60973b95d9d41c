#pragma once
#include "actors/runtime/interface/image_reserve.hpp"
#include "net/process/fd.hpp"
#include "policies/text/error.hpp"
#include <atomic>
#include <stop_token>

namespace troupe::actors::runtime {

/// The defaults are far above the layers of GPU and model images. On most disks, the reserve is reached first.
struct layer_limits {
  std::uint64_t bytes = std::uint64_t{512} << 30, entries = 10'000'000;
};

/// Stops the unpacking of one image when it is canceled, or before it uses the disk's reserve. Thread safe.
class unpack_guard {
public:
  /// `store` is the directory of the image store, which must exist.
  explicit unpack_guard(const std::string& store, std::stop_token stop = {}, layer_limits limits = {});

  [[nodiscard]] const std::stop_token& stop() const { return stop_; }
  /// Whether a limit or the reserve has stopped a layer.
  [[nodiscard]] bool was_exceeded() const { return was_exceeded_; }

  /// Counts what one layer or archive unpacks. One thread at a time may use it.
  class meter {
  public:
    explicit meter(unpack_guard& guard) : guard_(guard) {}

    /// Call this before writing the bytes. After a failure, every call fails.
    [[nodiscard]] error_or<> add(std::uint64_t bytes, std::uint64_t entries = 0);
    /// libarchive replaces the errors that pass through it. This returns the original one.
    [[nodiscard]] error_or<> explain(const error_or<>& outcome) const { return status_ ? outcome : status_; }

  private:
    unpack_guard& guard_;
    std::uint64_t bytes_ = 0, entries_ = 0;
    error_or<> status_;
  };

private:
  [[nodiscard]] error_or<> check_layer(std::uint64_t bytes, std::uint64_t entries) const;
  [[nodiscard]] error_or<> add_to_image(std::uint64_t bytes);

  net::process::fd directory_; ///< A path would not work on the thread that unpacks in its own root directory.
  image_reserve reserve_;
  std::stop_token stop_;
  layer_limits limits_;
  std::atomic<std::uint64_t> image_bytes_{0};
  std::atomic<bool> was_exceeded_{false};
};

} // namespace troupe::actors::runtime
