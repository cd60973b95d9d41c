#pragma once
#include "policies/text/error.hpp"
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::actors::kubelet {

/// The name of the file in the data directory.
inline constexpr std::string_view offline_state_file = "offline-state";

/// Stores the bytes of the offline state. All calls block, and a write is durable when it returns.
class state_disk {
public:
  using byte_sink = std::function<void(std::string_view)>;
  /// Passes content to the sink in pieces.
  using byte_source = std::function<void(const byte_sink&)>;
  /// An error ends the read.
  using byte_reader = std::function<error_or<>(std::string_view)>;

  virtual ~state_disk() = default;

  /// Returns 0 if nothing is stored.
  [[nodiscard]] virtual std::size_t size() = 0;
  [[nodiscard]] virtual error_or<> read(const byte_reader& reader) = 0;
  /// After a crash, either the old or the new content is stored.
  [[nodiscard]] virtual error_or<> replace(const byte_source& bytes) = 0;
  /// After a crash, any part of `bytes` may be stored.
  [[nodiscard]] virtual error_or<> append(const byte_source& bytes) = 0;
  [[nodiscard]] virtual error_or<> remove() = 0;
  /// Whether another process has changed or deleted the file since this object last read or wrote it.
  [[nodiscard]] virtual bool is_damaged() = 0;
};

/// Returns the file in `data_dir`. Only its owner can read it.
[[nodiscard]] std::shared_ptr<state_disk> state_file_in(const std::string& data_dir);

/// For tests and the simulation, which keep it across restarts of a host. It is not thread safe.
struct memory_state_disk final : state_disk {
  std::string content;
  std::size_t writes = 0;
  bool full = false;      ///< Makes writes fail.
  bool read_only = false; ///< Makes `remove` fail.
  bool damaged = false;

  bool is_damaged() override { return damaged; }
  std::size_t size() override { return content.size(); }
  error_or<> read(const byte_reader& reader) override { return reader(content); }
  error_or<> replace(const byte_source& bytes) override {
    if (!full) content.clear();
    damaged = damaged && full;
    return append(bytes);
  }
  error_or<> append(const byte_source& bytes) override {
    if (full) return failure("No space left on device");
    bytes([this](std::string_view piece) { content += piece; });
    ++writes;
    return {};
  }
  error_or<> remove() override {
    if (read_only) return failure("Read-only file system");
    content.clear();
    return {};
  }
};

} // namespace troupe::actors::kubelet
