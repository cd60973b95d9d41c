#pragma once
#include <atomic>
#include <memory>
#include <optional>
#include <source_location>
#include <stdexcept>
#include <string>
#include <string_view>

namespace troupe {

/// A bug in Troupe. It stops the actor that detects it, and is reported as a health problem.
class invariant_violation : public std::logic_error {
public:
  using std::logic_error::logic_error;
};

/// Remembers a violation, so that it fails a test or a simulation run even if the process recovers from it.
class violation_record {
public:
  static void add(const std::string& message) {
    std::shared_ptr<std::string> none;
    first_.compare_exchange_strong(none, std::make_shared<std::string>(message));
  }

  /// Returns the first violation since the previous call. A test that causes one on purpose must call this.
  [[nodiscard]] static std::optional<std::string> take() {
    const auto message = first_.exchange(nullptr);
    return message ? std::optional(*message) : std::nullopt;
  }

private:
  static inline std::atomic<std::shared_ptr<std::string>> first_;
};

/// Fails an invariant. Call it directly if the message has values that are costly to format.
[[noreturn, gnu::cold]] inline void invariant_failed(std::string_view expectation,
                                                     std::source_location where = std::source_location::current()) {
  const std::string_view path = where.file_name();
  const auto message = "invariant violated at " + std::string(path.substr(path.rfind('/') + 1)) + ":" +
                       std::to_string(where.line()) + ": " + std::string(expectation);
  violation_record::add(message);
  throw invariant_violation(message);
}

/// Throws `invariant_violation` unless `condition` is true, in release builds too. Use it only for conditions that no
/// input, peer or disk failure can cause. Those need an error or a health problem.
inline void invariant(bool condition, std::string_view expectation,
                      std::source_location where = std::source_location::current()) {
  if (!condition) [[unlikely]]
    invariant_failed(expectation, where);
}

} // namespace troupe
