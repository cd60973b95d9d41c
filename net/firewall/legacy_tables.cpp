#include "net/firewall/legacy_tables.hpp"
#include "net/process/process.hpp"
#include <fstream>

namespace troupe::net::firewall {

namespace {

std::string program_prefix(text::ip_family family) { return family == text::ip_family::ipv6 ? "ip6" : "ip"; }

std::vector<std::string> legacy_table_names(text::ip_family family) {
  std::ifstream names("/proc/thread-self/net/" + program_prefix(family) + "_tables_names");
  std::vector<std::string> out;
  for (std::string name; std::getline(names, name);)
    if (name != "nat") out.push_back(name);
  return out;
}

/// Runs "iptables-legacy", or "iptables" where that is the same.
error_or<std::string> run_legacy(text::ip_family family, const char* suffix, std::vector<std::string> options,
                                 std::string_view input) {
  constexpr std::size_t listing_bytes_max = 16 << 20;
  const auto plain = program_prefix(family) + "tables";
  auto program = plain + "-legacy";
  if (process::find_program(program).empty()) {
    const auto version = process::run({.argv = {plain, "--version"}});
    if (!version.ok() || version.out.find("nf_tables") != std::string::npos)
      return failure(fmt::format("this host has firewall rules from {}, which is not installed: install it, or remove "
                                 "the kernel module {}table_filter",
                                 program, program_prefix(family)));
    program = plain;
  }
  options.insert(options.begin(), {program + suffix, "-w", "5"});
  auto done = process::run(
      {.argv = process::command_line::trusted(options), .input = input, .output_limit = listing_bytes_max});
  if (!done.ok()) return failure(fmt::format("{}{} failed: {}", program, suffix, done.err));
  if (done.out.size() >= listing_bytes_max) return failure(program + " has too many rules to check");
  return std::move(done.out);
}

} // namespace

std::vector<legacy_listing> list_legacy_filters() {
  std::vector<legacy_listing> out;
  for (const auto family : {text::ip_family::ipv4, text::ip_family::ipv6})
    for (const auto& table : legacy_table_names(family))
      out.push_back({family, table, run_legacy(family, "", {"-t", table, "-S"}, "")});
  return out;
}

error_or<> change_legacy_filter(text::ip_family family, const std::string& commands) {
  return run_legacy(family, "-restore", {"--noflush"}, commands).map([](const std::string& /*unused*/) {});
}

} // namespace troupe::net::firewall
