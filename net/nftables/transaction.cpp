#include "net/nftables/transaction.hpp"
#include <algorithm>
#include <iterator>

namespace troupe::net::nftables {

value value::of(const ip_address& address) {
  return {address.v6 ? data_type::ipv6_addr : data_type::ipv4_addr, address.number()};
}

ip_address value::address() const {
  return ip_address::from_number(type == data_type::ipv6_addr ? ip_family::ipv6 : ip_family::ipv4, number);
}

element element::range(ip_family family, interval addresses) {
  const auto type = info_of(saddr(family)).type;
  return {.key = {{type, addresses.first}}, .last = {{type, addresses.last}}};
}

bool add_set::needs_typeof() const { return std::ranges::count(key, field::random, &operand::id) > 0; }

std::size_t transaction::count_rules() const {
  const auto is_rule = [](const command& each) { return std::holds_alternative<add_rule>(each.change); };
  return static_cast<std::size_t>(std::ranges::count_if(commands, is_rule));
}

transaction& transaction::operator+=(transaction more) {
  std::ranges::move(more.commands, std::back_inserter(commands));
  return *this;
}

transaction no_table(const table_id& table) { return {{{table, add_table{}}, {table, delete_table{}}}}; }

void table_writer::recreate() {
  written_ += no_table(table_);
  add(add_table{});
}

void table_writer::add(action change) { written_.commands.push_back({table_, std::move(change)}); }

void table_writer::rule(std::string chain, statements body) { add(add_rule{std::move(chain), std::move(body)}); }

void table_writer::chain(const std::string& name, std::optional<attachment> base, std::vector<statements> rules) {
  add(add_chain{name, base});
  for (auto& body : rules)
    rule(name, std::move(body));
}

} // namespace troupe::net::nftables
