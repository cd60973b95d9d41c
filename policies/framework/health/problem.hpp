#pragma once
#include <chrono>
#include <cstdint>
#include <string>

namespace troupe::policies::health {

/// A failure that an administrator must learn of, and that no caller receives as an error.
struct problem {
  std::string reason;  ///< A constant in UpperCamelCase, such as "ObjectUnreadable". It becomes a metric label.
  std::string subject; ///< What is affected. An object is "pods/default/web" or "nodes/a", and a type is "pods".
  std::string cause;   ///< What failed and why. It must not contain secret data.
  std::string fix;     ///< What the administrator can do.
  /// Set if a user's object causes the problem and only that user is affected. It then does not fail `troupe doctor`.
  bool warning = false;
};

/// A problem as a node lists it.
struct listed_problem : problem {
  std::string node;
  std::string actor;           ///< The name of the actor that reported it.
  bool ongoing = true;         ///< False for a past incident.
  std::uint64_t count = 1;     ///< How often it was reported.
  std::chrono::seconds age{0}; ///< The time since it was first reported.
};

} // namespace troupe::policies::health
