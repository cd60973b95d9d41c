#include "net/firewall/legacy_tables.hpp"
#include "net/process/process.hpp"
#include <fstream>

namespace troupe::net::firewall {

namespace {

std::string program_prefix(text::ip_family family) { return family == text::ip_family::ipv6 ? "ip6" : "ip"; }

bool has_legacy_filter(text::ip_family family) {
  std::ifstream names("/proc/thread-self/net/" + program_prefix(family) + "_tables_names");
  for (std::string name; std::getline(names, name);)
    if (name == "filter") return true;
  return false;
}

/// Runs "iptables-legacy", or "iptables" where that is the same.
error_or<std::string> run_legacy(text::ip_family family, const char* suffix, const char* option,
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
  auto done = process::run({.argv = process::command_line::trusted({program + suffix, "-w", "5", option}),
                            .input = input,
                            .output_limit = listing_bytes_max});
  if (!done.ok()) return failure(fmt::format("{}{} failed: {}", program, suffix, done.err));
  if (done.out.size() >= listing_bytes_max) return failure(program + " has too many rules to check");
  return std::move(done.out);
}

} // namespace

std::vector<legacy_listing> list_legacy_filters() {
  std::vector<legacy_listing> out;
  for (const auto family : {text::ip_family::ipv4, text::ip_family::ipv6})
    if (has_legacy_filter(family)) out.push_back({family, run_legacy(family, "", "-S", "")});
  return out;
}

error_or<> change_legacy_filter(text::ip_family family, const std::string& commands) {
  return run_legacy(family, "-restore", "--noflush", commands).map([](const std::string& /*unused*/) {});
}

} // namespace troupe::net::firewall
