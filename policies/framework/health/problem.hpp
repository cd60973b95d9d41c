#pragma once
#include "policies/framework/health/problem_kind.hpp"
#include <cstdint>
#include <string>

namespace troupe::policies::health {

using std::chrono::seconds;

/// A problem as text. It can come from a node whose release has another catalog.
struct problem_text {
  std::string reason;
  std::string subject; ///< What is affected. An object is "pods/default/web" or "nodes/a", and a type is "pods".
  std::string cause;   ///< What failed and why. It must not contain secret data.
  std::string fix;     ///< What the administrator can do.
  bool warning = false;
};

/// A failure that an administrator must learn of, and that no caller receives as an error.
struct problem : problem_text {
  problem(const problem_kind& entry, std::string_view affected, std::string_view message)
      : problem_text{entry.reason, std::string(affected), std::string(message), entry.fix, entry.warning}, kind(entry) {
    constexpr std::string_view placeholder = "NAME";
    if (const auto at = fix.find(placeholder); at != std::string::npos)
      fix.replace(at, placeholder.size(), affected.substr(affected.find('/') + 1));
  }

  problem_kind kind;
};

/// A problem as a node lists it.
struct listed_problem : problem_text {
  std::string node;
  std::string actor;           ///< The name of the actor that reported it.
  bool ongoing = true;         ///< False for a past incident.
  std::uint64_t count = 1;     ///< How often it was reported.
  std::chrono::seconds age{0}; ///< The time since it was first reported.
};

} // namespace troupe::policies::health
