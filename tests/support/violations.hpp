#pragma once
#include "policies/framework/invariant.hpp"
#include <gmock/gmock.h>

namespace troupe::tests {

/// Returns the message of the invariant that `action` violates, or an empty string. The violation does not fail the
/// test.
template <class Action> std::string violation_of(const Action& action) {
  try {
    action();
  } catch (const invariant_violation& error) {
    return violation_record::take().value_or(error.what());
  }
  return {};
}

} // namespace troupe::tests
