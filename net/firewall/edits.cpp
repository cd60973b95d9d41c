#include "net/firewall/edits.hpp"
#include "net/nftables/syntax.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::net::firewall {

namespace {

/// Whether a condition holds for most new connections of pods.
bool is_broad(const match& condition) {
  switch (condition.left.id) {
  case field::nfproto:
    return true;
  case field::l4proto:
    return condition.holds_for(nftables::proto_tcp) || condition.holds_for(nftables::proto_udp);
  case field::ct_state:
    return condition.holds_for(nftables::state_new);
  default:
    return condition == is_not(field::iifname, nftables::interface_number("lo"));
  }
}

bool accepts_the_rest(const rule& one) {
  return one.result.kind == verdict_kind::accept && !one.is_opaque && one.conditions.empty();
}

/// Whether a rule drops every packet about which no more particular rule has decided.
bool drops_the_rest(const filter& table, const rule& one, int depth = 0) { // NOLINT(misc-no-recursion): It has a limit.
  constexpr int kernel_depth_max = 16;
  if (one.is_opaque || depth > kernel_depth_max || !std::ranges::all_of(one.conditions, is_broad)) return false;
  const auto target = table.chains.find(one.result.chain);
  if (target == table.chains.end()) return one.result.kind == verdict_kind::drop;
  for (const auto& each : target->second.rules) {
    if (each.result.kind == verdict_kind::leave || accepts_the_rest(each)) return false;
    if (drops_the_rest(table, each, depth + 1)) return true;
    if (each.result.kind == verdict_kind::go_to && each.conditions.empty()) return false;
  }
  return false;
}

chain_edit plan_chain(const filter& table, const std::string& name, std::vector<allowance> missing, edit_scope scope,
                      std::string_view comment) {
  const auto& base = table.chains.at(name);
  const auto end = std::ranges::find_if(
      base.rules, [&](const rule& each) { return accepts_the_rest(each) || drops_the_rest(table, each); });
  const bool ends_with_policy = end == base.rules.end();
  const bool is_closed = ends_with_policy ? base.drops : !accepts_the_rest(*end);
  const auto owner = manager_of(table, base);
  // Docker sets only the policy. A rule that drops the rest comes from the administrator.
  const bool is_recognized = owner == manager::ufw || (owner == manager::docker && ends_with_policy);
  if (!is_closed || scope == edit_scope::none || (scope == edit_scope::recognized && !is_recognized)) missing.clear();
  chain_edit out{name};
  for (auto at = base.rules.begin(); at != base.rules.end(); ++at) {
    if (at->comment != comment) continue;
    const auto found = std::ranges::find_if(missing, [&](const allowance& each) { return each.equals(*at); });
    if (found != missing.end() && at < end)
      missing.erase(found);
    else
      out.removed.push_back(at->place);
  }
  out.added = std::move(missing);
  if (!ends_with_policy) out.before = end->place;
  return out;
}

std::string ufw_command(hook at, const allowance& wanted) {
  const auto* verb = at == hook::forward ? "route allow" : at == hook::output ? "allow out" : "allow";
  auto out = fmt::format("ufw {} from {} to {}", verb, wanted.from.empty() ? "any" : wanted.from,
                         wanted.to.empty() ? "any" : wanted.to);
  return wanted.tcp_port == 0 ? out : fmt::format("{} port {} proto tcp", out, wanted.tcp_port);
}

std::string firewalld_command(const cluster_traffic& traffic, const std::vector<allowance>& missing) {
  std::string out = "firewall-cmd --permanent --zone=trusted";
  for (const auto& own : traffic.families)
    out += " --add-source=" + own.pods;
  if (std::ranges::any_of(missing, [](const allowance& each) { return each.from.empty(); }))
    out += " && firewall-cmd --permanent --new-policy=to-pods && firewall-cmd --permanent --policy=to-pods "
           "--set-target=ACCEPT && firewall-cmd --permanent --policy=to-pods --add-ingress-zone=ANY "
           "--add-egress-zone=trusted";
  return out + " && firewall-cmd --reload";
}

} // namespace

manager manager_of(const filter& table, const chain& base) {
  const auto jumps_to = [&](std::string_view part) {
    return std::ranges::any_of(base.rules, [&](const rule& each) {
      const auto target = table.chains.find(each.result.chain);
      // A disabled ufw leaves empty chains behind.
      return target != table.chains.end() && target->first.find(part) != std::string::npos &&
             (!target->second.rules.empty() || !part.starts_with("ufw"));
    });
  };
  if (table.table.name == "firewalld" || jumps_to("_ZONES")) return manager::firewalld;
  if (jumps_to("ufw-before-") || jumps_to("ufw6-before-")) return manager::ufw;
  return jumps_to("DOCKER-USER") ? manager::docker : manager::unknown;
}

std::vector<chain_edit> plan_edits(const filter& table, const cluster_traffic& traffic, edit_scope scope,
                                   std::string_view comment) {
  std::vector<chain_edit> out;
  for (const auto& [name, base] : table.chains) {
    if (!base.at) continue;
    auto edit = plan_chain(table, name, allowances(*base.at, table, traffic), scope, comment);
    if (!edit.added.empty() || !edit.removed.empty()) out.push_back(std::move(edit));
  }
  return out;
}

nftables::transaction nftables_edits(const filter& table, const std::vector<chain_edit>& edits,
                                     const std::string& comment) {
  nftables::table_writer out(table.table);
  for (const auto& edit : edits) {
    for (const auto& each : edit.added) {
      auto body = each.statements();
      body.insert(body.end(), {nftables::counter{}, verdict::accept()});
      out.add(
          nftables::add_rule{edit.chain, body, comment, edit.before == 0 ? std::nullopt : std::optional(edit.before)});
    }
    for (const auto handle : edit.removed)
      out.add(nftables::delete_rule{edit.chain, handle});
  }
  return out.take();
}

std::string legacy_edits(std::string_view table, const std::vector<chain_edit>& edits, std::string_view comment) {
  auto out = fmt::format("*{}\n", table);
  for (const auto& edit : edits) {
    // Each command renumbers the rules that follow it.
    auto before = edit.before;
    for (auto at = edit.removed.rbegin(); at != edit.removed.rend(); ++at) {
      out += fmt::format("-D {} {}\n", edit.chain, *at);
      if (*at < edit.before) --before;
    }
    for (const auto& each : edit.added) {
      const auto place = edit.before == 0 ? "-A " + edit.chain : fmt::format("-I {} {}", edit.chain, before++);
      out += fmt::format("{} {}-m comment --comment {} -j ACCEPT\n", place, each.options(), comment);
    }
  }
  return out + "COMMIT\n";
}

std::string manual_command(const filter& table, const std::string& chain_name, const std::vector<allowance>& missing,
                           const cluster_traffic& traffic) {
  const auto& base = table.chains.at(chain_name);
  const auto owner = manager_of(table, base);
  if (owner == manager::firewalld) return firewalld_command(traffic, missing);
  const auto& name = table.table.name;
  const bool is_iptables = table.table.family != nftables::table_family::inet &&
                           chain_name == text::upper(chain_name) &&
                           (table.is_legacy || name == "filter" || name == "mangle" || name == "raw");
  std::vector<std::string> commands;
  for (const auto& each : missing) {
    auto body = each.statements();
    body.emplace_back(verdict::accept());
    if (owner == manager::ufw)
      commands.push_back(ufw_command(base.at.value_or(hook::input), each));
    else if (is_iptables)
      commands.push_back(fmt::format("{}tables{}{} -I {} {}-j ACCEPT", each.family() == ip_family::ipv6 ? "ip6" : "ip",
                                     table.is_legacy ? "-legacy" : "", name == "filter" ? "" : " -t " + name,
                                     chain_name, each.options()));
    else
      commands.push_back("nft " + to_text(nftables::command{table.table, nftables::add_rule{chain_name, body, "", 0}}));
  }
  return text::join(commands, " && ");
}

} // namespace troupe::net::firewall
