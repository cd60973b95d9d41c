#include "actors/diagnostics/inspector/requests.hpp"
#include "actors/diagnostics/inspector/http.hpp"
#include "actors/framework/base/span_buffer.hpp"
#include "actors/framework/base/step_board.hpp"
#include "policies/apiserver/interface/query.hpp"
#include "policies/diagnostics/inspector/waterfall.hpp"

namespace troupe::actors::inspector {

namespace {

constexpr const char* invalid_trace_id = "?trace= must be a trace ID of 32 hexadecimal digits";

std::vector<inspection::trace_summary> traces_begun_here(const tracing::span_buffer& buffer) {
  inspection::trace_summarizer summarizer;
  for (tracing::span_batch batch{.more = true}; batch.more;) {
    batch = buffer.read({}, batch.cursor);
    for (const auto& span : batch.spans)
      summarizer.add(span);
  }
  return summarizer.summaries(buffer.now_ns());
}

} // namespace

query_result<inspection::span_report> report_spans(inspector_state& state, const inspection::spans_query& query) {
  const auto id = inspection::read_trace_id(query.trace);
  if (!id) return inspection::query_failure(invalid_trace_id);
  const auto buffer = tracing::span_buffer::of(state.actor()->home_system());
  const auto batch = buffer->read(id, 0, inspection::max_spans_per_node);
  inspection::span_report out{.now_ns = buffer->now_ns(), .dropped = batch.dropped};
  if (batch.more) out.dropped += buffer->read(id, batch.cursor, SIZE_MAX).spans.size();
  if (batch.spans.empty()) return out;
  auto samples = state.local().sample(true).actors;
  std::map<std::uint64_t, std::string> names; // An actor that has exited has no entry, and is shown by its kind.
  for (const auto& each : samples)
    names.emplace(each.id, each.label);
  out.blocked_actors = inspection::describe_blocked_actors(std::move(samples));
  for (const auto& span : batch.spans)
    out.spans.items.push_back({span, {}, names[span.actor], std::nullopt});
  return out;
}

inspection::requests_report report_requests(inspector_state& state) {
  const auto buffer = tracing::span_buffer::of(state.actor()->home_system());
  inspection::requests_report out{.traces = traces_begun_here(*buffer),
                                  .dropped_traces = buffer->stats().dropped_traces};
  if (const auto& env = state.config().env)
    out.slow_requests = api::decode_documents<inspection::slow_request_report>(env->steps().slow_requests(env->now()));
  return out;
}

task<> serve_waterfall(inspector_state& state, apiserver::http_exchange_ptr x, std::string node) {
  const auto parameters = net::http::parse_query(x->request.query);
  const auto id = inspection::read_trace_id(net::http::first(parameters, "trace"));
  if (!id) co_return reject(*x, api::bad_request(invalid_trace_id));
  const bool all = policies::pipeline::flag({parameters.begin(), parameters.end()}, "all");
  const inspection::inspector_query query{inspection::spans_query{.trace = inspection::trace_id_text(id)}};
  const auto results = co_await state.gather(query, std::move(node), caf::timespan::zero());
  auto trace = align_trace(id, inspection::decode_results<inspection::collected_spans>(results));
  respond(*x, 200, api::encode_document(build_waterfall(std::move(trace), all)));
}

} // namespace troupe::actors::inspector
