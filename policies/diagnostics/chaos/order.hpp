#pragma once
#include "policies/diagnostics/chaos/scenario.hpp"
#include "policies/text/error.hpp"

namespace troupe::policies::chaos {

/// A fault that a node of a running cluster carries out on itself, for a while.
struct order {
  fault_kind what = fault_kind::crash;
  std::uint64_t for_ms = 0;           ///< nothing of it lasts longer, whoever dies meanwhile
  std::int64_t amount_ms = 0;         ///< as in `fault`
  std::uint32_t percent = 0;          ///< of `loss`; the API has one number for all kinds, and it is in "byMs"
  std::string actor;                  ///< of `slow_actor`: the kind that is slow
  std::vector<std::string> addresses; ///< of a cut or loss: addresses and ranges (IPv4) of the others
};

inline constexpr std::uint64_t order_ms_max = 600'000;

/// Happens once, and has no duration.
[[nodiscard]] bool at_once(fault_kind k) noexcept;
/// Ways to others are closed, or bad.
[[nodiscard]] bool of_ways(fault_kind k) noexcept;

/// Takes any input: kinds that a node can carry out, within their bounds. The error is a sentence.
[[nodiscard]] error_or<order> read_order(const api::json::object& document);
[[nodiscard]] api::json::object document_of(const order& o);
/// "cut from 10.0.0.2 for 5s".
[[nodiscard]] std::string describe(const order& o);

} // namespace troupe::policies::chaos
