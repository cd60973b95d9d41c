#include "policies/diagnostics/why/statements.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/log_errors.hpp"
#include "policies/framework/health/problems/backup_incomplete.hpp"
#include "policies/framework/health/problems/component_unavailable.hpp"
#include "policies/framework/health/problems/membership_change_failing.hpp"
#include "policies/framework/health/problems/node_address_unreachable.hpp"
#include "policies/framework/health/problems/node_unreachable.hpp"
#include "policies/framework/health/problems/shard_degraded.hpp"
#include "policies/framework/health/problems/shard_move_stalled.hpp"
#include "policies/framework/health/problems/shard_unavailable.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

/// The start and the end of each prefix that does not say what is wrong.
constexpr std::pair<std::string_view, std::string_view> error_wrappers[] = {
    {"rpc error: code = ", " desc = "},
    {"failed to pull and unpack image \"", "\": "},
    {"failed to resolve reference \"", "\": "},
    {"failed to do request: ", ""},
    {"failed to create task: ", ""},
    {"failed to create containerd task: ", ""},
    {"failed to create shim task: ", ""},
    {"OCI runtime create failed: ", ""},
    {"runc create failed: ", ""},
    {"ErrImagePull: ", ""},
    {" preemption: 0/", "Preemption is not helpful for scheduling"},
    {" preemption: 0/", "No preemption victims found for incoming pod"}};

bool is_code_in(std::string_view code, std::initializer_list<std::string_view> candidates) {
  return std::ranges::count(candidates, code) > 0;
}

std::string_view text_after(std::string_view input, std::string_view marker) {
  const auto at = input.find(marker);
  return at == std::string_view::npos ? input : input.substr(at + marker.size());
}

std::string_view own_message(const reason& found) {
  return std::string_view(found.text).substr(0, found.text.size() - std::min(found.text.size(), found.context_bytes));
}

std::string without_wrappers(std::string_view message) {
  std::string out(message);
  for (const auto& [start, end] : error_wrappers)
    if (const auto from = out.find(start); from != std::string::npos)
      if (const auto to = out.find(end, from + start.size()); to != std::string::npos)
        out.erase(from, to + end.size() - from);
  out.erase(out.find_last_not_of("., \n") + 1);
  return out;
}

/// Returns the name of the node if the reason says that one is down.
std::string_view lost_node_of(const reason& found) {
  if (is_code_in(found.code, {codes::node_status_unknown, health::node_unreachable.reason}))
    return text_after(found.object, "node/");
  if (found.code != codes::node_not_ready || !has_phrase(found.text, "the node ")) return {};
  const auto rest = text_after(found.text, "the node ");
  return rest.substr(0, rest.find_first_of(" ,"));
}

/// Returns the words of a message without those that differ between its repetitions.
std::string repetition_key(const reason& found) {
  const auto message = without_wrappers(own_message(found));
  std::string_view rest = message;
  if (found.log && has_phrase(rest, " exited with "))
    rest = text_after(rest, " exited with ");
  else if (rest.starts_with("container ") && text_after(text_after(rest, " "), " ") == text_after(rest, ": "))
    rest = text_after(rest, ": ");
  if (rest.starts_with("Error: ") || rest.starts_with("Error creating: ") || rest.starts_with("Back-off pulling "))
    rest = text_after(rest, ": ");
  rest = text_after(text_after(rest, "\" is forbidden: "), "\" is invalid: ");
  // These have the pod's address or a measurement.
  const bool ignores_numbers = is_code_in(found.code, {codes::unhealthy, codes::killed_by_probe, codes::cpu_throttled});
  std::string out;
  for (const auto term : terms_in(rest, "-.%"))
    if (term != text_after(found.object, "pod/") && !(ignores_numbers && has_phrase(term, ".|%")))
      out.append(" ").append(term);
  return out;
}

/// Whether the names are those of two replicas, or of a workload and its ReplicaSet.
bool are_related_objects(std::string_view a, std::string_view b) {
  const auto stem = [](std::string_view name) { return name.substr(0, name.rfind('-')); };
  const auto kind_a = text::take_until(a, '/'), kind_b = text::take_until(b, '/');
  if (kind_a == "pod" && kind_b == "pod") return stem(a) == stem(b);
  return kind_a != kind_b && (stem(a) == b || a == stem(b));
}

/// Whether two reasons of one object state the same fact in different words.
bool is_paraphrase(const reason& found, const reason& known) {
  if (found.code == codes::not_found && found.detail == details::pod_input) {
    auto name = text_after(found.text, "/");
    return known.text.find(fmt::format("\"{}\" not found", text::take_until(name, ','))) != std::string::npos;
  }
  if (known.code == codes::node_not_ready) return is_code_in(found.code, {codes::node_not_ready, "Ready"});
  if (found.code == codes::cpu_throttled && is_notice(found)) {
    auto name = text_after(found.text, "container ");
    return has_phrase(known.text, fmt::format("container {} is throttled", text::take_until(name, ' ')));
  }
  return known.code == codes::cpu_throttled && !is_notice(known) && !found.text.empty() &&
         known.text.ends_with(own_message(found));
}

struct ranked_reason {
  const reason* found;
  depth level;
  std::string key;
  std::string_view lost_node;
  std::size_t group = 0;
};

bool repeats_reason(const ranked_reason& later, const ranked_reason& earlier) {
  const auto &found = *later.found, &known = *earlier.found;
  if (!later.lost_node.empty()) return later.lost_node == earlier.lost_node;
  if (found.ns != known.ns) return false;
  if (found.log && known.log && found.log.value().container != known.log.value().container) return false;
  if (found.object != known.object && !are_related_objects(found.object, known.object)) return false;
  if (found.object == known.object && is_paraphrase(found, known)) return true;
  return !later.key.empty() && earlier.key.ends_with(later.key);
}

/// Whether the reason only says that something is not ready, which the count of ready pods shows too.
bool is_generic_symptom(const reason& found) {
  return found.fix.empty() &&
         is_code_in(found.code, {codes::minimum_replicas_unavailable, codes::containers_not_ready,
                                 codes::containers_not_initialized, codes::container_creating, codes::back_off});
}

bool is_cluster_problem(const health::listed_problem& found) {
  return is_code_in(found.reason, {health::shard_degraded.reason, health::shard_unavailable.reason,
                                   health::component_unavailable.reason, health::membership_change_failing.reason,
                                   health::shard_move_stalled.reason, health::backup_incomplete.reason});
}

} // namespace

reason_wording wording_of(const reason& found) {
  const auto own = own_message(found);
  reason_wording out{without_wrappers(own), found.text.substr(own.size())};
  bool is_quoted = false;
  // A quoted log line can contain quotes of its own, so counting them does not find its end.
  const std::size_t first = out.sentence.find(" logging \"") == std::string::npos ? 0 : out.sentence.rfind('"') + 1;
  for (auto i = first; i + 2 < out.sentence.size(); ++i) {
    if (out.sentence[i] == '"') is_quoted = !is_quoted;
    if (is_quoted || out.sentence.compare(i, 2, ". ") != 0) continue;
    const auto next = std::string_view(out.sentence).substr(i + 2);
    if (!text::is_upper(next.front()) && !next.starts_with("preemption: ")) continue;
    out.context.insert(0, next);
    out.sentence.resize(i);
  }
  if (out.context.starts_with("; ")) out.context.erase(0, 2);
  return out;
}

std::vector<reason_group> group_reasons(const std::vector<reason>& reasons) {
  const auto* cause = root_cause(reasons);
  const bool is_explained = cause && advice_for(*cause).level > depth::symptom;
  std::vector<ranked_reason> ranked;
  for (const auto& each : reasons)
    if (&each == cause || !is_explained || !is_generic_symptom(each))
      ranked.push_back({&each, advice_for(each).level, repetition_key(each), lost_node_of(each)});
  std::ranges::stable_sort(ranked, std::greater<>(),
                           [&](const ranked_reason& each) { return std::pair(each.found == cause, each.level); });
  std::vector<reason_group> out;
  for (auto next = ranked.begin(); next != ranked.end(); ++next) {
    const auto same = std::find_if(ranked.begin(), next, [&](const auto& each) { return repeats_reason(*next, each); });
    next->group = same == next ? out.size() : same->group;
    if (same == next) out.push_back({next->found});
    auto& group = out[next->group];
    const auto& object = next->found->object;
    // A ReplicaSet only mirrors its Deployment.
    if (object != group.first->object && !object.starts_with("replicaset/") &&
        std::ranges::count(group.others, object) == 0)
      group.others.push_back(object);
  }
  return out;
}

std::vector<problem> group_problems(std::vector<problem> problems) {
  std::vector<problem> out;
  for (auto& each : problems) {
    const std::string node(lost_node_of(each.cause));
    const auto is_same = [&](const problem& known) { return lost_node_of(known.cause) == node; };
    const auto same = node.empty() ? out.end() : std::ranges::find_if(out, is_same);
    if (same == out.end()) {
      out.push_back(std::move(each));
      continue;
    }
    for (auto& name : each.affected) {
      if (!each.cause.ns.empty() && each.cause.ns != same->cause.ns && std::ranges::count(name, '/') == 1)
        name.insert(0, each.cause.ns + "/");
      if (std::ranges::count(same->affected, name) == 0) same->affected.push_back(name);
    }
  }
  return out;
}

health_report attribute_problems(health_report report) {
  std::set<std::tuple<std::string, std::string, bool>> listed;
  for (auto& each : std::exchange(report.problems, {})) {
    // A missing route to a peer is a fault of the node that reports it.
    const bool is_about_peer = each.subject.starts_with("nodes/") && text_after(each.subject, "/") != each.node &&
                               each.reason != health::node_address_unreachable.reason;
    if (is_about_peer || is_cluster_problem(each)) {
      if (!listed.emplace(each.reason, each.subject, each.ongoing).second) continue;
      if (is_about_peer) each.cause += fmt::format("{}{})", reported_by, each.node);
      each.node = is_about_peer ? text_after(each.subject, "/") : std::string_view();
    }
    report.problems.push_back(std::move(each));
  }
  return report;
}

} // namespace troupe::policies::inspection
