#include "policies/diagnostics/doctor/finding.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <array>
#include <fmt/format.h>

namespace troupe::policies::doctor {

namespace {

constexpr std::array<std::string_view, 4> verdict_names{"passed", "warning", "failed", "skipped"};

std::string_view name_of(verdict status) { return verdict_names.at(static_cast<std::size_t>(status)); }
auto count_of(const findings& all, verdict status) { return std::ranges::count(all, status, &finding::status); }

/// A node or a registry must not be able to send escape sequences to the terminal.
std::string report_line(std::string_view status, std::string_view check, std::string message) {
  std::ranges::replace_if(message, [](unsigned char c) { return c < ' '; }, ' ');
  return fmt::format("{:<9}{:<14}{}\n", status, check, text::escape_controls(message));
}

} // namespace

void append(findings& to, const findings& more) { to.insert(to.end(), more.begin(), more.end()); }

findings or_passed(findings problems, const std::string& check, const std::string& message) {
  if (problems.empty()) problems.push_back({check, verdict::passed, message});
  return problems;
}

int exit_status(const findings& all) {
  if (count_of(all, verdict::failed) > 0) return 1;
  return count_of(all, verdict::skipped) > 0 ? 2 : 0;
}

std::string report_text(const findings& all) {
  auto out = report_line("STATUS", "CHECK", "RESULT");
  for (const auto& each : all) {
    const auto status = name_of(each.status);
    out += report_line(each.status == verdict::passed ? status : text::upper(status), each.check, each.message);
    if (!each.detail.empty()) out += report_line("", "", "Detail: " + each.detail);
    if (!each.fix.empty()) out += report_line("", "", "Fix: " + each.fix);
  }
  return out + fmt::format("\n{} passed, {} with warnings, {} failed, {} skipped\n", count_of(all, verdict::passed),
                           count_of(all, verdict::warning), count_of(all, verdict::failed),
                           count_of(all, verdict::skipped));
}

api::json::object report_document(const findings& all) {
  api::json::object summary;
  for (const auto status : {verdict::passed, verdict::warning, verdict::failed, verdict::skipped})
    summary[name_of(status)] = count_of(all, status);
  api::json::array items;
  for (const auto& each : all) {
    api::json::object item{{"check", each.check}, {"status", name_of(each.status)}, {"message", each.message}};
    if (!each.detail.empty()) item["detail"] = each.detail;
    if (!each.fix.empty()) item["fix"] = each.fix;
    if (each.tolerated_failures) item["toleratedFailures"] = *each.tolerated_failures;
    items.push_back(std::move(item));
  }
  return {{"summary", std::move(summary)}, {"findings", std::move(items)}};
}

} // namespace troupe::policies::doctor
