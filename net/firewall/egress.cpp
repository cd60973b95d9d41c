#include "net/firewall/egress.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::net::firewall {

namespace {

/// Marks from the output hook are not set on the packets of pods.
bool needs_mark(const rule& one) {
  return std::ranges::any_of(one.conditions, [](const match& each) {
    return each.left.type() == nftables::data_type::mark && !each.holds_for(0);
  });
}

/// Firewalls accept neighbor discovery by its hop limit, and such packets are never forwarded.
bool is_for_icmpv6(const rule& one) {
  return std::ranges::count(one.conditions, is(field::l4proto, nftables::proto_icmpv6)) > 0;
}

/// Copies the output chains of one filter.
class output_copier {
public:
  output_copier(const filter& source, std::size_t number, const cluster_traffic& traffic, std::string own_comment)
      : source_(source), number_(number), traffic_(traffic), own_comment_(std::move(own_comment)) {
    // Pods belong to no user of the host, and the output hook has no input interface.
    constants_ = {{field::user, info_of(nftables::data_type::uid).max()}, {field::iifname, 0}};
    if (traffic.families.size() == 1) constants_[field::nfproto] = nftables::nfproto_of(traffic.families[0].family());
  }

  void copy(nftables::table_writer& out, std::vector<std::string>& skipped) {
    const auto is_covered = [this](const family_traffic& own) { return source_.covers(own.family()); };
    if (std::ranges::none_of(traffic_.families, is_covered)) return;
    for (const auto& [name, base] : source_.chains) {
      if (base.at != hook::output || !(can_drop(name) || base.drops)) continue;
      copy_chain(out, name);
      const auto entry = copy_name(name) + "_entry", hooked = copy_name(name) + "_hook";
      out.chain(entry, {}, {{verdict::jump(copy_name(name))}, {base.drops ? verdict::drop() : verdict::accept()}});
      out.chain(hooked, nftables::attachment{hook::postrouting, nftables::priority_snat + 10});
      for (const auto& own : traffic_.families)
        if (is_covered(own)) select_pod_traffic(out, hooked, entry, own);
    }
    skipped.insert(skipped.end(), skipped_.begin(), skipped_.end());
  }

private:
  /// Returns the conditions that remain to be tested, or nothing if the rule cannot match a pod's packet.
  [[nodiscard]] std::optional<nftables::statements> conditions_for_pods(const rule& one) const {
    if (one.comment == own_comment_) return std::nullopt;
    nftables::statements out;
    for (const auto& condition : one.conditions) {
      const auto constant = constants_.find(condition.left.id);
      if (constant == constants_.end())
        out.emplace_back(condition);
      else if (!condition.holds_for(constant->second))
        return std::nullopt;
    }
    return out;
  }

  void note_skipped(const std::string& chain_name, const rule& one) {
    skipped_.push_back(fmt::format("the rule with {} {} in {}", source_.is_legacy ? "number" : "handle", one.place,
                                   source_.describe(chain_name)));
  }

  bool can_drop(const std::string& name) { // NOLINT(misc-no-recursion): Each chain is visited once.
    const auto found = source_.chains.find(name);
    const auto [known, is_new] = can_drop_.try_emplace(name, false);
    if (!is_new || found == source_.chains.end()) return known->second;
    for (const auto& each : found->second.rules) {
      if (!conditions_for_pods(each) || !(each.result.kind == verdict_kind::drop || can_drop(each.result.chain)))
        continue;
      if (each.is_opaque || needs_mark(each)) note_skipped(name, each);
      if (!each.is_opaque) known->second = true;
    }
    return known->second;
  }

  /// Names from iptables can have characters that `nft` does not accept when it loads its own listing.
  [[nodiscard]] std::string copy_name(const std::string& name) const {
    auto readable = fmt::format("{:.40}_{:.40}", source_.table.name, name);
    std::ranges::replace_if(readable, [](char each) { return !text::is_alnum(each); }, '_');
    return fmt::format("t{}_{}_{}", number_, readable,
                       std::distance(source_.chains.begin(), source_.chains.find(name)));
  }

  void copy_chain(nftables::table_writer& out, const std::string& name) { // NOLINT(misc-no-recursion): As above
    if (!copied_.insert(name).second) return;
    const auto own_name = copy_name(name);
    out.chain(own_name);
    for (const auto& each : source_.chains.at(name).rules) {
      auto body = conditions_for_pods(each);
      if (!body) continue;
      if (each.is_opaque && !is_for_icmpv6(each)) note_skipped(name, each);
      if (each.is_opaque) continue;
      auto result = each.result;
      if (!result.chain.empty()) {
        copy_chain(out, result.chain);
        result.chain = copy_name(result.chain);
      }
      body->emplace_back(std::move(result));
      out.rule(own_name, std::move(*body));
    }
  }

  /// Selects what pods send to the outside, except for their requests to the cluster's API and DNS.
  void select_pod_traffic(nftables::table_writer& out, const std::string& hooked, const std::string& entry,
                          const family_traffic& own) const {
    const auto family = own.family();
    const auto pods = nftables::addresses_of(own.pods);
    const auto leaves_cluster = is_not(nftables::daddr(family), pods);
    const auto leaves_bridge = is_not(field::oifname, nftables::interface_number(traffic_.bridge));
    const match to_other_service{nftables::original_daddr(family),
                                 {nftables::interval(own.api_service()), nftables::interval(own.dns_service())},
                                 true};
    out.rule(hooked, {is(nftables::original_saddr(family), pods), leaves_cluster, leaves_bridge, to_other_service,
                      verdict::go_to(entry)});
    // Packets without a connection are not masqueraded.
    out.rule(hooked, {has_any(field::ct_state, nftables::state_invalid | nftables::state_untracked),
                      is(nftables::saddr(family), pods), leaves_cluster, leaves_bridge, verdict::go_to(entry)});
  }

  const filter& source_;
  std::size_t number_;
  const cluster_traffic& traffic_;
  std::string own_comment_;
  packet constants_;
  std::map<std::string, bool> can_drop_;
  std::set<std::string> copied_;
  std::vector<std::string> skipped_;
};

} // namespace

nftables::table_id egress_table(std::string_view instance) {
  return {nftables::table_family::inet, fmt::format("troupe-{}-egress", instance)};
}

egress_plan plan_egress(std::string_view instance, const std::vector<filter>& filters, const cluster_traffic& traffic) {
  nftables::table_writer out(egress_table(instance));
  out.recreate();
  egress_plan plan;
  for (std::size_t i = 0; i < filters.size(); ++i)
    output_copier(filters[i], i, traffic, rule_comment(instance)).copy(out, plan.skipped);
  if (auto commands = out.take(); commands.count_rules() > 0) plan.commands = std::move(commands);
  return plan;
}

} // namespace troupe::net::firewall
