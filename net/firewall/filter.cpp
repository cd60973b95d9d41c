#include "net/firewall/filter.hpp"
#include "net/nftables/syntax.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::net::firewall {

namespace {

class packet_trace {
public:
  packet_trace(const filter& all, const packet& sample) : filter_(all), packet_(sample) {}

  /// Returns accept, drop or leave.
  verdict_kind run(const chain& current) { // NOLINT(misc-no-recursion): Each chain runs once.
    const auto [known, is_new] = results_.try_emplace(&current, verdict_kind::leave);
    if (!is_new) return known->second;
    for (const auto& each : current.rules) {
      if (!matches(each)) continue;
      auto result = each.result.kind;
      if (!each.result.chain.empty()) {
        const auto target = filter_.chains.find(each.result.chain);
        result = target == filter_.chains.end() ? verdict_kind::leave : run(target->second);
      }
      const bool continues = result == verdict_kind::leave && each.result.kind == verdict_kind::jump;
      if (!continues && !(each.is_opaque && result == verdict_kind::drop)) return known->second = result;
    }
    return verdict_kind::leave;
  }

private:
  [[nodiscard]] bool matches(const rule& one) const {
    return std::ranges::all_of(one.conditions, [this](const match& condition) {
      const auto found = packet_.find(condition.left.id);
      return found != packet_.end() && condition.holds_for(found->second);
    });
  }

  const filter& filter_;
  const packet& packet_;
  std::map<const chain*, verdict_kind> results_;
};

} // namespace

bool filter::covers(ip_family family) const {
  return table.family == nftables::table_family::inet || table.family == nftables::table_family_of(family);
}

std::string filter::describe(const std::string& chain_name) const {
  if (is_legacy)
    return fmt::format("the chain {} of the table {} of {}tables-legacy", chain_name, table.name,
                       covers(ip_family::ipv6) ? "ip6" : "ip");
  return fmt::format("the chain {} of the table {}", chain_name, to_text(table));
}

bool drops(const filter& all, const chain& base, const packet& sample) {
  const auto result = packet_trace(all, sample).run(base);
  return result == verdict_kind::drop || (result == verdict_kind::leave && base.drops);
}

} // namespace troupe::net::firewall
