#pragma once
#include <chrono>

namespace troupe::policies::health {

/// An entry of catalog.toml.
struct problem_kind {
  const char* reason; ///< It appears in the API and as a metric label, so it must not change.
  const char* fix;    ///< "NAME" stands for the subject without its type.
  /// The problem is listed only when it is raised again this long after the first time, which suits a retry loop.
  std::chrono::seconds grace{};
  /// Set if a user's object causes the problem and only that user is affected. It then does not fail `troupe doctor`.
  bool warning = false;
};

} // namespace troupe::policies::health
