#include "actors/diagnostics/inspector/trace_exporter.hpp"
#include "actors/diagnostics/inspector/requests.hpp"
#include "actors/framework/base/handle.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/span_buffer.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/framework/settings/stored.hpp"
#include "net/curl/client.hpp"
#include "policies/diagnostics/inspector/critical_path.hpp"
#include "policies/diagnostics/inspector/otlp.hpp"
#include "policies/framework/health/problems/trace_export_failed.hpp"
#include "policies/framework/health/problems/traces_dropped.hpp"
#include "policies/framework/queueing/backoff.hpp"

namespace troupe::actors::inspector {

namespace {

using exported_atom = caf::atom_constant<caf::atom("exported")>;

using trace_exporter_actor = apiserver::trace_export_actor::extend<
    /// From the HTTP client's thread: the collector's status and body, or 0 and an error message.
    caf::reacts_to<exported_atom, int, std::string>>;

void count_exported_traces(const char* result, std::int64_t count) {
  static constexpr metrics::family exported{"troupe_traces_exported_total", "counter",
                                            "Traces that were sent to the collector or dropped.", true};
  metrics::instruments::instance().count(exported, {{"result", result}})->fetch_add(count, std::memory_order_relaxed);
}

error_or<net::tls::context> collector_trust(const std::string& ca_file) {
  net::tls::client_options options;
  if (!ca_file.empty()) {
    const auto bundle = settings::read_setting_file(ca_file);
    if (!bundle) return tl::unexpected(bundle.error());
    options.ca_pem = *bundle;
  }
  return net::tls::context::client(options);
}

struct trace_exporter_state {
  static inline const char* name = "trace_exporter";
  using self_pointer = stateful<trace_exporter_state, trace_exporter_actor::base>*;
  explicit trace_exporter_state(self_pointer s) : self(s) {}

  static constexpr std::chrono::seconds poll_interval{2};
  static constexpr std::size_t waiting_requests_max = 2'048, queue_bytes_max = 8 << 20, concurrent_collections = 8;

  struct waiting_trace {
    std::chrono::steady_clock::time_point deadline;
    policies::inspection::exported_requests requests;
  };

  void add(tracing::trace_id id, std::uint64_t span, policies::inspection::exported_request request);
  task<> collect_all();
  task<> collect(tracing::trace_id id);
  void send_queued();
  void post();
  void on_response(int status, std::string_view body);
  void drop(std::int64_t traces, std::string_view cause) const;

  self_pointer self;
  environment_ptr env;
  apiserver::tracing_options options;
  inspector_actor local_inspector;
  std::map<tracing::trace_id, waiting_trace> waiting;
  std::size_t waiting_requests = 0;
  bool is_collecting = false;
  std::string queued;
  std::shared_ptr<const std::string> sending; ///< Also set during a backoff
  std::int64_t queued_traces = 0, sending_traces = 0;
  policies::queueing::backoff retries{std::chrono::seconds(1), std::chrono::seconds(30)};
  std::optional<net::tls::context> trust;
  std::unique_ptr<net::curl::client> http_client;
};

void trace_exporter_state::drop(std::int64_t traces, std::string_view cause) const {
  count_exported_traces("dropped", traces);
  health::reporter(*self).record(health::traces_dropped, "", cause);
}

void trace_exporter_state::add(tracing::trace_id id, std::uint64_t span,
                               policies::inspection::exported_request request) {
  if (waiting_requests >= waiting_requests_max) return drop(1, "too many traces wait to be collected");
  auto& trace = waiting[id];
  if (trace.requests.empty()) trace.deadline = self->clock().now() + tracing::span_buffer::sampled_lifetime;
  if (trace.requests.emplace(span, std::move(request)).second) ++waiting_requests;
  if (!std::exchange(is_collecting, true)) start_task(collect_all());
}

task<> trace_exporter_state::collect_all() {
  while (!waiting.empty()) {
    std::vector<tracing::trace_id> due;
    due.reserve(waiting.size());
    for (const auto& each : waiting)
      due.push_back(each.first);
    co_await wait_for(self->core(), poll_interval);
    while (!due.empty()) {
      std::vector<task<>> collections;
      for (; !due.empty() && collections.size() < concurrent_collections; due.pop_back())
        collections.push_back(collect(due.back()));
      co_await when_all(std::move(collections));
      send_queued();
    }
  }
  is_collecting = false;
}

task<> trace_exporter_state::collect(tracing::trace_id id) {
  // A request that arrives during the collection is missing from its result, and waits for the next one.
  const auto wanted = waiting.at(id);
  error_or<policies::inspection::aligned_trace> trace = troupe::failure("the inspector is not running");
  if (local_inspector) trace = co_await request_trace(self, local_inspector, id);
  const bool is_quiet = trace && policies::inspection::progress_of_trace(*trace).finished;
  const auto now = self->clock().now();
  if (!is_quiet && now < wanted.deadline) co_return;
  auto& rest = waiting.at(id);
  for (const auto& each : wanted.requests)
    waiting_requests -= rest.requests.erase(each.first);
  rest.deadline = now + tracing::span_buffer::sampled_lifetime;
  if (rest.requests.empty()) waiting.erase(id);
  if (!trace) co_return drop(1, "cannot collect a trace: " + trace.error().message());
  if (!is_quiet) trace->warnings.emplace_back("the trace was still running when it was exported");
  trace->now_ns = std::chrono::nanoseconds(now.time_since_epoch()).count();
  const std::chrono::nanoseconds wall_now = env->now().time_since_epoch();
  const auto encoded = policies::inspection::encode_otlp(*trace, wanted.requests, wall_now.count());
  if (encoded.empty()) co_return drop(1, "a trace was evicted before it was collected");
  if (queued.size() + (sending ? sending->size() : 0) + encoded.size() > queue_bytes_max)
    co_return drop(1, "the export queue is full");
  queued += encoded;
  ++queued_traces;
}

void trace_exporter_state::send_queued() {
  if (sending || queued.empty()) return;
  sending = std::make_shared<const std::string>(std::exchange(queued, std::string()));
  sending_traces = std::exchange(queued_traces, 0);
  post();
}

void trace_exporter_state::post() {
  if (!env->threads()) return on_response(0, "a simulated cluster cannot connect to external servers");
  auto url = net::http::parse_url(options.endpoint);
  if (!url) return on_response(0, "the URL is invalid");
  if (url->target == "/") url->target = "/v1/traces";
  if (!trust) {
    auto loaded = collector_trust(options.ca_file);
    if (!loaded) return on_response(0, loaded.error().message());
    trust = std::move(*loaded);
  }
  if (!http_client) http_client = std::make_unique<net::curl::client>();
  net::curl::request request{.method = "POST", .url = std::move(*url), .body = sending};
  request.fields.add("Content-Type", "application/x-protobuf");
  http_client->send(std::move(request), {trust.value(), std::chrono::seconds(10), 64 << 10},
                    [me = weak_handle<trace_exporter_actor>(self)](net::curl::result<net::curl::response> got) {
                      me.notify(exported_atom::value, got ? got->head.status : 0,
                                std::move(got ? got->body : got.error().message));
                    });
}

void trace_exporter_state::on_response(int status, std::string_view body) {
  const auto outcome = policies::inspection::read_otlp_response(status, body);
  health::reporter(*self).set(health::trace_export_failed, "", outcome.retry ? outcome.error : std::string());
  if (outcome.retry) return self->after("retry_export", retries.next(), [this] { post(); });
  outcome.error.empty() ? count_exported_traces("sent", sending_traces) : drop(sending_traces, outcome.error);
  retries.reset();
  sending.reset();
  sending_traces = 0;
  send_queued();
}

trace_exporter_actor::behavior_type trace_exporter(trace_exporter_state::self_pointer self, const environment_ptr& env,
                                                   const directory::directory_actor& directory, std::uint64_t node_id,
                                                   const apiserver::tracing_options& options) {
  self->state.env = env;
  self->state.options = options;
  dependencies(self, directory).bind(roles::inspector_of(node_id), self->state.local_inspector);
  directory::offer(directory, roles::trace_export, self);
  tell_state(self, [self] {
    return api::json::object{{"runningTraces", self->state.waiting.size()},
                             {"queuedTraces", self->state.queued_traces + self->state.sending_traces},
                             {"failures", self->state.retries.failures()}};
  });
  return {
      [self](apiserver::traced_request_atom, std::uint64_t high, std::uint64_t low, std::uint64_t span,
             std::uint64_t caller, const std::string& title) { self->state.add({high, low}, span, {caller, title}); },
      [self](exported_atom, int status, const std::string& body) { self->state.on_response(status, body); },
  };
}

} // namespace

caf::actor spawn_trace_exporter(caf::local_actor& parent, const environment_ptr& env,
                                const directory::directory_actor& directory, std::uint64_t node_id,
                                const apiserver::tracing_options& options) {
  return any_actor(parent.spawn(trace_exporter, env, directory, node_id, options)).handle();
}

} // namespace troupe::actors::inspector
