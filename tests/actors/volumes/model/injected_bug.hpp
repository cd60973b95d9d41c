#pragma once
#include "policies/framework/invariant.hpp"
#include "policies/framework/mutations.hpp"
#include <random>

namespace troupe::actors::backup {

/// Runs a model with an injected bug on successive seeds. Returns the first violation that the product asserts, or an
/// empty string.
template <class Run> std::string first_violation_with(policies::mutations::bug bug, Run run) {
  struct injection {
    explicit injection(policies::mutations::bug injected) { policies::mutations::switched_on = injected; }
    injection(const injection&) = delete;
    injection& operator=(const injection&) = delete;
    ~injection() { policies::mutations::switched_on = policies::mutations::bug::none; }
  };
  const injection active(bug);
  try {
    for (std::uint64_t seed = 1; seed <= 500; ++seed)
      run(std::mt19937_64(seed));
  } catch (const invariant_violation&) {
    return violation_record::take().value();
  }
  return {};
}

} // namespace troupe::actors::backup
