#include "net/nftables/script.hpp"
#include "net/nftables/affinity.hpp"
#include "policies/text/address.hpp"
#include <fmt/format.h>

namespace troupe::net::nftables {

namespace {

using policies::services::to_text;

/// (map, key) → value; the value of a set's element is empty.
using elements = std::map<std::pair<std::string, std::string>, std::string>;

void add_elements(elements& out, const frontend& f, const balance& b) {
  std::string_view proto = f.udp ? "udp" : "tcp";
  auto node_port = f.is_node_port();
  auto key = node_port ? fmt::format("{}", f.port) : fmt::format("{} . {}", to_text(f.address), f.port);
  // The rule for clients inside shares the address with one for all: that one has the entry.
  if (b.sticky_seconds > 0 && !f.inside) {
    const auto maps = client_maps{f, b.sticky_seconds}.name();
    out[{fmt::format("{}_{}", node_port ? "nst" : "st", proto), key}] =
        "goto " + (f.address.v6 ? "learn_" + maps : learn_chain_name(f.udp, b.sticky_seconds));
    if (f.address.v6) out[{fmt::format("{}_{}", node_port ? "nrc" : "rc", proto), key}] = "jump recall_" + maps;
  }
  if (b.sources) {
    out[{fmt::format("guarded_{}", proto), key}] = "";
    for (auto [first, last] : *b.sources)
      out[{fmt::format("allowed_{}", proto),
           fmt::format("{} . {}", key, first == last ? to_text(first) : to_text(first) + "-" + to_text(last))}] = "";
  }
  if (b.endpoints.empty()) {
    if (!f.inside)
      out[{fmt::format("{}_{}", node_port ? "nonp" : "no", proto), key}] = b.drop_when_empty ? "drop" : "goto refuse";
    return;
  }
  auto map = node_port ? (f.inside ? "inp" : "np") : (f.inside ? "in" : "svc");
  out[{fmt::format("{}_{}", map, proto), key}] = "goto " + chain_name(f, b);
  auto slot = f.inside ? 32768u : 0u;
  for (auto& e : b.endpoints)
    out[{fmt::format("{}_{}", node_port ? "npep" : "ep", proto), fmt::format("{} . {}", key, slot++)}] =
        fmt::format("{} . {}", to_text(e.address), e.port);
}

std::string hairpin(const ip_address& a) { return fmt::format("{0} . {0}", to_text(a)); }

elements elements_of(const std::map<frontend, balance>& fronts, const std::vector<ip_address>& hairpins,
                     const std::vector<ip_address>& outlying) {
  elements out;
  for (auto a : outlying)
    out[{"vips", to_text(a)}] = "";
  for (auto& [f, b] : fronts)
    add_elements(out, f, b);
  for (auto a : hairpins)
    out[{"hairpin", hairpin(a)}] = "";
  return out;
}

enum class verb { add, remove };

/// One command per map, with all of its elements.
std::string commands(const table_config& c, verb v, elements::const_iterator from, elements::const_iterator to) {
  std::string out;
  for (; from != to;) {
    auto& map = from->first.first;
    out +=
        fmt::format("{} element {} {} {} {{ ", v == verb::add ? "add" : "delete", keyword_of(c.family()), c.table, map);
    for (bool first = true; from != to && from->first.first == map; ++from, first = false) {
      if (!first) out += ", ";
      out += from->first.second;
      if (v == verb::add && !from->second.empty()) out += " : " + from->second;
    }
    out += " }\n";
  }
  return out;
}

std::string missing_chains(const table_config& c, const std::map<frontend, balance>& fronts,
                           std::set<std::string>& known) {
  std::string out;
  for (auto& [f, b] : fronts) {
    if (b.sticky_seconds > 0 && !f.inside && !f.address.v6 &&
        known.insert(learn_chain_name(f.udp, b.sticky_seconds)).second)
      out += add_learn_chain(c.table, f.udp, b.sticky_seconds);
    if (!b.endpoints.empty() && known.insert(chain_name(f, b)).second) out += add_chain(c.table, f, b);
  }
  return out;
}

/// Returns the commands of `action` for each of the maps that `frontends` need and `others` do not.
std::string for_own_client_maps(const table_config& c, const std::map<frontend, balance>& frontends,
                                const std::map<frontend, balance>& others,
                                std::string (client_maps::*action)(std::string_view) const) {
  std::string out;
  const auto shared = client_maps_of(others);
  for (const auto& maps : client_maps_of(frontends))
    if (!shared.contains(maps)) out += (maps.*action)(c.table);
  return out;
}

} // namespace

change part_of(change all, ip_family family) {
  const auto is_other = [family](const ip_address& address) { return address.family() != family; };
  for (auto* frontends : {&all.removed, &all.added})
    std::erase_if(*frontends, [&](const auto& each) { return is_other(each.first.address); });
  for (auto* addresses : {&all.hairpins_removed, &all.hairpins_added, &all.outlying_removed, &all.outlying_added})
    std::erase_if(*addresses, is_other);
  return all;
}

std::string script_writer::apply(const change& c) {
  auto before = elements_of(c.removed, c.hairpins_removed, c.outlying_removed),
       after = elements_of(c.added, c.hairpins_added, c.outlying_added);
  for (auto at = before.begin(); at != before.end();) {
    auto same = after.find(at->first);
    if (same != after.end() && same->second == at->second) {
      after.erase(same);
      at = before.erase(at);
    } else {
      ++at;
    }
  }
  return missing_chains(config_, c.added, chains_) +
         for_own_client_maps(config_, c.added, c.removed, &client_maps::create) +
         commands(config_, verb::remove, before.begin(), before.end()) +
         commands(config_, verb::add, after.begin(), after.end()) +
         for_own_client_maps(config_, c.removed, c.added, &client_maps::destroy);
}

std::vector<std::string> script_writer::replace(const change& all, std::size_t elements_max) {
  chains_.clear();
  // The first transaction has all chains; a verdict may come before its endpoints for the time of a few transactions.
  std::vector<std::string> out{fresh_table(config_) + missing_chains(config_, all.added, chains_) +
                               for_own_client_maps(config_, all.added, {}, &client_maps::create)};
  auto content = elements_of(all.added, all.hairpins_added, all.outlying_added);
  if (content.size() > elements_max) {
    // DNS must not wait for a later transaction.
    constexpr std::uint16_t dns_port = 53;
    elements urgent;
    for (const auto& [f, b] : all.added)
      if (f.port == dns_port && urgent.size() + b.endpoints.size() < elements_max) add_elements(urgent, f, b);
    out.back() += commands(config_, verb::add, urgent.begin(), urgent.end());
    for (const auto& each : urgent) content.erase(each.first);
  }
  std::size_t left = elements_max;
  for (auto at = content.cbegin(); at != content.cend();) {
    if (left == 0) {
      out.emplace_back();
      left = elements_max;
    }
    auto end = at;
    for (; end != content.cend() && left > 0; ++end)
      --left;
    out.back() += commands(config_, verb::add, at, end);
    at = end;
  }
  return out;
}

} // namespace troupe::net::nftables
