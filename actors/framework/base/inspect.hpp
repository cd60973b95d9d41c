#pragma once
#include "policies/api/json.hpp"
#include <caf/atom.hpp>
#include <caf/fwd.hpp>
#include <chrono>
#include <functional>

namespace troupe::actors {

/// Asks an actor for its state: `(inspect_atom)` is answered with a JSON object as a string. Optional: who does not
/// know the message refuses it. No secrets in it.
using inspect_atom = caf::atom_constant<caf::atom("inspect")>;

/// Makes an actor answer that question with what `describe` gives, which runs between two of its messages. The question
/// is no part of its interface, so that typed actors answer it, too.
void tell_state(caf::scheduled_actor* self, std::function<api::json::object()> describe);

[[nodiscard]] inline std::int64_t milliseconds_between(std::chrono::steady_clock::time_point from,
                                                       std::chrono::steady_clock::time_point to) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(to - from).count();
}

/// So many entries of a table are shown of a state.
inline constexpr std::size_t listed_max = 50;

/// `{"count": 4711, "first": […]}`: how many there are, and what `describe` says of the first ones.
template <class Range, class Describe> [[nodiscard]] api::json::object listed(const Range& all, Describe describe) {
  api::json::array first;
  for (auto& each : all) {
    if (first.size() >= listed_max) break;
    first.emplace_back(describe(each));
  }
  return {{"count", all.size()}, {"first", std::move(first)}};
}

} // namespace troupe::actors
