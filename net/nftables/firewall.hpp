#pragma once
#include "net/nftables/filter.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

namespace troupe::net::nftables {

struct firewall_report {
  bool changed = false;
  std::vector<std::string> closed; ///< filters that may refuse packets of pods and cannot be changed; one sentence each
};

/// What was found at the last look at the filters of nftables; nothing has to be listed again until they change.
struct firewall_memory {
  std::uint32_t generation = 0;
  passage wanted;
  std::vector<std::string> closed;
};

/// Has packets of pods accepted by all filters of this network namespace that would refuse them, with rules that carry
/// the comment "troupe-<instance>"; removes such rules where they are not needed (any more). Blocks.
[[nodiscard]] error_or<firewall_report> open_firewall(std::string_view instance, const passage& p,
                                                      firewall_memory& memory);

/// What helps where a filter of nftables lets nobody change it.
[[nodiscard]] std::string firewall_advice(std::string_view family, std::string_view table, std::string_view error,
                                          const passage& p);

} // namespace troupe::net::nftables
