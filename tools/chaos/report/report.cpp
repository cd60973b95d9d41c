#include "tools/chaos/report/report.hpp"
#include <fmt/format.h>

namespace troupe::tools::chaos {

namespace {

/// What the verdict does not speak of.
std::string left_open(const report& r) {
  std::string out;
  for (auto& line : r.unproven) out += "  inconclusive: " + line + "\n";
  for (auto& line : r.skipped) out += "  skipped: " + line + "\n";
  return out;
}

std::string text_of_live(const report& r, const std::string& scenario) {
  auto out = fmt::format("{} seed {}: {}, {:.1f} s with real processes\n  {} writes acknowledged, {} refused, {} "
                         "unknown, {} reads, {} rollouts, {} watch events, {} pods bound, {} faults, {} revisions\n",
                         scenario, r.seed, verdict_of(r), r.real_seconds, r.acknowledged,
                         r.refused, r.unknown, r.reads, r.rollouts, r.watched, r.pods_bound, r.timeline.size(),
                         r.revisions);
  for (auto& line : r.timeline)
    out += "  " + line + "\n";
  out += left_open(r);
  if (!r.waited.empty())
    out +=
        fmt::format("  converged after {:.1f} s; last pending: {}\n", static_cast<double>(r.rest_ms) / 1'000, r.waited);
  return r.violation.empty() ? out : out + "  " + r.violation + "\n";
}

} // namespace

std::string_view verdict_of(const report& r) noexcept {
  if (!r.violation.empty()) return "VIOLATED";
  return r.unproven.empty() ? "passed" : "NOT PROVEN";
}

std::string text_of(const report& r, const std::string& scenario) {
  if (r.live) return text_of_live(r, scenario);
  auto out = fmt::format(
      "{} seed {}: {}, {:.1f} s of virtual time in {:.1f} s, trace {:016x}\n  {} writes acknowledged, {} refused, {} "
      "unknown, {} reads, {} rollouts, {} watch events, {} pods bound, {} faults, {} terms, {} revisions, {} "
      "connections, {} messages\n",
      scenario, r.seed, verdict_of(r), static_cast<double>(r.virtual_ms) / 1'000,
      r.real_seconds, r.trace, r.acknowledged, r.refused, r.unknown, r.reads, r.rollouts, r.watched, r.pods_bound,
      r.timeline.size(), r.terms, r.revisions, r.connections, r.messages);
  if (r.placement_changes > 0) out += fmt::format("  {} changes of placement accepted\n", r.placement_changes);
  for (const auto& [name, count] : r.features) out += fmt::format("  feature {}: took effect {} times\n", name, count);
  out += left_open(r);
  if (r.violation.empty()) return out;
  for (auto& limit : r.limits) out += "  limit " + limit + "\n";
  for (auto& line : r.placement) out += "  " + line + "\n";
  for (auto& line : r.timeline) out += "  " + line + "\n";
  return out + "  " + r.violation + "\n";
}

api::json::object document_of(const report& r) {
  const auto list = [](const std::vector<std::string>& lines) { return api::json::array(lines.begin(), lines.end()); };
  api::json::array seconds, leaders, gaps;
  for (std::size_t at = r.begin_ms / 1'000; at < r.seconds.size(); ++at) {
    auto& s = r.seconds[at];
    auto done = s.reads + s.writes;
    seconds.push_back({{"second", at},
                       {"reads", s.reads},
                       {"writes", s.writes},
                       {"failed", s.failed},
                       {"slowestMilliseconds", s.slowest_ms},
                       {"meanMilliseconds", done ? s.sum_ms / done : 0}});
  }
  for (auto& [at, who] : r.leaders) leaders.push_back({{"atMilliseconds", at}, {"node", who}});
  for (auto& g : r.gaps) gaps.push_back({{"fromMilliseconds", g.from_ms}, {"toMilliseconds", g.to_ms}});
  api::json::object out{{"seed", r.seed},
          {"held", verdict_of(r) == "passed"},
          {"violation", r.violation},
          {"check", r.check},
          {"unproven", list(r.unproven)},
          {"trace", fmt::format("{:016x}", r.trace)},
          {"virtualMilliseconds", r.virtual_ms},
          {"realSeconds", r.real_seconds},
          {"placement", list(r.placement)},
          {"limits", list(r.limits)},
          {"timeline", list(r.timeline)},
          {"skipped", list(r.skipped)},
          {"restMilliseconds", r.rest_ms},
          {"waitedFor", r.waited},
          {"seconds", std::move(seconds)},
          {"leaders", std::move(leaders)},
          {"unavailable", std::move(gaps)},
          {"counts",
           {{"acknowledged", r.acknowledged},
            {"refused", r.refused},
            {"unknown", r.unknown},
            {"reads", r.reads},
            {"rollouts", r.rollouts},
            {"watched", r.watched},
            {"podsBound", r.pods_bound},
            {"placementChanges", r.placement_changes},
            {"terms", r.terms},
            {"revisions", r.revisions},
            {"connections", r.connections},
            {"messages", r.messages}}}};
  if (!r.features.empty()) out["features"] = api::json::value_from(r.features);
  return out;
}

namespace json = api::json;

std::string field_of(std::size_t client) { return fmt::format("value-{}", client); }

std::string line_of(const operation& o) {
  constexpr const char* results[] = {"unknown", "refused", "done"};
  const bool write = !o.token.empty();
  json::object out{{"client", o.client}, {"key", o.key}, {"operation", write ? "write" : "read"}};
  if (write) {
    out["field"] = field_of(o.client);
    out["token"] = o.token;
  }
  if (o.after != 0) out["ifRevision"] = o.after;
  out["callMs"] = o.call_ms;
  out["returnMs"] = o.return_ms ? json::value(*o.return_ms) : json::value();
  out["result"] = results[static_cast<std::size_t>(o.result)];
  if (o.result == operation::outcome::done) out["revision"] = o.revision;
  if (!write && o.result == operation::outcome::done) out["data"] = o.data;
  return json::serialize(out);
}

} // namespace troupe::tools::chaos
