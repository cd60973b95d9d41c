#include "actors/diagnostics/inspector/caller_reads.hpp"
#include "actors/diagnostics/inspector/caller_access.hpp"
#include "actors/diagnostics/inspector/pod_failures.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/memory.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "policies/api/untrusted_json.hpp"
#include "policies/diagnostics/inspector/health_report.hpp"
#include "policies/framework/outside_text.hpp"

namespace troupe::actors::inspector {

namespace {

using query_topic = inspection::node_query::topic;

constexpr std::size_t parallel_reads_max = 16;
constexpr std::size_t page_bytes_max = std::size_t{1} << 20, page_error_bytes_max = 1024;

shared<apiserver::call> call_for(const apiserver::user& who, const inspection::reading& r) {
  apiserver::call c;
  c.what = r.name.empty() ? apiserver::verb::list : apiserver::verb::get;
  c.who = who;
  c.group = r.type->gvk.group;
  c.version = r.type->gvk.version;
  c.resource = r.type->resource.resource;
  c.ns = r.ns;
  c.name = r.name;
  c.query = inspection::query_of(r);
  return share(std::move(c));
}

tl::unexpected<inspection::read_error> failed_read(int code, std::string_view message, std::string_view reason = "") {
  return tl::make_unexpected(inspection::read_error{code, std::string(message), std::string(reason)});
}

/// The schemas of CRDs take megabytes, and no rule reads them.
json::object without_schemas(const api::object& source) {
  json::object out(source.body(), json::storage_ptr());
  if (source.kind() != "CustomResourceDefinition") return out;
  out["metadata"].as_object().erase("annotations");
  for (auto& version : api::ensure_array(api::ensure_object(out, {"spec"}), "versions"))
    version.as_object().erase("schema");
  return out;
}

json::object path_permission(std::string_view path) {
  return {{"nonResourceAttributes", json::object{{"verb", "get"}, {"path", path}}}};
}

json::object permission_for(const inspection::node_query& query) {
  if (query.about == query_topic::health) return path_permission(inspection::problems_path);
  const bool is_log = query.about == query_topic::log;
  return {{"resourceAttributes", json::object{{"verb", "get"},
                                              {"resource", is_log ? "pods" : "nodes"},
                                              {"subresource", is_log ? "log" : "proxy"},
                                              {"namespace", query.ns},
                                              {"name", is_log ? query.pod : query.node}}}};
}

shared<streams::request> log_request_for(const inspection::node_query& query) {
  static_assert(inspection::log_bytes_max < streams::initial_credit, "log_tail grants no further credit");
  streams::request out;
  out.what = streams::kind::logs;
  out.ns = query.ns;
  out.pod = query.pod;
  out.container = query.container;
  out.previous = query.previous;
  out.timestamps = true;
  out.tail_lines = static_cast<std::int64_t>(query.tail_lines);
  out.limit_bytes = inspection::log_bytes_max;
  return share(std::move(out));
}

using log_tail_actor = caf::typed_actor<
    /// Opens the session, and responds with the lines.
    caf::replies_to<read_atom>::with<std::string>,
    /// From the session: a part of the log.
    caf::reacts_to<data_atom, streams::channel, std::string>,
    /// From the session: a channel has ended.
    caf::reacts_to<close_atom, streams::channel>,
    /// From the session: credit for input, which a log does not have.
    caf::reacts_to<credit_atom, std::uint32_t>>;

struct log_tail_state {
  static inline const char* name = "log_tail";
  std::string received;
  caf::actor session; ///< Its pump holds only a weak handle, so the session exits without this one.
  std::function<void(const caf::error&)> finish;
};

task<> open_log_session(log_tail_state& state, kubelet::kubelet_client node, shared<streams::request> wanted) {
  const auto opened = co_await node.open_session(wanted).or_error();
  if (opened)
    state.session = *opened;
  else
    state.finish(opened.error());
}

/// The client's end of one log session. It responds with the lines or an error, and exits.
log_tail_actor::behavior_type log_tail(stateful<log_tail_state, log_tail_actor::base>* self,
                                       const kubelet::kubelet_actor& source, const shared<streams::request>& wanted,
                                       caf::timespan timeout) {
  return {[=](read_atom) -> caf::result<std::string> {
            auto promise = self->make_promise<std::string>();
            self->state.finish = [self, promise](const caf::error& error) {
              if (error)
                promise.deliver(error);
              else
                promise.deliver(self->state.received);
              self->state.session = nullptr;
              self->quit();
            };
            const kubelet::kubelet_client node(self->core(), source, timeout);
            start_task(open_log_session(self->state, node, wanted));
            self->after("timeout", timeout, [self] { self->state.finish(caf::make_error(caf::sec::request_timeout)); });
            return promise;
          },
          [self](data_atom, streams::channel from, const std::string& bytes) {
            if (from == streams::channel::status) return self->state.finish(make_error(errc::runtime_failed, bytes));
            self->state.received.append(bytes, 0, inspection::log_bytes_max - self->state.received.size());
          },
          [self](close_atom, streams::channel which) {
            if (which == streams::channel::status) self->state.finish(caf::error());
          },
          [](credit_atom, std::uint32_t) {}};
}

} // namespace

task<bool> caller_reads::fill_gaps() {
  const auto gaps = notes.take_gaps();
  if (gaps.empty()) co_return false;
  if (!state_.has_api_server())
    failure = api::service_unavailable("there is no API server in this process: use a node that has one");
  for (auto next = gaps.reads.begin(); next != gaps.reads.end() && !failure;) {
    std::vector<task<>> batch;
    while (next != gaps.reads.end() && batch.size() < parallel_reads_max)
      batch.push_back(read_objects(*next++));
    co_await when_all(std::move(batch));
  }
  if (failure) co_return false;
  std::vector<task<>> queries;
  if (gaps.actors) queries.push_back(read_actors());
  for (const auto& each : gaps.queries)
    queries.push_back(read_from_nodes(each));
  co_await when_all(std::move(queries));
  co_return !failure;
}

void caller_reads::charge(std::size_t bytes) {
  // The parsed objects and the notebook's indexes take about ten times the size of the text.
  constexpr std::size_t least = 2U << 20U, most = 32U << 20U;
  const auto& env = state_.config().env;
  const auto limit = env ? env->memory()->share(128, least, most) : least;
  own_bytes_ += bytes;
  *all_bytes_ += bytes;
  if (own_bytes_ > limit)
    failure = api::status{413, "RequestEntityTooLarge",
                          "the node cannot examine so many objects; select a namespace, or run 'troupe inspect why'"};
  else if (*all_bytes_ > limit)
    failure = api::too_many_requests("the node is busy with other diagnoses; try again");
}

task<> caller_reads::read_objects(const inspection::reading& wanted) {
  const auto server = state_.api_client();
  const auto response = co_await server.execute(call_for(user_, wanted)).or_error();
  if (!response) {
    failure = api::service_unavailable("the API server: " + text_of(response.error()));
    co_return;
  }
  const auto& reply = **response;
  if (!reply.ok()) co_return notes.learn(wanted, failed_read(reply.code, reply.message(), reply.reason()));
  std::vector<json::object> objects;
  const auto items = reply.object ? std::span(&reply.object, 1) : std::span(reply.items);
  for (const auto& each : items) {
    if (failure) co_return;
    objects.push_back(without_schemas(*each));
    charge(json::serialize(objects.back()).size());
  }
  notes.learn(wanted, std::move(objects));
}

task<bool> caller_reads::is_allowed(json::object spec) {
  const auto allowed = co_await review_access(state_, user_, std::move(spec));
  co_return allowed.value_or(false);
}

task<> caller_reads::read_actors() {
  const auto allowed = co_await is_allowed(path_permission("/troupe/v1/inspect/actors"));
  if (!allowed) co_return notes.learn(std::nullopt);
  const inspection::inspector_query query{inspection::actors_query()};
  const auto samples = co_await query_all_nodes_for(state_, user_, query);
  notes.learn(inspection::read_nodes(samples));
}

task<> caller_reads::read_from_nodes(const inspection::node_query& query) {
  if (query.about == query_topic::failures) {
    auto observed = co_await observe_pods(state_, user_, query.ns, query.pod);
    co_return notes.learn(query, std::move(observed));
  }
  const auto allowed = co_await is_allowed(permission_for(query));
  if (!allowed) co_return notes.learn(query, failed_read(403, "forbidden"));
  if (query.about == query_topic::health) {
    const inspection::inspector_query problems_query{inspection::problems_query()};
    auto problems = co_await query_all_nodes_for(state_, user_, problems_query);
    co_return notes.learn(query, std::move(problems));
  }
  try {
    auto response = co_await read_kubelet(query);
    notes.learn(query, std::move(response));
  } catch (const request_error& error) {
    notes.learn(query, failed_read(503, text_of(error.cause())));
  }
}

task<inspection::node_response> caller_reads::read_kubelet(const inspection::node_query& query) {
  auto* const self = state_.actor();
  const auto timeout = state_.config().api_timeout;
  const directory::client lookup(self->core(), state_.role_directory(), timeout);
  const auto source = co_await lookup.find(roles::kubelet_of(query.node));
  if (query.about != query_topic::log) {
    const std::string path = query.about == query_topic::listeners ? "/listeners" : "/throttling";
    const kubelet::kubelet_client pages(self->core(), source, timeout);
    const auto page = co_await pages.read_page(path);
    const auto code = static_cast<int>(std::get<0>(page));
    const auto& body = std::get<2>(page);
    if (code != 200) co_return failed_read(code, policies::printable_excerpt(body, page_error_bytes_max));
    auto parsed = body.size() <= page_bytes_max ? api::parse_untrusted(body) : std::nullopt;
    if (!parsed) co_return failed_read(502, "the node's response is not a JSON object of at most 1 MiB");
    charge(body.size());
    co_return std::move(*parsed);
  }
  caf::local_actor* parent = self;
  const auto reader = parent->spawn(log_tail, source, log_request_for(query), timeout);
  const auto lines = co_await self->request(reader, 2 * timeout, read_atom::value);
  json::object out;
  out["text"] = lines;
  co_return out;
}

} // namespace troupe::actors::inspector
