#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/diagnostics/inspector/asked.hpp"
#include "actors/diagnostics/inspector/node_queries.hpp"
#include "actors/diagnostics/inspector/pod_failures.hpp"
#include "actors/diagnostics/inspector/requests.hpp"
#include "actors/diagnostics/inspector/recording_queries.hpp"
#include "actors/diagnostics/inspector/window.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/span_buffer.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/metrics/process.hpp"
#include "policies/api/untrusted_json.hpp"
#include "policies/diagnostics/inspector/health_report.hpp"
#include "policies/framework/peer_error.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <caf/actor_clock.hpp>
#include <fmt/format.h>
#include <optional>
#include <spdlog/spdlog.h>
#include <sstream>

namespace troupe::actors::inspector {

namespace {

namespace inspection = policies::inspection;

json::object identity(std::uint64_t node, const std::string& name) { return {{"node", node}, {"name", name}}; }

std::optional<json::object> parse_object(const std::string& text) {
  auto value = api::parse_or_null(text);
  if (!value.is_object()) return {};
  return std::move(value.get_object());
}

policies::metrics::load_history::moment moment_of(self_pointer self) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(self->clock().now().time_since_epoch());
}

json::object set_log_level(const std::string& level, const std::string& by) {
  constexpr std::string_view levels = "trace, debug, info, warning, error, critical or off";
  auto wanted = spdlog::level::from_str(level); // An unknown name also gives "off".
  if (wanted == spdlog::level::off && level != "off")
    return error_result(fmt::format("\"{}\" is not a log level: use {}", level, levels));
  auto before = spdlog::level::to_string_view(spdlog::get_level());
  spdlog::warn("inspector: log_level level={} by=\"{}\"", level, by);
  spdlog::set_level(wanted);
  return done_result(fmt::format("log level set to {} (was {})", level, before));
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

task<json::object> query_peer(self_pointer self, std::uint64_t id, const peer_table::peer& node, std::string question,
                              caf::timespan timeout) {
  const auto failed = [&](std::string_view reason) { return merged(identity(id, node.name), error_result(reason)); };
  if (!node.handle) co_return failed("the node is not connected");
  const auto response = co_await self->request(node.handle, timeout, call_atom::value, std::move(question)).or_error();
  if (!response && response.error() == caf::sec::request_timeout) co_return failed("the node did not respond");
  if (!response) co_return failed(text_of(response.error()));
  auto body = api::parse_untrusted(*response);
  if (!body) co_return failed("the response is not valid JSON");
  co_return merged(std::move(*body), identity(id, node.name)); // A node must not claim to be another one.
}

json::object describe_memory(const environment_ptr& env) {
  return metrics::memory_document(metrics::measure_memory(), env ? env->memory().get() : nullptr);
}

} // namespace

json::object merged(json::object base, json::object more) {
  for (auto& member : more) base[member.key()] = std::move(member.value());
  return base;
}

void peer_table::update(const node_list& records, const inspector_config& config, const dependencies& needs) {
  const auto before = std::exchange(nodes_, {});
  addresses_.clear();
  const auto disabled_in_cluster = policies::cluster::disabled_in(records);
  for (auto& n : records) {
    // Only control-plane nodes can reach the inspectors of other nodes.
    if (n.removed || (!config.control_plane && n.id != config.node_id)) continue;
    const auto disabled = n.placed ? n.placed->disabled | disabled_in_cluster : disabled_in_cluster;
    auto& node = nodes_[n.id];
    node.name = n.name;
    node.control_plane = n.control_plane;
    node.placement = {.components = n.components() - disabled, .disabled = n.components() & disabled};
    auto& of = addresses_[n.name];
    for (auto& a : {n.address, n.pod_cidr})
      if (!a.empty()) of.push_back(a);
    if (const auto known = before.find(n.id); known != before.end())
      node.handle = known->second.handle;
    else if (n.id != config.node_id)
      needs.watch(roles::inspector_of(n.id), [this, id = n.id](const inspector_actor& provider) {
        const auto found = nodes_.find(id);
        if (found == nodes_.end()) return;
        found->second.handle = provider;
        if (provider && found->second.control_plane) store_processes_[to_string(provider.node())] = found->second.name;
      });
  }
  nodes_[config.node_id].name = config.node_name;
}

bool peer_table::is_control_plane_inspector(const caf::strong_actor_ptr& actor) const {
  for (const auto& [id, node] : nodes_)
    if (node.control_plane && node.handle && node.handle.address() == actor) return true;
  return false;
}

std::string peer_table::node_of_process(const std::string& id) const {
  const auto known = store_processes_.find(id);
  return known == store_processes_.end() ? "<unknown>" : known->second;
}

bool inspector_state::has_api_server() const {
  // A node with only the store reaches another node's API server, which does not let it act for users.
  const auto& components = peers_.nodes().at(config_.node_id).placement.components;
  return api_ && (!components || components->has(policies::cluster::component::apiserver));
}

apiserver::client inspector_state::api_client() const { return {self_->core(), api_, config_.api_timeout}; }

void inspector_state::record(events::report event) {
  if (config_.recorder && *config_.recorder) self_->send(*config_.recorder, event_atom::value, share(std::move(event)));
}

bool inspector_state::trusts(const caf::strong_actor_ptr& caller) const {
  if (!config_.control_plane) return true; // Workers have links only to the control plane.
  return caller && (caller->node() == self_->node() || peers_.is_control_plane_inspector(caller));
}

task<json::array> inspector_state::gather(json::object question, std::string node, caf::timespan work_timeout) {
  json::array results;
  results.reserve(peers_.nodes().size()); // The queries refer to the elements.
  std::vector<task<>> queries;
  for (const auto& entry : peers_.nodes())
    if (node.empty() || node == entry.second.name)
      queries.push_back(
          query_node(entry.first, question, config_.node_timeout + work_timeout, results.emplace_back(nullptr)));
  co_await when_all(std::move(queries));
  co_return results;
}

task<> inspector_state::query_node(std::uint64_t id, const json::object& question, caf::timespan timeout,
                                   json::value& result) {
  const auto node = peers_.nodes().at(id);
  const auto spans = tracing::span_buffer::of(self_->home_system());
  const auto sent_ns = spans->now_ns();
  json::object response;
  if (id == config_.node_id) {
    response = co_await query_self(question);
  } else {
    auto encoded = text::valid_utf8(json::serialize(question));
    response = co_await query_peer(self_, id, node, std::move(encoded), timeout);
  }
  if (api::string_at(question, {"what"}) == "actors") add_components(node.placement, response);
  if (api::string_at(question, {"what"}) == "spans") { // The round trip bounds the offset of the node's clock.
    response["sentNs"] = sent_ns;
    response["receivedNs"] = spans->now_ns();
    response["collector"] = id == config_.node_id;
  }
  result = std::move(response);
}

task<std::string> inspector_state::serve_peer(json::object question) {
  const auto response = co_await query_self(question);
  co_return text::valid_utf8(json::serialize(response));
}

task<json::object> inspector_state::query_self(const json::object& question) {
  auto result = co_await execute(question);
  if (result.contains("node") && result.contains("name")) co_return result;
  co_return merged(identity(config_.node_id, config_.node_name), std::move(result));
}

task<json::object> inspector_state::execute(const json::object& question) {
  const auto number = [&](std::string_view key) { return api::int_at(question, {key}); };
  const auto flag = [&](std::string_view key) { return api::bool_at(question, {key}); };
  const auto word = [&](std::string_view key) { return std::string(api::string_at(question, {key})); };
  const auto kind = word("what");
  const auto by = word("by");
  const auto id = static_cast<std::uint64_t>(number("id"));
  const auto shard = static_cast<std::uint32_t>(number("shard"));
  if (kind == "actors") co_return document(inspection::with_types(local_.sample(flag("all")), flag("types")));
  if (kind == "actor") co_return co_await describe_with_stall(*this, id);
  if (kind == "store") co_return co_await local_.describe_store();
  if (kind == "snapshot") co_return co_await local_.take_snapshot(shard, by);
  if (kind == "restart") co_return co_await local_.restart_actor(id, by);
  if (kind == "pause") co_return local_.pause_actor(id, std::chrono::seconds(number("seconds")), by);
  if (kind == "resume") co_return local_.resume_actor(id, by);
  if (kind == "trace") co_return tracer_.trace(question);
  if (kind == "drain") co_return tracer_.drain_actor(id, flag("end"), by);
  if (kind == "memory") co_return describe_memory(config_.env);
  if (kind == "podFailures") co_return report_pod_failures(*self_, question);
  if (kind == "history") co_return history_of(question);
  if (kind == "chaos") co_return co_await order_chaos(question);
  if (kind == "upgrade") co_return co_await run_upgrade_job(question);
  if (kind == "logLevel") co_return set_log_level(word("level"), by);
  if (kind == "spanReports") co_return co_await gather_span_reports(*this, question);
  const auto* query = find_node_query(kind);
  if (query && query->report) co_return query->report(*this, question);
  if (query) co_return co_await query->report_later(*this, question);
  json::object out;
  if (kind == "problems") out["problems"] = inspection::problem_documents(health::problems_of(self_->home_system()));
  else if (kind == "steps") out["steps"] = steps_of(question);
  else
    out = error_report("this version does not support the query \"" + kind + "\"",
                       policies::peer_error::unsupported_query);
  co_return out;
}

task<json::object> inspector_state::order_chaos(const json::object& question) {
  if (!chaos_) co_return error_result("it was started without --allow-chaos");
  const auto verb = api::string_at(question, {"order"});
  const bool runs_helpers = verb.ends_with("App") || verb == "heal";
  const chaos::client injector(self_->core(), chaos_, runs_helpers ? fault_timeout : config_.actor_timeout);
  const auto order = json::serialize(question);
  const auto response = co_await injector.order(order).or_error();
  if (!response) co_return error_result("the node's chaos actor did not respond: " + text_of(response.error()));
  co_return parse_object(*response).value_or(json::object());
}

/// Inspectors relay the requests of `troupe upgrade`, because they already connect an API server to every node.
task<json::object> inspector_state::run_upgrade_job(const json::object& request) {
  if (!config_.upgrade) co_return error_result("this node cannot be upgraded");
  const std::function<json::object()> job = std::bind_front(config_.upgrade, request);
  const auto worker = spawn_blocking(*self_, *config_.env, upgrade_job, job);
  const auto result = co_await self_->request(worker, config_.upgrade_timeout, call_atom::value).or_error();
  if (!result) co_return error_result(text_of(result.error()));
  auto out = json::parse(*result).as_object();
  out.emplace("node", config_.node_id);
  out.emplace("name", config_.node_name);
  co_return out;
}

json::array inspector_state::steps_of(const json::object& question) const {
  json::array out;
  std::istringstream objects{std::string(api::string_at(question, {"objects"}))};
  for (std::string object; config_.env && std::getline(objects, object, ',');)
    for (auto& s : config_.env->steps().of("/registry/" + object)) {
      if (s.who.starts_with(inspection::remote_store_prefix)) {
        s.node = peers_.node_of_process(s.who.substr(inspection::remote_store_prefix.size()));
        s.who = "store";
      }
      auto shown = document(s);
      shown["object"] = object;
      out.push_back(std::move(shown));
    }
  return out;
}

void inspector_state::note_load() {
  history_.add(moment_of(self_), config_.read_load());
  self_->after("read_load", history_.pause(), [this] { note_load(); });
}

api::json::object inspector_state::history_of(const api::json::object& question) const {
  constexpr auto longest = std::chrono::duration_cast<std::chrono::minutes>(policies::metrics::load_history::kept);
  std::chrono::minutes span(api::int_at(question, {"minutes"}));
  auto out = history_.document(moment_of(self_), span.count() > 0 ? std::min(span, longest) : longest);
  return merged(std::move(out), identity(config_.node_id, config_.node_name));
}

inspector_actor::behavior_type inspector_state::start(const directory::directory_actor& directory,
                                                      inspector_config settings) {
  config_ = std::move(settings);
  directory_ = directory;
  const dependencies needs(self_, directory);
  peers_.update({}, config_, needs);
  local_.bind(needs);
  needs.subscribe(roles::membership);
  needs.bind(roles::fault_injector, chaos_);
  // Workers reach an API server too, but it does not let them act for users.
  if (config_.control_plane) needs.bind(roles::api_server, api_);
  self_->send(directory, directory::watch_own_atom::value, self_->core().subscriber());
  directory::offer(directory, roles::inspector_routes, self_);
  directory::offer(directory, roles::inspector_of(config_.node_id), self_);
  if (config_.direct) config_.direct->set(inspector_actor(self_));
  if (config_.read_load) note_load();
  return {
      [this](http_atom, const apiserver::http_exchange_ptr& x, const apiserver::user& who) { serve(*this, x, who); },
      [this](http_atom, const apiserver::http_exchange_ptr& x, const apiserver::user& who, bool everybody) {
        serve_visitor(*this, x, who, everybody);
      },
      [this](call_atom, const std::string& question) -> caf::result<std::string> {
        if (auto& caller = self_->current_sender(); !trusts(caller)) {
          spdlog::warn("inspector: refused asker={}", caf::to_string(caller));
          return json::serialize(
              error_report("the node accepts queries only from control-plane nodes",
                           policies::peer_error::untrusted_caller));
        }
        return self_->respond_with(serve_peer(parse_object(question).value_or(json::object())));
      },
      [this, needs](nodes_atom, const shared<node_list>& all) { peers_.update(*all, config_, needs); },
      [this](offer_atom, const std::string& role, const caf::strong_actor_ptr& provider) {
        local_.role_changed(role, provider);
      },
  };
}

inspector_actor::behavior_type inspector(self_pointer self, directory::directory_actor directory,
                                         inspector_config config) {
  return self->state.start(directory, std::move(config));
}

} // namespace troupe::actors::inspector
