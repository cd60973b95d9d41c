#include "policies/diagnostics/inspector/follow.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/diagnosis.hpp"
#include "policies/text/strings.hpp"
#include "tools/inspect/api_reader.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/options/output.hpp"
#include "tools/troupe/master.hpp"
#include <fmt/format.h>

namespace troupe::tools::inspect {

namespace {

namespace inspection = policies::inspection;
namespace json = api::json;

/// A pipeline must not continue while a rollout is in progress, although that is not a problem.
int exit_status(const inspect_settings& s, bool has_problem, const std::vector<inspection::reason>& notes) {
  constexpr int not_healthy = 3;
  return s.exit_code && (has_problem || count_in_progress(notes) > 0) ? not_healthy : 0;
}

api::time_point now() { return std::chrono::time_point_cast<api::duration>(std::chrono::system_clock::now()); }

template <class Diagnosis>
void print_diagnosis(const inspect_settings& s, const Diagnosis& result, const char* rows,
                     const std::set<std::string>& unreadable) {
  if (!unreadable.empty())
    fmt::print(stderr, "The result is incomplete, because these could not be read: {}\n", text::join(unreadable, ", "));
  if (s.where.format == "table")
    fmt::print("{}", diagnosis_text(result));
  else
    print_documents(objects_at(document(result), rows), s.where.format);
}

inspection::diagnosis diagnose_target(api_reader& cluster, const inspect_settings& s) {
  if (s.from.empty())
    return cluster.require([&](auto& notes) { return diagnose_object(s.object, cluster.ns(), notes, now()); });
  const auto colon = s.to.find(':');
  const inspection::connection_query query{cluster.find_target(s.from),
                                           cluster.find_target(s.to.substr(0, colon)),
                                           cluster.ns(),
                                           s.to_namespace.empty() ? cluster.ns() : s.to_namespace,
                                           colon == std::string::npos ? "" : s.to.substr(colon + 1),
                                           s.protocol};
  return cluster.require([&](auto& notes) { return diagnose_connection(query, notes, now()); });
}

} // namespace

int show_why(const inspect_settings& s) {
  api_reader cluster(s);
  if (s.from.empty() && s.object.empty()) {
    const auto ns = s.all_namespaces ? std::string() : cluster.ns();
    const auto result = cluster.require([&](auto& notes) { return diagnose_namespace(ns, notes, now()); });
    print_diagnosis(s, result, "problems", result.found.unreadable);
    return exit_status(s, !result.found.problems.empty(), result.found.notices);
  }
  const auto result = diagnose_target(cluster, s);
  print_diagnosis(s, result, "reasons", result.unreadable);
  return exit_status(s, root_cause(result.reasons) != nullptr, result.reasons);
}

} // namespace troupe::tools::inspect
