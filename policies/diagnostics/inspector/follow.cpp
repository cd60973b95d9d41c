#include "policies/diagnostics/inspector/follow.hpp"
#include "policies/diagnostics/why/why.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <ranges>
#include <set>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;

struct guide {
  const noted_ways& noted; ///< in order
  std::vector<station> out;

  void add(std::string_view time, const std::string& object, std::string_view who, std::string what) {
    auto at = api::parse_time(time);
    if (!at) return;
    bool coarse = time.find('.') == std::string_view::npos;
    if (is_noted(*at + std::chrono::seconds(coarse ? 1 : 0), object, who)) return;
    out.push_back({*at, object, std::string(who), std::move(what), coarse, {}});
  }

  /// Whether the steps that are noted reach back to what has happened before `end`. A kubelet may have been started
  /// anew since, and know less than the others.
  [[nodiscard]] bool is_noted(api::time_point end, const std::string& object, std::string_view who) const {
    auto way = noted.find(object);
    if (way == noted.end()) return false;
    bool by_kubelet = object.starts_with("pod/") && (who == "kubelet" || who.empty());
    for (auto& s : way->second) {
      if (by_kubelet && s.who != "kubelet") continue;
      return s.what == stage::created || s.what == stage::seen || s.at < end;
    }
    return false;
  }
  [[nodiscard]] bool is_noted(const std::string& object, std::string_view text) const {
    auto way = noted.find(object);
    return way != noted.end() && std::any_of(way->second.begin(), way->second.end(), [&](auto& s) {
             // The scheduler's event says the same as its step, and in seconds.
             return (s.what == stage::reported && s.detail == text) ||
                    (s.what == stage::scheduled && text.starts_with("Scheduled: "));
           });
  }

  void object(const json::object& o) {
    auto name = name_of(o);
    auto creator = std::string_view();
    std::string_view first;
    for (auto& f : api::list_at(o, {"metadata", "managedFields"})) {
      auto time = api::string_at(f, {"time"}), who = api::string_at(f, {"manager"});
      if (first.empty() || time < first) {
        first = time;
        creator = who;
      }
    }
    add(api::string_at(o, {"metadata", "creationTimestamp"}), name, creator, "written");
    for (auto& f : api::list_at(o, {"metadata", "managedFields"}))
      changed(name, f, first);
    add(api::string_at(o, {"status", "startTime"}), name, "kubelet", "seen by its node");
    add(api::string_at(o, {"metadata", "deletionTimestamp"}), name, "", "end of its grace period");
    for (auto& c : api::list_at(o, {"status", "conditions"}))
      reached(name, c);
    for (auto* list : {"initContainerStatuses", "containerStatuses"})
      for (auto& c : api::list_at(o, {"status", list}))
        ran(name, c);
  }

  void changed(const std::string& name, const json::value& f, std::string_view first) {
    auto time = api::string_at(f, {"time"});
    if (time == first) return; // That is the station "written".
    auto part = api::string_at(f, {"subresource"});
    add(time, name, api::string_at(f, {"manager"}),
        part.empty() ? std::string("last change") : fmt::format("last change of its {}", part));
  }

  void reached(const std::string& name, const json::value& c) {
    auto type = api::string_at(c, {"type"}), status = api::string_at(c, {"status"});
    auto why = api::string_at(c, {"reason"});
    auto what = type == "PodScheduled" && status == "True" ? std::string("bound to its node")
                : why.empty()                              ? fmt::format("{} is {}", type, status)
                                                           : fmt::format("{} is {} ({})", type, status, why);
    add(api::string_at(c, {"lastTransitionTime"}), name, type == "PodScheduled" ? "scheduler" : "", std::move(what));
  }

  void ran(const std::string& name, const json::value& c) {
    auto container = api::string_at(c, {"name"});
    for (auto* state : {"state", "lastState"}) {
      add(api::string_at(c, {state, "running", "startedAt"}), name, "kubelet",
          fmt::format("container {} started", container));
      add(api::string_at(c, {state, "terminated", "startedAt"}), name, "kubelet",
          fmt::format("container {} started", container));
      add(api::string_at(c, {state, "terminated", "finishedAt"}), name, "kubelet",
          fmt::format("container {} exited with {}", container, api::int_at(c, {state, "terminated", "exitCode"})));
    }
  }

  void event(const json::object& e) {
    auto text = fmt::format("{}: {}", api::string_at(e, {"reason"}), api::string_at(e, {"message"}));
    std::string kind(api::string_at(e, {"involvedObject", "kind"}));
    auto name = name_of({{"kind", kind}, {"metadata", {{"name", api::string_at(e, {"involvedObject", "name"})}}}});
    if (is_noted(name, text)) return;
    auto count = api::int_at(e, {"count"}, 1);
    if (count > 1) text += fmt::format(" ({} times)", count);
    auto who = api::string_at(e, {"source", "component"});
    if (who.empty()) who = api::string_at(e, {"reportingComponent"});
    auto time = api::string_at(e, {"eventTime"});
    if (time.empty()) time = api::string_at(e, {"firstTimestamp"});
    if (auto at = api::parse_time(time))
      out.push_back({*at, name, std::string(who), std::move(text), time.find('.') == std::string_view::npos, {}});
  }
};

/// What has a whole second for its time may have happened anywhere in it.
std::string after(const station& before, const station& s) {
  auto us = (s.at - before.at).count();
  constexpr std::int64_t second = 1'000'000;
  if ((s.coarse || before.coarse) && us < second) return "?";
  if (us < 1'000) return fmt::format("+{}us", us);
  if (us < 1'000'000) return fmt::format("+{:.1f}ms", static_cast<double>(us) / 1e3);
  return fmt::format("+{:.1f}s", static_cast<double>(us) / 1e6);
}

} // namespace

std::vector<station> follow(const std::vector<json::object>& objects, const std::vector<json::object>& events,
                            const noted_ways& noted) {
  noted_ways ways;
  for (auto& [object, steps] : noted)
    ways.emplace(object, ordered(steps));
  guide g{ways, {}};
  for (auto& o : objects)
    g.object(o);
  for (auto& e : events)
    g.event(e);
  for (auto& [object, steps] : ways)
    for (std::size_t i = 0; i < steps.size(); ++i) {
      const auto& s = steps[i];
      g.out.push_back({s.at, object, s.who, text_of(s), false, s.node, origin_of(steps, i)});
    }
  // Within a second whose parts are not known, the order is that in which objects own each other and tell things.
  std::stable_sort(g.out.begin(), g.out.end(), [](auto& a, auto& b) { return a.at < b.at; });
  return std::move(g.out);
}

json::object document(const station& s) {
  return {{"time", s.coarse ? api::format_time(s.at) : api::format_micro_time(s.at)},
          {"object", s.object},
          {"component", s.who},
          {"node", s.node},
          {"from", s.from},
          {"what", s.what}};
}

std::vector<std::vector<std::string>> follow_table(const std::vector<station>& all) {
  std::vector<std::vector<std::string>> out{{"TIME", "AFTER", "OBJECT", "WHO", "NODE", "WHAT"}};
  const station* before = nullptr;
  for (auto& s : all) {
    auto since = before ? after(*before, s) : std::string("-");
    const auto where = (s.from.empty() ? "" : s.from + "→") + (s.node.empty() ? "-" : s.node);
    out.push_back({s.coarse ? api::format_time(s.at) : api::format_micro_time(s.at), since, s.object,
                   s.who.empty() ? "-" : s.who, where, s.what});
    before = &s;
  }
  return out;
}

namespace {

using step_span = std::span<const noted_step>;

bool is_write(stage what) { return what == stage::created || what == stage::written || what == stage::removed; }
bool is_commit(stage what) { return what == stage::committed || what == stage::bound; }

template <class Predicate> std::string node_of_last(step_span steps, Predicate matches) {
  for (const auto& step : steps | std::views::reverse)
    if (matches(step)) return step.node;
  return {};
}

/// The detail of a write ends with its user.
std::string caller_of(const noted_step& write, step_span before) {
  constexpr std::string_view node_user = "system:node:";
  const auto user = std::string_view(write.detail).substr(write.detail.rfind(' ') + 1);
  if (user.starts_with(node_user)) return std::string(user.substr(node_user.size()));
  if (user == "system:kube-scheduler") return node_of_last(before, [](auto& s) { return s.who == "scheduler"; });
  if (user == "system:kube-controller-manager" || user == "system:cloud-controller")
    return node_of_last(before, [](auto& s) { return s.what == stage::reconciled; });
  return {};
}

/// A component reads from its own node's watch cache if there is one. Otherwise any API server may serve it.
std::string caches_of(const noted_step& reaction, step_span all) {
  std::set<std::string> nodes;
  for (const auto& step : all)
    if (step.what == stage::told) nodes.insert(step.node);
  return nodes.contains(reaction.node) ? std::string() : text::join(nodes, ",");
}

std::string sender_of(step_span steps, std::size_t index) {
  const auto& step = steps[index];
  const auto same_revision = [&](bool (*is)(stage)) {
    return node_of_last(steps, [&](auto& s) { return s.revision == step.revision && is(s.what); });
  };
  if (is_write(step.what)) return caller_of(step, steps.first(index));
  if (is_commit(step.what)) return same_revision(is_write);
  if (step.what == stage::told) return same_revision(is_commit);
  // A controller's step with a revision is the creation of this object, which its owner caused.
  const bool reacts =
      step.what == stage::scheduled || step.what == stage::seen || (step.what == stage::reconciled && !step.revision);
  return reacts ? caches_of(step, steps) : std::string();
}

} // namespace

std::string origin_of(step_span steps, std::size_t index) {
  auto sender = sender_of(steps, index);
  if (sender == steps[index].node) sender.clear();
  return sender;
}

} // namespace troupe::policies::inspection
