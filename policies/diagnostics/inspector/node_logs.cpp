#include "policies/diagnostics/inspector/node_logs.hpp"
#include "policies/diagnostics/inspector/actor_names.hpp"
#include "policies/diagnostics/inspector/component_tree.hpp"
#include "policies/diagnostics/inspector/redact.hpp"
#include "policies/framework/units.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

std::string printable_log_text(std::string_view input) {
  return text::replace_all(text::escape_controls(input), "\n", "\\n");
}

/// Returns the actor that wrote the line. If it has exited, returns the only actor of the same name, or null.
const actor_sample* log_author(const node_log_line& line, const std::vector<actor_sample>& actors) {
  if (line.actor_id == 0) return nullptr;
  const actor_sample* successor = nullptr;
  std::size_t candidates = 0;
  for (const auto& actor : actors) {
    if (actor.id == line.actor_id) return &actor;
    if (actor.name != line.kind || actor.label != line.label) continue;
    successor = &actor;
    ++candidates;
  }
  return candidates == 1 ? successor : nullptr;
}

std::string_view log_component(const actor_sample* author, std::string_view prefix) {
  if (author) return author->component;
  if (prefix == "runtime" || prefix == "cri" || prefix == "images") return "kubelet";
  return std::ranges::count(actor_groups, prefix) > 0 ? prefix : "shared";
}

std::vector<log_entry> select_log_lines(const std::vector<node_log_line>& lines, const node_log_query& query,
                                        const std::vector<actor_sample>& actors) {
  std::vector<log_entry> out;
  for (auto line = lines.rbegin(); line != lines.rend() && out.size() < query.tail; ++line) {
    if (line->level < query.level || line->time < query.since) continue;
    // Filters see only redacted text, so they cannot be used to test guesses of a credential.
    const auto message = printable_log_text(redact_log_message(text::valid_utf8(line->message)));
    const auto prefix = std::string_view(message).substr(0, message.find(':'));
    const auto* author = log_author(*line, actors);
    const auto component = log_component(author, prefix);
    if (!query.component.empty() && query.component != component && query.component != prefix) continue;
    const auto& logged_name = line->label.empty() ? line->kind : line->label;
    const auto& name = author ? author->shown_name() : logged_name;
    const bool is_selected = query.actor.empty() || query.actor == name || query.actor == line->kind ||
                             query.actor == std::to_string(line->actor_id) ||
                             (author && std::ranges::count(author->roles, query.actor) > 0);
    if (!is_selected) continue;
    out.push_back({.time = api::format_micro_time(line->time),
                   .level = std::string(node_log_levels[std::min(line->level, std::size(node_log_levels) - 1)]),
                   .component = std::string(component),
                   .actor = name,
                   .actor_id = line->actor_id,
                   .message = message});
  }
  std::reverse(out.begin(), out.end());
  return out;
}

/// Returns what is missing before the lines of a node's report, or an empty string.
std::string log_gap_notice(const log_report& report, bool following) {
  std::string out;
  if (report.restarted) out = "Troupe restarted, so its last lines before that may be missing; ";
  if (report.missed > 0)
    out += fmt::format("{} {}", report.missed,
                       following ? "lines were evicted before they were read; " : "older lines are not in memory; ");
  if (!out.empty()) out += fmt::format("the full log is in {}", report.destination);
  return out;
}

} // namespace

error_or<node_log_query> parse_node_log_query(const logs_query& parameters, std::uint64_t node, std::int64_t run,
                                              api::time_point now) {
  node_log_query out;
  out.component = parameters.component;
  out.actor = current_name(parameters.actor);
  if (const std::string_view level = parameters.level; !level.empty()) {
    const std::string_view wanted = level == "warn" ? "warning" : level;
    out.level = static_cast<std::size_t>(std::ranges::find(node_log_levels, wanted) - std::begin(node_log_levels));
    if (out.level == std::size(node_log_levels))
      return troupe::failure(fmt::format("invalid level \"{}\": use {}", level, text::join(node_log_levels, ", ")));
  }
  for (auto cursor : text::split(parameters.cursor, ',')) {
    if (cursor.empty()) continue;
    const auto of_node = text::parse_integer<std::uint64_t>(text::take_until(cursor, '.'));
    if (of_node && *of_node != node) continue;
    const auto of_run = text::parse_integer<std::int64_t>(text::take_until(cursor, '.'));
    const auto position = text::parse_integer<std::uint64_t>(cursor);
    if (!of_node || !of_run || !position) return troupe::failure("invalid cursor: use NODE.RUN.NEXT from a response");
    out.restarted = *of_run != run;
    out.from = out.restarted ? 0 : *position;
    return out;
  }
  if (const auto& tail = parameters.tail; !tail.empty() && tail != "-1") {
    const auto count = text::parse_integer<std::size_t>(tail);
    if (!count) return troupe::failure(fmt::format("invalid tail \"{}\": use a number of lines, or -1 for all", tail));
    out.tail = *count;
  }
  if (const auto& since = parameters.since; !since.empty()) {
    const auto age = units::parse(since, units::durations(1, 1));
    if (!age) return troupe::failure("invalid since", age.error());
    out.since = now - std::chrono::duration_cast<api::duration>(std::chrono::nanoseconds(*age));
  }
  return out;
}

log_report build_log_report(const retained_log& log, const node_log_query& query,
                            const std::vector<actor_sample>& actors) {
  auto selected = select_log_lines(log.lines, query, actors);
  const bool wants_older = selected.size() < query.tail && (log.lines.empty() || log.lines.front().time >= query.since);
  return {.lines = std::move(selected),
          .run = log.run,
          .next = log.next,
          .missed = wants_older ? log.evicted : 0,
          .from_start = wants_older && query.from == 0 && log.evicted == 0,
          .restarted = query.restarted,
          .destination = log.destination};
}

bool is_polling_audit(std::string_view message) {
  if (!message.starts_with("inspector: audit ")) return false;
  // The client chooses the path, which is between these two fields.
  const auto verb = message.find(" verb="), allowed = message.rfind(" allowed=");
  if (verb == message.npos || allowed == message.npos || !message.substr(allowed).starts_with(" allowed=true"))
    return false;
  message.remove_prefix(verb);
  return message.starts_with(" verb=GET ") || message.starts_with(" verb=POST path=\"/troupe/v1/inspect/trace?");
}

std::string node_log_text(const log_entry& line) {
  return printable_log_text(
      fmt::format("{} {} {:<7} [{}] {}", line.node, line.time, line.level, line.actor, line.message));
}

node_log_reader::batch node_log_reader::accept(const node_results<log_report>& results) {
  batch out;
  for (const auto& result : results) {
    const auto id = result.node;
    const auto add_notice = [&](std::string_view notice) {
      if (!notice.empty()) out.notices.push_back(printable_log_text(fmt::format("node {}: {}", result.name, notice)));
    };
    if (!result.error.empty()) {
      out.failed = true;
      if (errors_[id] != result.error)
        add_notice(fmt::format("{}; on that host, see 'journalctl -u troupe', or troupe.log in /var/log or <data-dir>",
                               result.error));
      errors_[id] = result.error;
      continue;
    }
    if (errors_.erase(id) > 0) add_notice("reconnected");
    add_notice(log_gap_notice(result.report, cursors_.contains(id)));
    cursors_[id] = fmt::format("{}.{}.{}", id, result.report.run, result.report.next);
    for (const auto& line : result.report.lines)
      out.lines.emplace_back(line).node = result.name;
  }
  std::ranges::stable_sort(out.lines, {}, &log_entry::time);
  return out;
}

std::string node_log_reader::cursor() const {
  std::string out;
  for (const auto& entry : cursors_)
    out.append(out.empty() ? "" : ",").append(entry.second);
  return out;
}

} // namespace troupe::policies::inspection
