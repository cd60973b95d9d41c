#include "actors/apiserver/request_tracer.hpp"
#include "actors/framework/base/span_buffer.hpp"
#include "actors/framework/base/stamp.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "policies/text/encoding.hpp"
#include <cmath>

namespace troupe::actors::apiserver {

namespace {

void count_skipped_trace(const char* reason) {
  static constexpr metrics::family skipped{"troupe_traces_skipped_total", "counter",
                                           "Requests that were sampled or named a trace, but were not traced.", true};
  metrics::instruments::instance().count(skipped, {{"reason", reason}})->fetch_add(1, std::memory_order_relaxed);
}

/// A trace can start only after authentication, so its first spans are added afterwards. Returns the ID of the root,
/// and moves `cause` to the end of these spans.
std::uint64_t add_arrival_spans(tracing::span_buffer& buffer, const request_record& record, caf::actor_id actor,
                                tracing::context& cause) {
  const auto& timing = record.timing();
  tracing::span next{.trace = cause.trace, .id = buffer.open(cause), .actor = actor, .actor_kind = worker_state::name};
  const auto root = next.id;
  next.name = "request";
  next.detail = text::first_bytes(record.summary(), tracing::span_buffer::max_text_bytes);
  next.caused_ns = next.queued_ns = std::chrono::nanoseconds(timing.arrived().time_since_epoch()).count();
  next.start_ns = next.end_ns = next.queued_ns + timing.ns_in(request_phase::queue);
  buffer.add(next);

  next.id = buffer.open(cause);
  next.parent = root;
  next.name = "authentication";
  next.detail.clear();
  next.caused_ns = next.queued_ns = next.start_ns;
  next.end_ns += timing.ns_in(request_phase::authentication);
  if (record.used_provider) next.work = tracing::category::outside;
  cause.span = next.id;
  cause.caused_ns = next.end_ns;
  buffer.add(std::move(next));
  return root;
}

} // namespace

request_tracer::request_tracer(worker_env& env, const dependencies& needs, const authorizer& access)
    : env_(env), authorizer_(access) {
  if (env.config().traces.endpoint.empty()) return;
  needs.watch(roles::trace_export, [this](const trace_export_actor& provider) {
    exporter_ = provider && provider.node() == env_.self()->node() ? provider : trace_export_actor();
  });
}

void request_tracer::check_sender(const http_exchange& x, const user& sender) const {
  if (!x.record->tag && !x.request.fields.contains("traceparent")) return;
  authorization::attributes wanted;
  wanted.who = {sender.name, sender.uid, sender.groups};
  wanted.verb = "get";
  wanted.path = "/troupe/v1/inspect/waterfall";
  // Kubernetes accepts the header from system:masters and system:monitoring.
  x.record->may_trace =
      (!x.record->tag && wanted.who.in_group("system:monitoring")) || authorizer_.allow(wanted).has_value();
  if (x.record->may_trace) return;
  x.record->tag = {};
  count_skipped_trace("forbidden");
}

tracing::traceparent request_tracer::choose_trace(const http_exchange& x) {
  const auto& record = *x.record;
  if (record.tag) return {record.tag, 0, true};
  if (record.may_trace && x.request.fields.count("traceparent") == 1)
    if (const auto header = tracing::parse_traceparent(x.request.fields.find("traceparent"))) return *header;
  if (!exporter_ || !record.request().is_resource() || record.request().who.name == "system:anonymous") return {};
  const auto& draw = env_.random();
  if (std::ldexp(static_cast<double>(draw() >> 11), -53) >= env_.config().traces.sampling_rate) return {};
  if (limiter_.try_take(env_.steady_now())) return {{draw(), draw()}, 0, true};
  count_skipped_trace("rate_limit");
  return {};
}

void request_tracer::start(const http_exchange& x) {
  using tracing::span_buffer;
  const auto chosen = choose_trace(x);
  if (!chosen.sampled) return;
  auto& record = *x.record;
  const auto buffer = span_buffer::of(env_.self()->system());
  // An instrumented client may send the header with every request, which must not displace `troupe inspect request`.
  auto cause = record.tag ? buffer->begin(chosen.trace, tracing::trace_kind::requested, span_buffer::requested_lifetime)
                          : buffer->begin(chosen.trace, tracing::trace_kind::sampled, span_buffer::sampled_lifetime);
  if (!cause) return count_skipped_trace("buffer_full");
  const auto root = add_arrival_spans(*buffer, record, env_.self()->id(), cause);
  if (exporter_) {
    const auto& request = record.request();
    const auto title = request.verb + ' ' + (request.is_resource() ? request.resource_path() : request.path);
    env_.self()->send(exporter_, traced_request_atom::value, chosen.trace.high, chosen.trace.low, root, chosen.parent,
                      std::string(text::first_bytes(title, span_buffer::max_text_bytes)));
  }
  tracing::resume(cause, "authorization", tracing::category::handler);
  record.cause = tracing::current();
}

request_record_ptr request_tracer::record_call(const call& request) const {
  const auto& host = env_.config().env;
  const auto* mail = env_.self()->current_mailbox_element();
  // A stamp has real time, which a simulation must not use.
  const auto* stamp = mail && host->threads() ? stamp_of(*mail) : nullptr;
  auto record = std::make_shared<request_record>(env_.self()->system(), stamp ? stamp->enqueued : env_.steady_now());
  record->identify(host, attributes_of(request));
  record->cause = tracing::current();
  if (record->cause) tracing::set_detail(record->summary());
  return record;
}

} // namespace troupe::actors::apiserver
