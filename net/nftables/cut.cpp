#include "net/nftables/cut.hpp"
#include <fmt/format.h>
#include <map>

namespace troupe::net::nftables {

namespace {

std::string cut_prefix(std::string_view instance) { return fmt::format("troupe-{}-cut-", instance); }

table_id cut_table(std::string_view instance, std::uint64_t number) {
  return {table_family::inet, cut_prefix(instance) + std::to_string(number)};
}

} // namespace

transaction mend(std::string_view instance, std::uint64_t number) { return no_table(cut_table(instance, number)); }

transaction mend_all(std::string_view instance, const std::vector<table_id>& tables) {
  transaction out;
  for (const auto& table : tables)
    if (table.name.starts_with(cut_prefix(instance))) out += no_table(table);
  return out;
}

void add_expiring_set(table_writer& out, const std::string& name, ip_family family, std::vector<interval> addresses,
                      std::chrono::milliseconds time) {
  out.add(add_set{.name = name, .key = {daddr(family)}, .has_intervals = true, .has_timeouts = true});
  add_elements members{name, {}};
  for (const auto& range : merged(std::move(addresses)))
    members.elements.emplace_back(element::range(family, range)).timeout = time;
  out.add(std::move(members));
}

match share_of_packets(std::uint32_t percent) {
  return percent < 100 ? is_not(operand::random(100), {percent, 99}) : is(operand::random(100), {0, 99});
}

error_or<transaction> cut(std::string_view instance, std::uint64_t number, const std::vector<std::string>& others,
                          ways lost, std::chrono::milliseconds time, std::uint32_t percent) {
  std::map<ip_family, std::vector<interval>> addresses;
  for (const auto& each : others) {
    if (!text::parse_ip(each) && !text::parse_cidr(each))
      return failure(fmt::format("\"{}\" is not an IP address or a CIDR", each));
    addresses[text::family_of(each)].push_back(addresses_of(each));
  }
  table_writer out(cut_table(instance, number));
  out.recreate();
  for (const auto& [family, ranges] : addresses) {
    const std::string suffix = family == ip_family::ipv6 ? "_ip6" : "_ip";
    const auto drop = [&](const char* chain, attachment base, field peer) {
      statements body{lookup{{peer}, "gone" + suffix}};
      if (percent < 100) body.emplace_back(share_of_packets(percent));
      body.emplace_back(verdict::drop());
      out.chain(chain + suffix, base, {body});
    };
    add_expiring_set(out, "gone" + suffix, family, ranges, time);
    // Before the filter follows connections: they must not learn of what is lost.
    drop("sent", {hook::output, priority_raw}, daddr(family));
    drop("passed", {hook::forward}, daddr(family));
    if (lost == ways::both) drop("came", {hook::prerouting, priority_raw}, saddr(family));
  }
  return out.take();
}

} // namespace troupe::net::nftables
