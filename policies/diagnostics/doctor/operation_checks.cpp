#include "policies/diagnostics/doctor/operation_checks.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::doctor {

namespace {

finding operation_warning(std::string message, std::string fix) {
  return {"operations", verdict::warning, std::move(message), std::move(fix)};
}

void add_store_operations(findings& out, const operation_reports& reports) {
  const std::string fix = "It continues by itself while its hosts are running; see 'troupe store shards'.";
  for (const auto& each : api::list_at(reports.shards, {"moves"}))
    out.push_back(operation_warning(fmt::format("The move of {} to shard {} is unfinished",
                                                api::string_at(each, {"type"}), api::int_at(each, {"to"})),
                                    fix));
  for (const auto& each : api::list_at(reports.shards, {"shards"}))
    if (api::bool_at(each, {"placing"}))
      out.push_back(operation_warning(fmt::format("Shard {} is changing its members", api::int_at(each, {"id"})), fix));
  std::set<std::string_view> copying;
  for (const auto& each : api::list_at(reports.tolerance, {"unready"}))
    if (!api::bool_at(each, {"voter"}) && api::string_at(each, {"state"}) == "catching up")
      copying.insert(api::string_at(each, {"name"}));
  for (const auto name : copying)
    out.push_back(operation_warning(fmt::format("The copy of the store to {} is unfinished", name), fix));
}

finding component_move_warning(const api::json::value& entry) {
  const auto names = text::join(api::strings_at(entry, {"components"}), ",");
  const auto from = api::string_at(entry, {"from"}), to = api::string_at(entry, {"to"});
  return operation_warning(fmt::format("The move of {} from {} to {} is unfinished", names, from, to),
                           fmt::format("Run 'troupe component move {0} --from {1} --to {2}', or cancel the move with "
                                       "'troupe component remove {0} --from {2}'.",
                                       names, from, to));
}

/// Builds can differ for good, as between CPU architectures. So only a build that another node has replaced counts.
std::set<std::string_view> nodes_on_replaced_builds(const api::json::object& upgrade) {
  std::set<std::string_view> replaced, out;
  const auto& nodes = api::list_at(upgrade, {"nodes"});
  for (const auto& node : nodes) {
    const auto previous = api::string_at(node, {"previous", "sha256"});
    if (!previous.empty() && previous != api::string_at(node, {"running", "sha256"})) replaced.insert(previous);
  }
  for (const auto& node : nodes)
    if (replaced.contains(api::string_at(node, {"running", "sha256"}))) out.insert(api::string_at(node, {"name"}));
  return out;
}

} // namespace

finding check_tolerance(const api::json::object& tolerance) {
  const auto count = api::int_at(tolerance, {"toleratedFailures"});
  finding out{"tolerance", verdict::passed,
              fmt::format("The cluster tolerates {} host failure{} ({})", count, count == 1 ? "" : "s",
                          api::string_at(tolerance, {"limit"}))};
  out.tolerated_failures = count;
  std::set<std::string> causes;
  for (const auto& each : api::list_at(tolerance, {"unready"}))
    causes.insert(fmt::format("; {} is {}", api::string_at(each, {"name"}), api::string_at(each, {"state"})));
  if (causes.empty() && api::bool_at(tolerance, {"hasLeaders"})) return out;
  for (const auto& cause : causes)
    out.message += cause;
  out.status = verdict::warning;
  out.fix = "Do not stop another host until all store members are ready; see 'troupe inspect problems'.";
  return out;
}

findings unfinished_operations(const operation_reports& reports) {
  findings out;
  if (!reports.rotation.empty())
    out.push_back(
        operation_warning("A key rotation is unfinished", fmt::format("Run 'troupe rotate {}'.", reports.rotation)));
  if (const auto phase = api::string_at(reports.settings, {"phase"}); phase == "RollingOut" || phase == "Reverting")
    out.push_back(operation_warning("A rollout of cluster settings is unfinished",
                                    "It continues by itself; 'troupe config get' shows the hosts that it waits for."));
  add_store_operations(out, reports);
  for (const auto& each : api::list_at(reports.components, {"moves"}))
    out.push_back(component_move_warning(each));
  for (const auto& host : api::list_at(reports.components, {"items"}))
    if (const auto last = api::int_at(host, {"generation"}); api::int_at(host, {"appliedGeneration"}, last) < last)
      out.push_back(operation_warning(
          fmt::format("A change of the components of {} is unfinished", api::string_at(host, {"name"})),
          "Run 'troupe status' on that host, and then repeat the 'troupe component' command."));
  if (const auto behind = nodes_on_replaced_builds(reports.upgrade); !behind.empty())
    out.push_back(operation_warning("An upgrade is unfinished on " + text::join(behind, ", "),
                                    "Run 'troupe upgrade FILE' again, or undo it with 'troupe upgrade --rollback'."));
  return out;
}

} // namespace troupe::policies::doctor
