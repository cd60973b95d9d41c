#include "actors/diagnostics/inspector/requests.hpp"
#include "actors/diagnostics/inspector/asked.hpp"
#include "actors/diagnostics/inspector/node_queries.hpp"
#include "actors/framework/base/span_buffer.hpp"
#include "actors/framework/base/step_board.hpp"
#include "policies/apiserver/interface/query.hpp"
#include "policies/diagnostics/inspector/critical_path.hpp"
#include "policies/diagnostics/inspector/waterfall.hpp"

namespace troupe::actors::inspector {

namespace {

constexpr const char* invalid_trace_id = "?trace= must be a trace ID of 32 hexadecimal digits";

json::array describe_blocked_actors(std::vector<policies::inspection::actor_sample> samples) {
  constexpr std::uint64_t blocked_ns = 500'000'000;
  std::erase_if(samples, [](const policies::inspection::actor_sample& each) {
    return !each.paused && each.waiting_ns < blocked_ns;
  });
  std::ranges::sort(samples, std::greater(), [](const auto& each) { return std::pair(each.paused, each.waiting_ns); });
  json::array out;
  for (const auto& each : samples) {
    if (out.size() == policies::inspection::max_blocked_per_node) break;
    out.emplace_back("actor " + each.shown_name() + (each.paused ? " is paused" : " is behind with its messages"));
  }
  return out;
}

json::array traces_begun_here(const tracing::span_buffer& buffer) {
  struct summary {
    std::string title;
    std::int64_t start_ns = 0, spans = 0;
  };
  std::map<tracing::trace_id, summary> traces;
  for (tracing::span_batch batch{.more = true}; batch.more;) {
    batch = buffer.read({}, batch.cursor);
    for (const auto& span : batch.spans) {
      auto& trace = traces[span.trace];
      if (trace.spans++ == 0) trace.start_ns = span.start_ns;
      if (policies::inspection::is_better_title(span, trace.title)) trace.title = span.detail;
    }
  }
  json::array out;
  for (const auto& [id, trace] : traces)
    if (!trace.title.empty())
      out.push_back(json::object{{"traceId", policies::inspection::trace_id_text(id)},
                                 {"title", policies::inspection::trace_label(trace.title)},
                                 {"ageMs", (buffer.now_ns() - trace.start_ns) / 1'000'000},
                                 {"spans", trace.spans}});
  return out;
}

} // namespace

json::object report_spans(inspector_state& state, const json::object& parameters) {
  const auto id = policies::inspection::read_trace_id(api::string_at(parameters, {"trace"}));
  if (!id) return error_result(invalid_trace_id);
  const auto buffer = tracing::span_buffer::of(state.actor()->home_system());
  const auto batch = buffer->read(id, 0, policies::inspection::max_spans_per_node);
  const auto now = buffer->now_ns();
  auto dropped = batch.dropped;
  if (batch.more) dropped += buffer->read(id, batch.cursor, SIZE_MAX).spans.size();
  json::array spans, blocked;
  if (!batch.spans.empty()) {
    auto samples = state.local().sample(true).actors;
    std::map<std::uint64_t, std::string> names; // An actor that has exited has no entry, and is shown by its kind.
    for (const auto& each : samples)
      names.emplace(each.id, each.label);
    blocked = describe_blocked_actors(std::move(samples));
    for (const auto& span : batch.spans)
      spans.push_back(policies::inspection::encode_span(span, names[span.actor]));
  }
  return {{"nowNs", now}, {"dropped", dropped}, {"spans", std::move(spans)}, {"blockedActors", std::move(blocked)}};
}

json::object report_requests(inspector_state& state, const json::object& /*parameters*/) {
  const auto buffer = tracing::span_buffer::of(state.actor()->home_system());
  const auto& env = state.config().env;
  return {{"traces", traces_begun_here(*buffer)},
          {"droppedTraces", buffer->stats().dropped_traces},
          {"slowRequests", env ? env->steps().slow_requests(env->now()) : json::array()}};
}

json::object trace_question(std::string_view kind, tracing::trace_id id) {
  json::object parameters;
  parameters["trace"] = policies::inspection::trace_id_text(id);
  return node_question(kind, std::move(parameters));
}

task<policies::inspection::aligned_trace> collect_trace(inspector_state& state, tracing::trace_id id,
                                                        std::string node) {
  auto question = trace_question("spans", id);
  const auto reports = co_await state.gather(std::move(question), std::move(node), caf::timespan::zero());
  co_return policies::inspection::align_trace(id, reports);
}

task<json::object> gather_span_reports(inspector_state& state, const json::object& parameters) {
  auto question = node_question("spans", parameters);
  const std::string all_nodes;
  auto reports = co_await state.gather(std::move(question), all_nodes, caf::timespan::zero());
  json::object out;
  out["nodes"] = std::move(reports);
  co_return out;
}

task<> serve_waterfall(inspector_state& state, apiserver::http_exchange_ptr x, std::string node) {
  const auto query = net::http::parse_query(x->request.query);
  const auto id = policies::inspection::read_trace_id(net::http::first(query, "trace"));
  if (!id) co_return refuse(*x, api::bad_request(invalid_trace_id));
  const bool all = policies::pipeline::flag({query.begin(), query.end()}, "all");
  const auto trace = co_await collect_trace(state, id, std::move(node));
  respond(*x, 200, policies::inspection::waterfall_document(trace, all));
}

} // namespace troupe::actors::inspector
