#pragma once
#include <algorithm>
#include <cstring>
#include <string>
#include <string_view>

namespace troupe::text {

/// Appends many small pieces to a string, without a library call for each. The string has spare bytes at its end
/// until the appender is destroyed, so nothing else may use it meanwhile.
class appender {
public:
  explicit appender(std::string& out) : out_(out), at_(out.data() + out.size()), end_(at_) {}
  ~appender() { out_.resize(size()); }
  appender(const appender&) = delete;
  appender& operator=(const appender&) = delete;

  [[nodiscard]] std::size_t size() const noexcept { return static_cast<std::size_t>(at_ - out_.data()); }
  [[nodiscard]] char* data() noexcept { return out_.data(); }
  [[nodiscard]] char back() const noexcept { return at_[-1]; }

  /// Returns the end of the text, where the caller may write `bytes`. Earlier pointers become invalid.
  [[nodiscard]] char* reserve(std::size_t bytes) {
    if (static_cast<std::size_t>(end_ - at_) < bytes) grow(bytes);
    return at_;
  }
  /// Sets the end of the text.
  void commit(char* end) noexcept { at_ = end; }

  void operator+=(char c) {
    char* const to = reserve(1);
    *to = c;
    at_ = to + 1;
  }
  void operator+=(std::string_view piece) { at_ = std::copy(piece.begin(), piece.end(), reserve(piece.size())); }

private:
  [[gnu::noinline]] void grow(std::size_t bytes) {
    constexpr std::size_t spare = 1000;
    const auto used = size(), needed = used + bytes;
    out_.resize(needed <= out_.capacity() ? std::min(needed + spare, out_.capacity()) : needed + spare);
    at_ = out_.data() + used;
    end_ = out_.data() + out_.size();
  }

  std::string& out_;
  char* at_;
  char* end_;
};

} // namespace troupe::text
