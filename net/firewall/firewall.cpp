#include "net/firewall/firewall.hpp"
#include "net/firewall/egress.hpp"
#include "net/firewall/firewalld.hpp"
#include "net/firewall/legacy_reader.hpp"
#include "net/firewall/legacy_tables.hpp"
#include "net/firewall/nftables_reader.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/listing.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::net::firewall {

namespace {

/// These belong to Troupe or to add-ons of the cluster, and not to the host.
bool is_cluster_table(std::string_view name) {
  return name.starts_with("troupe") || name == "kube-proxy" || name == "calico";
}

struct host_filters {
  std::vector<filter> filters;
  std::vector<std::string> unreadable;
};

error_or<host_filters> read_host_filters(const std::vector<legacy_listing>& legacy) {
  const auto tables = nftables::list_tables();
  if (!tables) return failure(tables.error());
  host_filters out;
  for (const auto& table : *tables) {
    if (is_cluster_table(table.name)) continue;
    auto read = read_filter(table);
    if (read && !read->chains.empty()) out.filters.push_back(std::move(*read));
    if (!read && read.error().code() != error_code::limit_exceeded) return failure(read.error());
    if (!read) out.unreadable.push_back(read.error().message());
  }
  for (const auto& [family, table, rules] : legacy)
    if (rules)
      out.filters.push_back(parse_legacy_filter(family, *rules, table));
    else if (std::ranges::count(out.unreadable, rules.error().message()) == 0)
      out.unreadable.push_back(rules.error().message());
  return out;
}

bool belongs_to_firewalld(const filter& table) {
  return std::ranges::any_of(table.chains, [&](const auto& each) {
    return each.second.at && manager_of(table, each.second) == manager::firewalld;
  });
}

struct edit_result {
  bool changed = false;
  std::vector<std::string> errors{};

  void add(const error_or<bool>& step) {
    changed = changed || step.value_or(false);
    if (!step) errors.push_back(step.error().message());
  }
};

error_or<bool> edit_filter(const filter& table, const cluster_traffic& traffic, edit_scope scope,
                           const std::string& comment) {
  const auto edits = plan_edits(table, traffic, scope, comment);
  if (edits.empty()) return false;
  const auto family = table.covers(ip_family::ipv4) ? ip_family::ipv4 : ip_family::ipv6;
  const auto done = table.is_legacy ? change_legacy_filter(family, legacy_edits(table.table.name, edits, comment))
                                    : nftables::commit(nftables_edits(table, edits, comment));
  return done.map([] { return true; });
}

edit_result edit_filters(std::string_view instance, const std::vector<filter>& filters, const cluster_traffic& traffic,
                         edit_scope scope) {
  edit_result out;
  if (std::ranges::any_of(filters, belongs_to_firewalld))
    out.add(scope == edit_scope::none ? deregister_from_firewalld(traffic) : register_with_firewalld(traffic));
  // Without D-Bus, as in a container, only the scope "all" edits the table of firewalld.
  const bool firewalld_is_done = out.errors.empty();
  if (out.changed) return out; // firewalld has rewritten its rules, so the places that were read are outdated.
  for (const auto& table : filters)
    out.add(edit_filter(table, traffic, firewalld_is_done && belongs_to_firewalld(table) ? edit_scope::none : scope,
                        rule_comment(instance)));
  return out;
}

std::vector<std::string> find_blocked(const std::vector<filter>& filters, const cluster_traffic& traffic) {
  const auto access = access_of_host(filters, traffic);
  std::vector<std::string> out;
  for (const auto& table : filters) {
    std::vector<std::string> commands;
    for (const auto& [name, base] : table.chains) {
      const auto missing = missing_allowances(table, base, traffic, access);
      if (missing.empty()) continue;
      const auto command = manual_command(table, name, missing, traffic);
      if (std::ranges::count(commands, command) > 0) continue;
      commands.push_back(command);
      out.push_back(fmt::format("{} blocks pod traffic: run '{}'", table.describe(name), command));
    }
  }
  return out;
}

} // namespace

void reconciler::restrict_pods(std::string_view instance, const std::vector<filter>& filters,
                               const cluster_traffic& traffic, report& out) {
  auto plan = plan_egress(instance, filters, traffic);
  if (!plan.skipped.empty())
    out.not_applied.push_back(
        fmt::format("{} does not apply to the outgoing traffic of pods, because Troupe cannot copy "
                    "its conditions",
                    plan.skipped.front()));
  const auto table = egress_table(instance);
  if (plan.commands.empty() ? nftables::count_rules(table) == 0U
                            : plan.commands == egress_ && egress_watch_ && egress_watch_->is_unchanged() == true)
    return;
  const auto done = nftables::commit(plan.commands.empty() ? no_table(table) : plan.commands);
  if (!done)
    return out.not_applied.push_back(
        fmt::format("the host's restrictions of outgoing traffic do not apply to pods: {}", done.error()));
  egress_ = std::move(plan.commands);
  egress_watch_.emplace(table, "").remember();
  out.changed = true;
}

error_or<report> reconciler::run(std::string_view instance, const cluster_traffic& traffic) {
  constexpr int passes_max = 3; // One for firewalld, one for the other filters, and one that checks the result
  report out;
  for (int pass = 1;; ++pass) {
    const auto legacy = list_legacy_filters();
    inputs now{nftables::generation(), 0, traffic};
    for (const auto& each : legacy)
      now.legacy_hash = (now.legacy_hash * 31) + std::hash<std::string>()(each.rules.value_or("?"));
    if (now.generation != 0 && now == checked_ && std::chrono::steady_clock::now() < expires_) return last_;
    checked_.reset();
    const auto host = read_host_filters(legacy);
    if (!host) return failure(host.error());
    out.not_applied.clear();
    restrict_pods(instance, host->filters, traffic, out);
    const auto edited = pass < passes_max ? edit_filters(instance, host->filters, traffic, scope_) : edit_result{};
    out.changed = out.changed || edited.changed;
    if (edited.changed) continue;
    out.blocked = find_blocked(host->filters, traffic);
    if (!out.blocked.empty() && !edited.errors.empty())
      out.blocked.front() += fmt::format(" (the automatic change failed: {})", edited.errors.front());
    out.blocked.insert(out.blocked.end(), host->unreadable.begin(), host->unreadable.end());
    auto lifetime = filter().expires;
    for (const auto& table : host->filters)
      lifetime = std::min(lifetime, table.expires);
    expires_ = std::chrono::steady_clock::now() + lifetime;
    last_ = {false, out.blocked, out.not_applied};
    if (!out.changed && edited.errors.empty()) checked_ = std::move(now);
    return out;
  }
}

error_or<> withdraw(std::string_view instance, const cluster_traffic& traffic) {
  const auto tables = nftables::list_tables();
  if (!tables) return failure(tables.error());
  edit_result result;
  for (int pass = 0; pass == 0 || (pass == 1 && result.changed); ++pass) {
    const auto host = read_host_filters(list_legacy_filters());
    if (!host) return failure(host.error());
    result = edit_filters(instance, host->filters, traffic, edit_scope::none);
  }
  if (std::ranges::count(*tables, egress_table(instance)) > 0)
    result.add(nftables::commit(no_table(egress_table(instance))).map([] { return true; }));
  if (!result.errors.empty()) return failure(text::join(result.errors, "; "));
  return {};
}

} // namespace troupe::net::firewall
