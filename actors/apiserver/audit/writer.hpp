#pragma once
#include "actors/apiserver/audit/journal.hpp"
#include "actors/framework/base/spawn.hpp"
#include "policies/apiserver/audit/rotation.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::actors::audit {

/// Where the lines go; the program writes a file, tests and simulation what they like.
class line_sink {
public:
  virtual ~line_sink() = default;
  /// Whole lines. The error is a sentence.
  virtual error_or<> write(std::string_view lines, api::time_point now) = 0;
};

/// A file that only its owner can read, put aside when it is full; "-" is the standard output.
class log_file final : public line_sink {
public:
  log_file(std::string path, policies::audit::rotation keep) : path_(std::move(path)), keep_(keep) {}
  ~log_file() override;
  log_file(const log_file&) = delete;

  /// Opens it, and makes its folder where that is missing.
  error_or<> open();
  error_or<> write(std::string_view lines, api::time_point now) override;

private:
  void close();
  error_or<> put_aside(api::time_point now);
  void remove_outdated(api::time_point now);

  std::string path_;
  policies::audit::rotation keep_;
  int fd_ = -1;
  std::uint64_t size_ = 0;
};

/// Writes what waits in the journal. It may wait for a disk, so it has a thread of its own (`spawn_blocking`), and
/// nobody waits for it.
struct writer_state {
  static inline const char* name = "audit";
  using self_pointer = stateful<writer_state, writer_actor::base>*;
  explicit writer_state(self_pointer s) : self(s) {}
  void write();

  self_pointer self;
  journal_ptr from;
  std::shared_ptr<line_sink> to;
  std::uint64_t written = 0, told = 0; ///< events; of the lost ones those that the program's log tells of
  api::time_point told_at{};
};

/// `writer(self, from, to)`.
writer_actor::behavior_type writer(writer_state::self_pointer self, journal_ptr from, std::shared_ptr<line_sink> to);

} // namespace troupe::actors::audit
