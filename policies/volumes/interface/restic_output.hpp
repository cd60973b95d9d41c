#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::policies::cluster {

/// The result of one restic command.
struct restic_summary {
  std::int64_t unique_bytes{}; ///< Of `stats`, before compression
  bool found_damage = false;   ///< An index rebuild found missing or truncated files.
};

/// Collects the output of one restic command. Depending on the version and the command, a line is text or JSON.
struct restic_output {
  void read_line(std::string_view line);

  restic_summary summary{};
  std::string progress{};
  std::string messages{};      ///< The end of the other output
  bool retries_load = false;   ///< restic could not read a file of the repository, and will try again.
  bool has_host_error = false; ///< The node caused an error, so the repository may be intact.
};

} // namespace troupe::policies::cluster
