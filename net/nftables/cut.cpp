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

std::string mend(std::string_view instance, std::uint64_t number) {
  return fmt::format("add table inet {0}\ndelete table inet {0}\n", table(instance, number));
}

std::string mend_all(std::string_view instance, std::string_view tables) {
  const auto ours = fmt::format(" troupe-{}-cut-", instance);
  std::string out;
  for (const auto line : text::split(tables, '\n'))
    if (line.starts_with("table ") && line.find(ours) != line.npos) out += fmt::format("add {0}\ndelete {0}\n", line);
  return out;
}

std::string cut(std::string_view instance, std::uint64_t number, const std::vector<std::string>& others, ways lost,
                std::chrono::milliseconds time, std::uint32_t percent) {
  std::map<ip_family, std::vector<std::string>> elements;
  for (auto& o : others) elements[text::family_of(o)].push_back(fmt::format("{} timeout {}ms", o, time.count()));
  const auto drop = percent < 100 ? fmt::format("numgen random mod 100 < {} drop", percent) : std::string("drop");
  auto out = mend(instance, number) + fmt::format("table inet {} {{\n", table(instance, number));
  // Before the filter follows connections: they must not learn of what is lost.
  for (const auto& [family, list] : elements) {
    const auto ip = keyword_of(family);
    out += fmt::format("  set gone_{0} {{ type {1}; flags interval, timeout; elements = {{ {2} }}; }}\n"
                       "  chain sent_{0} {{ type filter hook output priority raw; {0} daddr @gone_{0} {3}; }}\n"
                       "  chain passed_{0} {{ type filter hook forward priority filter; {0} daddr @gone_{0} {3}; }}\n",
                       ip, address_type_of(family), text::join(list, ", "), drop);
    if (lost == ways::both)
      out += fmt::format("  chain came_{0} {{ type filter hook prerouting priority raw; {0} saddr @gone_{0} {1}; }}\n",
                         ip, drop);
  }
  return out + "}\n";
}

} // namespace troupe::net::nftables
