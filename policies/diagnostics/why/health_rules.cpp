#include "policies/diagnostics/why/health_rules.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::inspection {

namespace {

/// Returns an empty string unless the subject has the form TYPE/NAMESPACE/NAME.
std::string namespace_of_subject(std::string_view subject) {
  if (std::ranges::count(subject, '/') != 2 || subject.starts_with('/')) return {};
  const auto start = subject.find('/') + 1;
  return std::string(subject.substr(start, subject.rfind('/') - start));
}

bool is_about(const health::listed_problem& found, const api::json::object& object) {
  const auto name = noted_name(object);
  if (!name.empty() && (found.subject == name || found.subject == name.substr(0, name.find('/')))) return true;
  return known_kind(object) == "Node" && api::object_view(object).name() == found.node && !found.warning &&
         namespace_of_subject(found.subject).empty();
}

} // namespace

void add_health_reasons(std::vector<reason>& reasons, const evidence& e, const health_report& report) {
  for (const auto& each : report.problems) {
    if (!each.ongoing || !is_about(each, e.object)) continue;
    const auto message = each.subject == noted_name(e.object) ? each.cause : problem_message(each);
    const bool is_listed =
        std::ranges::any_of(reasons, [&](const reason& r) { return r.code == each.reason && r.text == message; });
    if (!is_listed)
      reasons.push_back(
          {name_of(e.object), each.reason, message, std::string(api::object_view(e.object).ns()), {}, each.fix});
  }
  for (const auto& dependent : e.below)
    add_health_reasons(reasons, dependent, report);
}

void add_health_problems(scan_result& result, const std::string& ns, const health_report& report) {
  for (const auto& each : report.problems) {
    const auto own_ns = namespace_of_subject(each.subject);
    const bool is_relevant = ns.empty() || own_ns == ns || (own_ns.empty() && !each.warning);
    if (!each.ongoing || !is_relevant) continue;
    const auto object = own_ns.empty() ? "node/" + each.node : text::replace_all(each.subject, "/" + own_ns + "/", "/");
    const auto message = own_ns.empty() ? problem_message(each) : each.cause;
    result.problems.push_back({{object, each.reason, message, own_ns, {}, each.fix}, {object}});
  }
}

std::set<std::string> unreadable_health(const health_report& report) {
  std::set<std::string> out;
  for (const auto& [node, error] : report.unchecked)
    out.insert("the health of " + node);
  return out;
}

} // namespace troupe::policies::inspection
