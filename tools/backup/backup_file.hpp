#pragma once
#include "actors/backup/whole_file.hpp"
#include "policies/text/error.hpp"
#include "tools/bench/progress.hpp"
#include <cstdint>
#include <fmt/format.h>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::tools::backup {

using actors::backup::read_from;
using actors::backup::whole_file;

/// Reads a backup from its first to its last byte and compares all checksums. `look` sees each entry and may be null.
/// The error is a sentence with the name of the file.
[[nodiscard]] error_or<storage::backup::summary>
verify(const std::string& path, const std::function<void(const storage::backup::entry&)>& look = {});

/// Tells on a terminal how far a walk over many keys is.
class key_progress {
public:
  /// "checked", "restored"
  explicit key_progress(std::string done) : done_(std::move(done)) {}
  void one_more() {
    constexpr std::uint64_t step = 4096;
    if (++keys_ % step == 0) line_.say(fmt::format("{} keys {}", keys_, done_));
  }

private:
  bench::progress line_;
  std::string done_;
  std::uint64_t keys_ = 0;
};

/// Returns the newest cluster backup among the file `names` that `is_intact` accepts. It fails if they belong to
/// several clusters or lineages, because the newest one may then come from a test restore. An empty `lineage` selects
/// all.
[[nodiscard]] error_or<std::string> choose_backup_file(const std::vector<std::string>& names, std::string_view lineage,
                                                       const std::function<bool(const std::string&)>& is_intact);

} // namespace troupe::tools::backup
