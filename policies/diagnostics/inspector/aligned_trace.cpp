#include "policies/diagnostics/inspector/aligned_trace.hpp"
#include "policies/framework/tracing/pod_steps.hpp"
#include "policies/framework/tracing/traceparent.hpp"
#include "policies/text/encoding.hpp"
#include <fmt/format.h>
#include <map>
#include <numeric>

namespace troupe::policies::inspection {

namespace {

/// Limits the age of a span, so that sums of durations cannot overflow.
constexpr std::int64_t max_span_age_ns = 86'400'000'000'000;
constexpr std::int64_t max_clock_reading = std::int64_t{1} << 61;

/// The offset that converts a node's times to the collector's is between `low` and `high`.
struct clock_bounds {
  std::int64_t now = 0, low = 0, high = 0;

  [[nodiscard]] std::int64_t plausible(std::int64_t time) const { return std::clamp(time, now - max_span_age_ns, now); }
  [[nodiscard]] std::int64_t convert(std::int64_t time) const { return plausible(time) + std::midpoint(low, high); }
};

struct reported_span {
  aligned_span span;
  std::size_t clock = 0;
};

api::json::array encode_span(const aligned_span& span) {
  api::json::array out;
  for (const auto id : {span.id, span.parent, span.actor})
    out.emplace_back(static_cast<std::int64_t>(id));
  const std::string_view labels[] = {span.actor_kind, span.actor_name, span.name, span.detail};
  for (const auto label : labels)
    out.emplace_back(label);
  for (const auto time : {span.caused_ns, span.arrived_ns, span.queued_ns, span.start_ns, span.end_ns})
    out.emplace_back(time);
  for (const auto category : {span.wait, span.work})
    out.emplace_back(static_cast<int>(category));
  for (const bool flag : {span.milestone, span.failed})
    out.emplace_back(flag ? 1 : 0);
  return out;
}

/// Reads the fields of `encode_span` in order. A missing or invalid field is zero or empty.
class span_fields {
public:
  explicit span_fields(const api::json::array& fields) : fields_(fields) {}

  std::int64_t number() {
    const auto* field = fields_.if_contains(next_++);
    return field && field->is_int64() ? field->get_int64() : 0;
  }
  std::string label() {
    const auto* field = fields_.if_contains(next_++);
    return field && field->is_string() ? trace_label(field->get_string()) : "";
  }
  tracing::category category() {
    const auto value = number();
    const bool is_known = value >= 0 && value <= static_cast<int>(tracing::category::timer);
    return is_known ? static_cast<tracing::category>(value) : tracing::category::unknown;
  }

private:
  const api::json::array& fields_;
  std::size_t next_ = 0;
};

aligned_span decode_span(const api::json::array& encoded) {
  span_fields fields(encoded);
  aligned_span out;
  for (auto* id : {&out.id, &out.parent, &out.actor})
    *id = static_cast<std::uint64_t>(fields.number());
  for (auto* label : {&out.actor_kind, &out.actor_name, &out.name, &out.detail})
    *label = fields.label();
  for (auto* time : {&out.caused_ns, &out.arrived_ns, &out.queued_ns, &out.start_ns, &out.end_ns})
    *time = fields.number();
  for (auto* category : {&out.wait, &out.work})
    *category = fields.category();
  for (auto* flag : {&out.milestone, &out.failed})
    *flag = fields.number() != 0;
  if (out.actor_name.empty()) out.actor_name = out.actor_kind;
  return out;
}

/// Adds what the user must know about a node: missing spans and blocked actors.
void add_node_warnings(const node_result<collected_spans>& result, aligned_trace& trace) {
  const auto node = trace_label(result.name);
  const auto& report = result.report;
  if (result.error_code == peer_error::unsupported_query) trace.old_nodes.push_back(node);
  if (!result.error.empty())
    trace.warnings.push_back(fmt::format("node {} is missing from the trace: {}", node, trace_label(result.error)));
  if (const auto dropped = report.dropped + report.spans.rejected; dropped > 0) {
    trace.warnings.push_back(fmt::format("node {} dropped {} spans; trace a smaller change", node, dropped));
    trace.truncated = true;
  }
  for (std::size_t i = 0; i < std::min(report.blocked_actors.size(), max_blocked_per_node); ++i)
    trace.blocked_actors.push_back(fmt::format("node {}: {}", node, trace_label(report.blocked_actors[i])));
}

/// Moves the latest observation of each subject from one node's spans to the trace.
void take_observations(std::vector<aligned_span>& spans, aligned_trace& trace) {
  const auto is_observation = [](const aligned_span& span) { return span.name == tracing::pod_step::observation; };
  std::map<std::string, const aligned_span*> latest;
  for (const auto& span : spans) {
    if (!is_observation(span)) continue;
    auto& known = latest[span.detail.substr(0, span.detail.find(": "))];
    if (!known || known->end_ns <= span.end_ns) known = &span;
  }
  for (const auto& [subject, span] : latest)
    trace.observations.push_back(span->detail);
  std::erase_if(spans, is_observation);
}

/// Returns what the round trip of the query shows about a node's clock.
clock_bounds initial_clock_bounds(const collected_spans& report) {
  clock_bounds out{.now = std::clamp(report.now_ns, -max_clock_reading, max_clock_reading)};
  if (report.round_trip.is_local) return out;
  auto oldest = out.now;
  for (const auto& span : report.spans.items)
    oldest = std::min(oldest, out.plausible(span.start_ns));
  const auto drift = (out.now - oldest) / 20'000; // The clocks may have drifted by 50 ppm since the first span.
  out.low = report.round_trip.sent_ns - out.now - drift;
  out.high = std::max(out.low, report.round_trip.received_ns - out.now + drift);
  return out;
}

/// Orders the spans with parents first. Leaves out repeated IDs, and spans that descend from a cycle.
std::vector<reported_span> link_to_parents(std::vector<reported_span> spans) {
  std::map<std::uint64_t, std::size_t> by_id;
  for (std::size_t i = 0; i < spans.size(); ++i)
    by_id.emplace(spans[i].span.id, i);
  std::multimap<std::uint64_t, std::size_t> children;
  std::vector<reported_span> out;
  for (const auto& [id, index] : by_id) {
    if (by_id.contains(spans[index].span.parent))
      children.emplace(spans[index].span.parent, index);
    else
      out.push_back(std::move(spans[index]));
  }
  for (std::size_t parent = 0; parent < out.size(); ++parent)
    for (auto [child, end] = children.equal_range(out[parent].span.id); child != end; ++child)
      out.emplace_back(std::move(spans[child->second])).span.parent_index = parent;
  return out;
}

/// Returns the first time of a span that is on its own node's clock.
std::int64_t first_local_time(const tracing::span& span) {
  if (span.arrived_ns != 0) return span.arrived_ns;
  return span.queued_ns != 0 ? span.queued_ns : span.start_ns;
}

/// No message arrives before it was sent, so the fastest message in each direction narrows the bounds. They never
/// widen, so false times cannot move another node's clock by more than the round trip to that node.
void narrow_clock_bounds(std::vector<clock_bounds>& clocks, const std::vector<reported_span>& spans) {
  std::map<std::pair<std::size_t, std::size_t>, std::int64_t> fastest;
  for (const auto& [span, to] : spans) {
    const auto from = span.parent_index ? spans[*span.parent_index].clock : to;
    if (from == to) continue;
    const auto delay = clocks[to].plausible(first_local_time(span)) - clocks[from].plausible(span.caused_ns);
    auto& least = fastest.try_emplace(std::pair(from, to), delay).first->second;
    least = std::min(least, delay);
  }
  constexpr int max_hops = 4;
  for (int hop = 0; hop < max_hops; ++hop)
    for (const auto& [ends, delay] : fastest) {
      auto &from = clocks[ends.first], &to = clocks[ends.second];
      to.low = std::clamp(from.low - delay, to.low, to.high);
      from.high = std::clamp(to.high + delay, from.low, from.high);
    }
}

} // namespace

std::string trace_id_text(tracing::trace_id id) { return fmt::format("{:016x}{:016x}", id.high, id.low); }

tracing::trace_id read_trace_id(std::string_view input) {
  const auto header = tracing::parse_traceparent(fmt::format("00-{}-{:016x}-01", input, 1));
  return header ? header->trace : tracing::trace_id{};
}

std::string trace_label(std::string_view input) {
  constexpr std::size_t max_bytes = 320;
  auto out = text::escape_controls(text::first_bytes(input, max_bytes));
  std::ranges::replace_if(out, [](char c) { return c == '\n' || c == '\t'; }, ' ');
  return out;
}

api::json::array span_list_codec::write(const span_list& spans) {
  api::json::array out;
  for (const auto& span : spans.items)
    out.push_back(encode_span(span));
  return out;
}

span_list span_list_codec::read(const api::json::object& parent, std::string_view key) {
  const auto& encoded = api::list_at(parent, {key});
  span_list out;
  for (const auto& each : encoded) {
    if (!each.is_array() || out.items.size() == max_spans_per_node) continue;
    if (auto span = decode_span(each.get_array()); span.id != 0) out.items.push_back(std::move(span));
  }
  out.rejected = encoded.size() - out.items.size();
  return out;
}

std::vector<std::string> describe_blocked_actors(std::vector<actor_sample> actors) {
  constexpr std::uint64_t blocked_ns = 500'000'000;
  std::erase_if(actors, [](const actor_sample& each) { return !each.paused && each.waiting_ns < blocked_ns; });
  std::ranges::sort(actors, std::greater(), [](const auto& each) { return std::pair(each.paused, each.waiting_ns); });
  actors.resize(std::min(actors.size(), max_blocked_per_node));
  std::vector<std::string> out;
  for (const auto& each : actors)
    out.push_back("actor " + each.shown_name() + (each.paused ? " is paused" : " is behind with its messages"));
  return out;
}

aligned_trace align_trace(tracing::trace_id id, node_results<collected_spans> results) {
  aligned_trace out{.id = id};
  std::vector<reported_span> reported;
  std::vector<clock_bounds> clocks;
  for (auto& result : results) {
    add_node_warnings(result, out);
    take_observations(result.report.spans.items, out);
    out.now_ns = std::max(out.now_ns, result.report.round_trip.received_ns);
    clocks.push_back(initial_clock_bounds(result.report));
    const auto node = trace_label(result.name);
    for (auto& span : result.report.spans.items) {
      span.trace = id;
      span.node = node;
      reported.push_back({std::move(span), clocks.size() - 1});
    }
  }
  const auto count = reported.size();
  auto linked = link_to_parents(std::move(reported));
  if (linked.size() < count)
    out.warnings.push_back(fmt::format("{} spans have invalid IDs and were ignored", count - linked.size()));
  narrow_clock_bounds(clocks, linked);
  for (auto& [span, clock] : linked) {
    const auto& own = clocks[clock];
    const auto first = own.convert(first_local_time(span));
    bool is_remote = span.arrived_ns != 0;
    if (const auto parent = span.parent_index) {
      const auto parent_clock = linked[*parent].clock;
      is_remote = is_remote || parent_clock != clock;
      span.caused_ns = std::max(clocks[parent_clock].convert(span.caused_ns), out.spans[*parent].start_ns);
    } else {
      span.caused_ns = span.parent == 0 && span.caused_ns != 0 && !is_remote ? own.convert(span.caused_ns) : first;
    }
    // Drift can leave a contradiction that no constant offset resolves. The effect then moves behind its cause.
    span.arrived_ns = is_remote ? std::max(first, span.caused_ns) : span.caused_ns;
    span.queued_ns = std::max(own.convert(span.queued_ns), span.arrived_ns);
    span.start_ns = std::max(own.convert(span.start_ns), span.queued_ns);
    span.end_ns = std::max(own.convert(span.end_ns), span.start_ns);
    out.spans.push_back(std::move(span));
  }
  return out;
}

} // namespace troupe::policies::inspection
