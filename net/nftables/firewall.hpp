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

/// Has packets between ports of one bridge pass the packet filter, in the calling thread's network namespace: else a
/// pod that reaches its neighbour through a service address gets the answer around the translation of addresses. Loads
/// the kernel module that does it. Answers what is wrong and which command helps; empty: nothing. Blocks.
[[nodiscard]] std::string filter_bridges();

/// What to say where the module is not there; `error` is that of modprobe, empty if that is not installed.
[[nodiscard]] std::string bridge_filter_advice(std::string_view error);

} // namespace troupe::net::nftables
