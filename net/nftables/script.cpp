#include "net/nftables/script.hpp"
#include "net/nftables/affinity.hpp"

namespace troupe::net::nftables {

namespace {

/// The key has the name of the set, and the first and last key of the element.
using elements = std::map<std::tuple<std::string, values, values>, element>;

void put(elements& out, std::string set, element added) {
  auto key = std::tuple(std::move(set), added.key, added.last);
  out.insert_or_assign(std::move(key), std::move(added));
}

values extended(values key, const value& part) {
  key.push_back(part);
  return key;
}

void put_frontend(elements& out, const frontend& f, const balance& b) {
  const bool node_port = f.is_node_port();
  const auto key = extended(node_port ? values{} : values{value::of(f.address)}, value::port(f.port));
  const auto map = [&](std::string_view by_address, std::string_view by_node_port) {
    return per_protocol(node_port ? by_node_port : by_address, f.udp);
  };
  // The rule for clients inside shares the address with one for all: that one has the entry.
  if (b.sticky_seconds > 0 && !f.inside) {
    const auto maps = client_maps{f, b.sticky_seconds}.name();
    const auto learn = f.address.v6 ? "learn_" + maps : learn_chain_name(f.udp, b.sticky_seconds);
    put(out, map("st", "nst"), {.key = key, .result = verdict::go_to(learn)});
    if (f.address.v6) put(out, map("rc", "nrc"), {.key = key, .result = verdict::jump("recall_" + maps)});
  }
  if (b.sources) {
    put(out, per_protocol("guarded", f.udp), {key});
    for (const auto& [first, last] : *b.sources)
      put(out, per_protocol("allowed", f.udp),
          {.key = extended(key, value::of(first)), .last = extended(key, value::of(last))});
  }
  if (b.endpoints.empty()) {
    if (!f.inside)
      put(out, map("no", "nonp"),
          {.key = key, .result = b.drop_when_empty ? verdict::drop() : verdict::go_to("refuse")});
    return;
  }
  put(out, f.inside ? map("in", "inp") : map("svc", "np"), {.key = key, .result = verdict::go_to(chain_name(f, b))});
  auto slot = f.inside ? inside_slots : 0;
  for (const auto& e : b.endpoints)
    put(out, map("ep", "npep"),
        {extended(key, {data_type::integer, slot++}), {value::of(e.address), value::port(e.port)}});
}

elements elements_of(const std::map<frontend, balance>& fronts, const std::vector<ip_address>& hairpins,
                     const std::vector<ip_address>& outlying) {
  elements out;
  for (const auto& address : outlying)
    put(out, "vips", element::range(address.family(), address.number()));
  for (const auto& [f, b] : fronts)
    put_frontend(out, f, b);
  for (const auto& address : hairpins)
    put(out, "hairpin", {{value::of(address), value::of(address)}});
  return out;
}

/// Returns one command per set, which is `add_elements` or `delete_elements`.
template <class Command>
transaction element_commands(const table_config& c, elements::const_iterator from, elements::const_iterator to) {
  table_writer out(c.id());
  while (from != to) {
    Command one{std::get<std::string>(from->first), {}};
    for (; from != to && std::get<std::string>(from->first) == one.set; ++from)
      one.elements.push_back(from->second);
    out.add(std::move(one));
  }
  return out.take();
}

transaction missing_chains(const table_config& c, const std::map<frontend, balance>& fronts,
                           std::set<std::string>& known) {
  transaction out;
  for (auto& [f, b] : fronts) {
    if (b.sticky_seconds > 0 && !f.inside && !f.address.v6 &&
        known.insert(learn_chain_name(f.udp, b.sticky_seconds)).second)
      out += learn_chain(c.table, f.udp, b.sticky_seconds);
    if (!b.endpoints.empty() && known.insert(chain_name(f, b)).second) out += balancing_chain(c.table, f, b);
  }
  return out;
}

/// Returns the commands of `write` for each of the maps that `frontends` need and `others` do not.
transaction for_own_client_maps(const table_config& c, const std::map<frontend, balance>& frontends,
                                const std::map<frontend, balance>& others,
                                transaction (client_maps::*write)(const std::string&) const) {
  transaction out;
  const auto shared = client_maps_of(others);
  for (const auto& maps : client_maps_of(frontends))
    if (!shared.contains(maps)) out += (maps.*write)(c.table);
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

transaction script_writer::apply(const change& c) {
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
         element_commands<delete_elements>(config_, before.begin(), before.end()) +
         element_commands<add_elements>(config_, after.begin(), after.end()) +
         for_own_client_maps(config_, c.removed, c.added, &client_maps::destroy);
}

std::vector<transaction> script_writer::replace(const change& all, std::size_t elements_max) {
  chains_.clear();
  // The first transaction has all chains; a verdict may come before its endpoints for the time of a few transactions.
  std::vector<transaction> out{fresh_table(config_) + missing_chains(config_, all.added, chains_) +
                               for_own_client_maps(config_, all.added, {}, &client_maps::create)};
  auto content = elements_of(all.added, all.hairpins_added, all.outlying_added);
  if (content.size() > elements_max) {
    // DNS must not wait for a later transaction.
    constexpr std::uint16_t dns_port = 53;
    elements urgent;
    for (const auto& [f, b] : all.added)
      if (f.port == dns_port && urgent.size() + b.endpoints.size() < elements_max) put_frontend(urgent, f, b);
    out.back() += element_commands<add_elements>(config_, urgent.begin(), urgent.end());
    for (const auto& each : urgent)
      content.erase(each.first);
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
    out.back() += element_commands<add_elements>(config_, at, end);
    at = end;
  }
  return out;
}

} // namespace troupe::net::nftables
