#include "net/nftables/firewall.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/filter.hpp"
#include "net/process/process.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <fstream>

namespace troupe::net::nftables {

namespace {

error_or<> open_tables(const passage& p, std::string_view comment, firewall_report& report) {
  client kernel;
  auto listing = kernel.list_rules();
  if (!listing) return tl::unexpected(listing.error());
  for (auto& table : parse_filter_tables(*listing, comment)) {
    auto commands = fix_filter_table(table, p, comment);
    if (commands.empty()) continue;
    auto done = kernel.run(commands);
    if (done)
      report.changed = true;
    else
      report.closed.push_back(firewall_advice(table.family, table.name, done.error().message(), p));
  }
  return {};
}

/// The kernel has rules of iptables-legacy in this network namespace. `ip` is "ip" or "ip6".
bool has_legacy_filter(const std::string& ip) {
  std::ifstream names("/proc/thread-self/net/" + ip + "_tables_names");
  for (std::string name; std::getline(names, name);)
    if (name == "filter") return true;
  return false;
}

/// "iptables-legacy", or "iptables" where that is the same; empty if neither is installed.
std::string legacy_program(const std::string& ip) {
  if (!process::find_program(ip + "tables-legacy").empty()) return ip + "tables-legacy";
  auto version = process::run({.argv = {ip + "tables", "--version"}});
  return version.ok() && version.out.find("nf_tables") == std::string::npos ? ip + "tables" : "";
}

void open_legacy(const std::string& ip, const passage& p, std::string_view comment, firewall_report& report) {
  if (!has_legacy_filter(ip)) return;
  auto program = legacy_program(ip);
  if (program.empty()) {
    if (!p.pods.empty())
      report.closed.push_back(fmt::format("this host has firewall rules from {0}tables-legacy, which is not installed: "
                                          "install it, or remove the kernel module {0}table_filter",
                                          ip));
    return;
  }
  auto listing = process::run({.argv = {program, "-w", "5", "-S"}});
  auto input = listing.ok() ? fix_legacy_filter(parse_legacy_filter(listing.out, comment), p, comment) : std::string();
  if (listing.ok() && input.empty()) return;
  auto done =
      listing.ok() ? process::run({.argv = {program + "-restore", "-w", "5", "--noflush"}, .input = input}) : listing;
  if (done.ok())
    report.changed = true;
  else
    report.closed.push_back(fmt::format("{} rules may block pod traffic: {}", program, done.err));
}

} // namespace

std::string firewall_advice(std::string_view family, std::string_view table, std::string_view error, const passage& p) {
  // It may own its table, so that nobody else writes there.
  if (table == "firewalld")
    return fmt::format("firewalld blocks pod traffic: run 'firewall-cmd --permanent --zone=trusted --add-source={} && "
                       "firewall-cmd --reload'",
                       text::replace_all(p.pods, ",", " --add-source="));
  return fmt::format("the nftables table \"{} {}\" blocks pod traffic, and adding rules to allow it failed: {}", family,
                     table, error.substr(0, error.find('\n')));
}

error_or<firewall_report> open_firewall(std::string_view instance, const passage& p, firewall_memory& memory) {
  firewall_report out;
  auto comment = fmt::format("troupe-{}", instance);
  auto now = generation();
  if (now != 0 && now == memory.generation && p == memory.wanted) {
    out.closed = memory.closed;
  } else {
    if (auto done = open_tables(p, comment, out); !done) return tl::unexpected(done.error());
    // Read before the look: what others have changed meanwhile is seen the next time.
    memory = {out.changed ? 0 : now, p, out.closed};
  }
  for (const std::string ip : {"ip", "ip6"})
    if (const auto part = passage_for(ip, p); p.pods.empty() || !part.pods.empty()) open_legacy(ip, part, comment, out);
  return out;
}

} // namespace troupe::net::nftables
