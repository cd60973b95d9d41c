#include "policies/diagnostics/doctor/backup_checks.hpp"
#include "policies/api/time.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <map>
#include <tuple>

namespace troupe::policies::doctor {

namespace {

verdict backup_row_verdict(const api::json::value& row) {
  const auto state = api::string_at(row, {"state"});
  if (state == "Stale" || state == "Damaged" || state == "Unknown") return verdict::failed;
  return api::string_at(row, {"message"}).empty() ? verdict::passed : verdict::warning;
}

std::string backup_row_subject(const api::json::value& row) {
  if (api::string_at(row, {"kind"}) == "Cluster") return "Cluster";
  return fmt::format("PVC {}/{}", api::string_at(row, {"namespace"}), api::string_at(row, {"name"}));
}

std::string backup_row_summary(const api::json::value& row) {
  const auto state = api::string_at(row, {"state"});
  if (api::string_at(row, {"lastBackup"}).empty()) return std::string(state);
  const std::chrono::seconds age(api::int_at(row, {"ageSeconds"}));
  return fmt::format("{} (last backup {}, {}, survives: {})", state,
                     age.count() < 0 ? std::string("in the future") : api::human_duration(age) + " ago",
                     api::string_at(row, {"verified"}).empty() ? "not verified" : "verified",
                     api::string_at(row, {"survives"}));
}

} // namespace

findings check_backups(const api::json::object& status) {
  const std::string fix = "Follow the advice of 'troupe backup status'.";
  std::map<std::tuple<verdict, std::string, std::string>, std::vector<std::string>> groups;
  for (const auto& row : api::list_at(status, {"items"})) {
    const std::string advice(api::string_at(row, {"message"}));
    groups[std::make_tuple(backup_row_verdict(row), backup_row_summary(row), advice)].push_back(
        backup_row_subject(row));
  }
  findings passed, problems;
  for (const auto& [key, subjects] : groups) {
    const auto& [outcome, summary, advice] = key;
    const auto message = fmt::format("{}: {}", text::join(subjects, ", "), summary);
    // The advice may quote an error, so it goes into the detail, which support bundles omit.
    if (outcome == verdict::passed)
      passed.push_back({"backups", outcome, message});
    else
      problems.push_back({"backups", outcome, message, fix, advice});
  }
  for (const auto& warning : api::strings_at(status, {"warnings"}))
    problems.push_back({"backups", verdict::warning, "The backup status has a warning", fix, warning});
  for (const auto& error : api::strings_at(status, {"errors"}))
    problems.push_back({"backups", verdict::failed, "The backup status has an error", fix, error});
  return problems.empty() ? passed : problems;
}

} // namespace troupe::policies::doctor
