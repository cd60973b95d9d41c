#pragma once
#include "policies/text/error.hpp"
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors::runtime {

/// The next bytes of something, valid until the next call; none at its end. Blocks.
using block_source = std::function<error_or<std::string_view>()>;

/// A file whose digest is found wrong at its end; an empty digest is not checked.
[[nodiscard]] error_or<block_source> blocks_of_file(const std::string& path, const std::string& digest);

/// The plain bytes of a gzip file, also one of several parts.
[[nodiscard]] block_source unzipped(block_source packed);

/// Blocks on their way from a thread that fills them to one that uses them, a few at a time: neither waits for the
/// other while both have work.
class block_pipe {
public:
  static constexpr std::size_t block_size = std::size_t{256} * 1024;

  /// Room for the next block; none if nobody reads any more.
  [[nodiscard]] std::span<char> room();
  /// So many bytes of it are filled.
  void push(std::size_t size);
  /// The last call of the writer; an error ends the reader's work.
  void finish(error_or<> outcome = {});

  /// The reader's side: as a block source.
  [[nodiscard]] error_or<std::string_view> next();
  /// The last call of the reader.
  void abandon();

private:
  struct block {
    std::unique_ptr<char[]> bytes;
    std::size_t size = 0;
  };
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<block> ring_{16};
  std::uint64_t written_ = 0, taken_ = 0; ///< blocks; the one before `taken_` is in the reader's hands
  bool finished_ = false, abandoned_ = false;
  error_or<> outcome_;
};

} // namespace troupe::actors::runtime
