#include "policies/framework/tracing/steps.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;

constexpr std::array<std::string_view, 11> stage_names{
  "created",    "written",   "removed", "committed", "bound", "told",
  "reconciled", "scheduled", "seen",    "ready",     "reported"};

/// Of steps about the same revision: a controller asks for it, the API server writes it, the store has it, others hear.
int turn_of(const noted_step& s) {
  switch (s.what) {
    case stage::reconciled: return 0;
    case stage::created:
    case stage::written:
    case stage::removed: return 1;
    case stage::committed:
    case stage::bound: return 2;
    default: return 3;
  }
}

/// Puts each step of that turn before all later ones of its revision.
void bring_forward(std::vector<noted_step>& steps, int turn) {
  for (auto at = steps.begin(); at != steps.end(); ++at) {
    if (at->revision == 0 || turn_of(*at) != turn) continue;
    auto late = std::find_if(steps.begin(), at,
                             [&](auto& s) { return s.revision == at->revision && turn_of(s) > turn; });
    if (late == at) continue;
    at->at = std::min(at->at, late->at);
    std::rotate(late, at, at + 1);
  }
}

/// Names are used again: what was before the last removal that a creation followed is another object's way.
void drop_predecessors(std::vector<noted_step>& steps) {
  auto is = [](stage what) { return [what](auto& s) { return s.what == what; }; };
  auto born = std::find_if(steps.rbegin(), steps.rend(), is(stage::created));
  auto died = std::find_if(born, steps.rend(), is(stage::removed));
  if (died == steps.rend()) return;
  auto last = died->revision;
  steps.erase(steps.begin(), died.base());
  std::erase_if(steps, [&](auto& s) { return s.revision != 0 && s.revision <= last; });
}

/// A controller that finds nothing to do says so once, until it has something to do.
void drop_idle_repeats(std::vector<noted_step>& steps) {
  std::set<std::string> idle;
  std::erase_if(steps, [&](auto& s) {
    if (s.what != stage::reconciled) return false;
    if (s.detail.empty()) return !idle.insert(s.who).second;
    idle.erase(s.who);
    return false;
  });
}

} // namespace

json::object document(const noted_step& s) {
  json::object out{{"atUs", s.at.time_since_epoch().count()},
                   {"step", stage_names[static_cast<std::size_t>(s.what)]},
                   {"component", s.who}};
  if (s.revision != 0) out["revision"] = s.revision;
  if (!s.detail.empty()) out["detail"] = s.detail;
  if (!s.node.empty()) out["node"] = s.node;
  return out;
}

std::vector<noted_step> read_steps(const json::object& answers, std::string_view object) {
  std::vector<noted_step> out;
  for (auto& node : api::list_at(answers, {"nodes"})) {
    for (auto& s : api::list_at(node, {"steps"})) {
      auto what = std::find(stage_names.begin(), stage_names.end(), api::string_at(s, {"step"}));
      if (api::string_at(s, {"object"}) != object || what == stage_names.end()) continue;
      out.push_back({api::time_point(api::duration(api::int_at(s, {"atUs"}))),
                     static_cast<stage>(what - stage_names.begin()), api::int_at(s, {"revision"}),
                     std::string(api::string_at(s, {"component"})), std::string(api::string_at(s, {"detail"})),
                     std::string(api::find(s, {"node"}) ? api::string_at(s, {"node"})
                                                        : api::string_at(node, {"name"}))});
    }
  }
  return out;
}

std::vector<noted_step> ordered(std::vector<noted_step> steps) {
  std::stable_sort(steps.begin(), steps.end(), [](auto& a, auto& b) { return a.at < b.at; });
  for (int turn : {2, 1, 0}) bring_forward(steps, turn);
  drop_predecessors(steps);
  drop_idle_repeats(steps);
  return steps;
}

std::string text_of(const noted_step& s) {
  switch (s.what) {
    case stage::created: return fmt::format("written: created for {}", s.detail);
    case stage::written: return fmt::format("written: {}", s.detail);
    case stage::removed: return fmt::format("written: removed for {}", s.detail);
    case stage::committed: return fmt::format("committed as revision {}", s.revision);
    case stage::bound: return fmt::format("bound to {}, committed as revision {}", s.detail, s.revision);
    case stage::told:
      return fmt::format("notified of revision {}", s.revision);
    case stage::reconciled: return fmt::format("reconciled: {}", s.detail.empty() ? "nothing to do" : s.detail);
    case stage::scheduled: return fmt::format("scheduled to {}", s.detail);
    case stage::seen: return fmt::format("seen by its node {}", s.detail);
    case stage::ready: return "Ready";
    case stage::reported: return s.detail;
  }
  return {};
}

} // namespace troupe::policies::inspection
