#include "actors/diagnostics/inspector/flows.hpp"
#include "actors/diagnostics/inspector/http.hpp"
#include "actors/diagnostics/inspector/load.hpp"
#include "actors/diagnostics/inspector/node_logs.hpp"
#include "actors/diagnostics/inspector/pod_failures.hpp"
#include "actors/diagnostics/inspector/recording_queries.hpp"
#include "actors/diagnostics/inspector/requests.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/metrics/process.hpp"
#include "policies/diagnostics/inspector/health_report.hpp"
#include "policies/framework/outside_text.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

// Executes each kind of query in this process, and encodes its report.
namespace troupe::actors::inspector {

namespace {

using encoded_report = task<json::object>;

encoded_report ready_report(json::object report) { co_return report; }

template <class Report> encoded_report awaited_report(task<query_result<Report>> running) {
  const auto result = co_await running;
  co_return encode_result(result);
}

query_result<inspection::action_report> set_log_level(const std::string& level, const std::string& user) {
  constexpr std::string_view levels = "trace, debug, info, warning, error, critical or off";
  const auto wanted = spdlog::level::from_str(level); // An unknown name also gives "off".
  if (wanted == spdlog::level::off && level != "off")
    return inspection::query_failure(fmt::format("\"{}\" is not a log level: use {}", level, levels));
  const auto before = spdlog::level::to_string_view(spdlog::get_level());
  spdlog::warn("inspector: log_level level={} by=\"{}\"", level, user);
  spdlog::set_level(wanted);
  return inspection::action_report{fmt::format("log level set to {} (was {})", level, before)};
}

using upgrade_job_actor = caf::typed_actor<
    /// Runs the job, and responds with its result as JSON.
    caf::replies_to<call_atom>::with<std::string>>;

struct upgrade_job_state {
  static inline const char* name = "upgrade";
};

/// Handles one request on its own thread, and exits.
upgrade_job_actor::behavior_type upgrade_job(stateful<upgrade_job_state, upgrade_job_actor::base>* self,
                                             const std::function<json::object()>& job) {
  return {[=](call_atom) {
    auto response = json::serialize(job());
    self->quit();
    return response;
  }};
}

/// Inspectors relay the requests of `troupe upgrade`, because they already connect an API server to every node.
encoded_report relay_to_upgrade_agent(self_pointer self, const inspector_config& config, json::object request) {
  if (!config.upgrade) co_return inspection::encode_error({"this node cannot be upgraded"});
  const std::function<json::object()> job = std::bind_front(config.upgrade, std::move(request));
  const auto worker = spawn_blocking(*self, *config.env, upgrade_job, job);
  const auto result = co_await self->request(worker, config.upgrade_timeout, call_atom::value).or_error();
  if (!result) co_return inspection::encode_error({text_of(result.error())});
  auto out = json::parse(*result).as_object();
  out.emplace("node", config.node_id);
  out.emplace("name", config.node_name);
  co_return out;
}

encoded_report relay_to_chaos_actor(self_pointer self, const inspector_config& config, chaos::chaos_actor target,
                                    json::object order) {
  if (!target) co_return inspection::encode_error({"it was started without --allow-chaos"});
  const auto verb = api::string_at(order, {"order"});
  const bool runs_helpers = verb.ends_with("App") || verb == "heal";
  const chaos::client injector(self->core(), target, runs_helpers ? fault_timeout : config.actor_timeout);
  const auto encoded = json::serialize(order);
  const auto response = co_await injector.order(encoded).or_error();
  if (!response)
    co_return inspection::encode_error({"the node's chaos actor did not respond: " + text_of(response.error())});
  co_return api::parse_or_empty(*response);
}

/// Returns what this process has recently done with the objects.
json::object report_steps(const environment_ptr& env, const peer_table& peers, std::string_view objects) {
  json::object out;
  auto& steps = out["steps"].emplace_array();
  if (!env) return out;
  for (const std::string_view object : text::split(objects, ','))
    for (auto& step : env->steps().of(fmt::format("/registry/{}", object))) {
      if (step.who.starts_with(inspection::remote_store_prefix)) {
        step.node = peers.node_of_process(step.who.substr(inspection::remote_store_prefix.size()));
        step.who = "store";
      }
      step.detail = policies::printable_excerpt(step.detail, policies::outside_text::bytes_max);
      steps.emplace_back(document(step)).as_object()["object"] = object;
    }
  return out;
}

} // namespace

/// Has an overload for each kind of query, so a new kind without a handler does not compile.
struct inspector_state::query_handlers {
  inspector_state& state;
  const inspection::inspector_query& whole;

  encoded_report operator()(const inspection::unknown_query& query) const {
    return ready_report(inspection::encode_error(
        {"this version does not support the query \"" + query.kind + "\"", policies::peer_error::unsupported_query}));
  }

  encoded_report operator()(const inspection::actors_query& query) const {
    return ready_report(document(with_types(state.local_.sample(query.all), query.types)));
  }
  encoded_report operator()(const inspection::actor_query& query) const {
    return awaited_report(describe_with_stall(state, query.id));
  }
  encoded_report operator()(const inspection::restart_query& query) const {
    return awaited_report(state.local_.restart_actor(query.id, whole.user));
  }
  encoded_report operator()(const inspection::pause_query& query) const {
    return ready_report(
        encode_result(state.local_.pause_actor(query.id, std::chrono::seconds(query.seconds), whole.user)));
  }
  encoded_report operator()(const inspection::resume_query& query) const {
    return ready_report(encode_result(state.local_.resume_actor(query.id, whole.user)));
  }

  encoded_report operator()(const inspection::trace_query& query) const {
    return ready_report(api::encode_document(state.tracer_.trace(query, whole.user)));
  }
  encoded_report operator()(const inspection::drain_query& query) const {
    return ready_report(api::encode_document(state.tracer_.drain_actor(query, whole.user)));
  }
  encoded_report operator()(const inspection::flows_query& /*query*/) const {
    return ready_report(api::encode_document(report_flows(state.local_)));
  }
  encoded_report operator()(const inspection::load_query& /*query*/) const {
    return awaited_report(report_load(state));
  }

  encoded_report operator()(const inspection::store_query& /*query*/) const {
    return awaited_report(state.local_.describe_store());
  }
  encoded_report operator()(const inspection::snapshot_query& query) const {
    return awaited_report(state.local_.take_snapshot(static_cast<std::uint32_t>(query.shard), whole.user));
  }

  encoded_report operator()(const inspection::memory_query& /*query*/) const {
    const auto& env = state.config_.env;
    return ready_report(metrics::memory_document(metrics::measure_memory(), env ? env->memory().get() : nullptr));
  }
  encoded_report operator()(const inspection::problems_query& /*query*/) const {
    json::object out;
    out["problems"] = inspection::problem_documents(health::problems_of(state.self_->home_system()));
    return ready_report(std::move(out));
  }
  encoded_report operator()(const inspection::history_query& query) const {
    return ready_report(state.report_history(std::chrono::minutes(query.minutes)));
  }
  encoded_report operator()(const inspection::steps_query& query) const {
    return ready_report(report_steps(state.config_.env, state.peers_, query.objects));
  }
  encoded_report operator()(const inspection::pod_failures_query& query) const {
    return ready_report(api::encode_document(report_pod_failures(*state.self_, query)));
  }

  encoded_report operator()(const inspection::logs_query& query) const {
    return ready_report(encode_result(report_logs(state, query)));
  }
  encoded_report operator()(const inspection::log_level_query& query) const {
    return ready_report(encode_result(set_log_level(query.level, whole.user)));
  }
  encoded_report operator()(const inspection::recordings_query& /*query*/) const {
    return awaited_report(report_recordings(state));
  }
  encoded_report operator()(const inspection::recording_query& query) const {
    return awaited_report(report_recording(state, query));
  }

  encoded_report operator()(const inspection::requests_query& /*query*/) const {
    return ready_report(api::encode_document(report_requests(state)));
  }
  encoded_report operator()(const inspection::spans_query& query) const {
    return ready_report(encode_result(report_spans(state, query)));
  }
  encoded_report operator()(const inspection::collect_spans_query& query) const {
    return query_all_nodes(state, {inspection::spans_query{.trace = query.trace}});
  }

  encoded_report operator()(const inspection::chaos_query& /*query*/) const {
    return relay_to_chaos_actor(state.self_, state.config_, state.chaos_, encode_query(whole));
  }
  encoded_report operator()(const inspection::upgrade_query& /*query*/) const {
    return relay_to_upgrade_agent(state.self_, state.config_, encode_query(whole));
  }
};

task<json::object> inspector_state::execute(const inspection::inspector_query& query) {
  return std::visit(query_handlers{*this, query}, query.body);
}

} // namespace troupe::actors::inspector
