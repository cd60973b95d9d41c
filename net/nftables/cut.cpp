#include "net/nftables/cut.hpp"
#include "net/nftables/ruleset.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::net::nftables {

namespace {

std::string table(std::string_view instance, std::uint64_t number) {
  return fmt::format("troupe-{}-cut-{}", instance, number);
}

} // namespace

std::string mend(std::string_view instance, std::uint64_t number) { return no_table(table(instance, number)); }

std::string mend_all(std::string_view instance, std::string_view tables) {
  constexpr std::string_view family = "table ip ";
  const auto ours = fmt::format("{}troupe-{}-cut-", family, instance);
  std::string out;
  for (const auto line : text::split(tables, '\n'))
    if (line.starts_with(ours)) out += no_table(line.substr(family.size()));
  return out;
}

std::string cut(std::string_view instance, std::uint64_t number, const std::vector<std::string>& others, ways lost,
                std::chrono::milliseconds time, std::uint32_t percent) {
  std::string elements;
  for (auto& o : others) elements += fmt::format("{}{} timeout {}ms", elements.empty() ? "" : ", ", o, time.count());
  const auto drop = percent < 100 ? fmt::format("numgen random mod 100 < {} drop", percent) : std::string("drop");
  // Before the filter follows connections: they must not learn of what is lost.
  auto out = mend(instance, number) +
             fmt::format("table ip {0} {{\n"
                         "  set gone {{ type ipv4_addr; flags interval, timeout; elements = {{ {1} }}; }}\n"
                         "  chain sent {{ type filter hook output priority raw; ip daddr @gone {2}; }}\n"
                         "  chain passed {{ type filter hook forward priority filter; ip daddr @gone {2}; }}\n",
                         table(instance, number), elements, drop);
  if (lost == ways::both)
    out += fmt::format("  chain came {{ type filter hook prerouting priority raw; ip saddr @gone {}; }}\n", drop);
  return out + "}\n";
}

} // namespace troupe::net::nftables
