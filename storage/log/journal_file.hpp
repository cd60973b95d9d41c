#pragma once
#include "storage/engine/error.hpp"
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::storage::log {

/// A file that is written at known places and read by others meanwhile. It stays readable after its name is gone, until
/// the last who holds it lets go.
class journal_file {
public:
  /// Makes a file with this beginning and zeros behind it up to `bytes`, their space reserved where the file system
  /// can do that. After a crash it is there whole or not at all.
  [[nodiscard]] static engine::result<std::shared_ptr<journal_file>> create(const std::string& path,
                                                                            std::string_view beginning,
                                                                            std::uint64_t bytes);
  [[nodiscard]] static engine::result<std::shared_ptr<journal_file>> open(const std::string& path);
  journal_file(const journal_file&) = delete;
  ~journal_file();

  /// Short writes lead to zeros behind them: to replace what was written costs a sync nothing but the data, while for
  /// space that was only reserved the file system has to note, with each sync, what is in use by now.
  [[nodiscard]] engine::result<void> write(std::uint64_t at, std::string_view bytes);
  /// Everything written so far is durable.
  [[nodiscard]] engine::result<void> sync();
  [[nodiscard]] engine::result<std::string> read(std::uint64_t at, std::size_t bytes) const;
  /// Without the zeros at its end.
  [[nodiscard]] engine::result<std::string> read_all() const;
  /// Makes zeros of everything behind `end`, durably. Where their space can't be reserved again the file ends there.
  [[nodiscard]] engine::result<void> clear_from(std::uint64_t end);
  /// Returns 0 if it is unknown.
  [[nodiscard]] std::uint64_t inode() const;
  /// With its zeros.
  [[nodiscard]] std::uint64_t size() const noexcept { return size_; }

private:
  journal_file(std::string path, int fd, std::uint64_t size) : path_(std::move(path)), fd_(fd), size_(size) {}

  [[nodiscard]] engine::result<void> put(std::uint64_t at, std::string_view bytes) const;

  std::string path_;
  int fd_;
  std::uint64_t size_;
  std::uint64_t written_ = 0; ///< what lies before it is more than reserved
};

} // namespace troupe::storage::log
