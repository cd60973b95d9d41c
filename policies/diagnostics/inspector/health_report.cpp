#include "policies/diagnostics/inspector/health_report.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/api/json.hpp"
#include "policies/api/time.hpp"
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

/// A worker must not be able to send escape sequences to an administrator's terminal.
std::string printable_at(const api::json::value& item, std::string_view key) {
  return kubectl::printable(api::string_at(item, {key}));
}

health::listed_problem read_problem(const api::json::value& item, const std::string& node) {
  constexpr std::int64_t age_seconds_max = 1'000'000'000;
  return {{printable_at(item, "reason"), printable_at(item, "subject"), printable_at(item, "cause"),
           printable_at(item, "fix"), api::string_at(item, {"severity"}) == "warning"},
          node,
          printable_at(item, "actor"),
          api::bool_at(item, {"ongoing"}),
          static_cast<std::uint64_t>(api::int_at(item, {"count"})),
          std::chrono::seconds(std::clamp<std::int64_t>(api::int_at(item, {"ageSeconds"}), 0, age_seconds_max))};
}

} // namespace

health_report read_health_report(const api::json::object& response) {
  health_report out;
  for (const auto& node : api::list_at(response, {"nodes"})) {
    const auto name = printable_at(node, "name");
    const auto* items = api::array_at(node, {"problems"});
    if (!items) {
      out.unchecked[name] = printable_at(node, "error");
      continue;
    }
    ++out.checked;
    for (const auto& item : *items)
      out.problems.push_back(read_problem(item, name));
  }
  return out;
}

api::json::array problem_documents(const std::vector<health::listed_problem>& problems) {
  api::json::array out;
  for (const auto& each : problems)
    out.push_back(api::json::object{{"reason", each.reason},
                                    {"subject", each.subject},
                                    {"cause", each.cause},
                                    {"fix", each.fix},
                                    {"severity", each.warning ? "warning" : "error"},
                                    {"ongoing", each.ongoing},
                                    {"actor", each.actor},
                                    {"count", each.count},
                                    {"ageSeconds", each.age.count()}});
  return out;
}

std::string problem_message(const health::problem_text& found) {
  return found.subject.empty() ? found.cause : found.subject + ": " + found.cause;
}

std::string health_text(const health_report& report) {
  std::string out;
  for (const auto& each : report.problems) {
    const auto* severity = each.warning ? "Warning" : "Problem";
    out +=
        fmt::format("{}: {} on {}, first seen {} ago\n  Cause: {}\n  Fix:   {}\n", each.ongoing ? severity : "Incident",
                    each.reason, each.node, api::human_duration(each.age), problem_message(each), each.fix);
  }
  for (const auto& [node, error] : report.unchecked)
    out += fmt::format("The health of {} is unknown: {}\n", node, error);
  if (report.problems.empty() && report.checked > 0)
    out += fmt::format("No health problems reported. Nodes checked: {} of {}.\n", report.checked,
                       report.checked + report.unchecked.size());
  return out;
}

} // namespace troupe::policies::inspection
