#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/diagnostics/inspector/http.hpp"
#include "actors/diagnostics/inspector/window.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/span_buffer.hpp"
#include "policies/api/untrusted_json.hpp"
#include "policies/diagnostics/inspector/aligned_trace.hpp"
#include "policies/framework/peer_error.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <caf/actor_clock.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::inspector {

namespace {

json::object node_identity_keys(std::uint64_t node, const std::string& name) {
  return {{"node", node}, {"name", name}};
}

/// Returns `base` with the members of `more` added or replaced.
json::object merged(json::object base, json::object more) {
  for (auto& member : more)
    base[member.key()] = std::move(member.value());
  return base;
}

policies::metrics::load_history::moment moment_of(self_pointer self) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(self->clock().now().time_since_epoch());
}

task<json::object> query_peer(self_pointer self, std::uint64_t id, const peer_table::peer& node,
                              const inspection::inspector_query& query, caf::timespan timeout) {
  const auto identity = node_identity_keys(id, node.name);
  const auto failed = [&](std::string reason) {
    return merged(identity, inspection::encode_error({std::move(reason)}));
  };
  if (!node.handle) co_return failed("the node is not connected");
  auto encoded = text::valid_utf8(json::serialize(encode_query(query)));
  const auto response = co_await self->request(node.handle, timeout, call_atom::value, std::move(encoded)).or_error();
  if (!response && response.error() == caf::sec::request_timeout) co_return failed("the node did not respond");
  if (!response) co_return failed(text_of(response.error()));
  auto body = api::parse_untrusted(*response);
  if (!body) co_return failed("the response is not valid JSON");
  co_return merged(std::move(*body), identity); // A node must not claim to be another one.
}

} // namespace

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
    auto& addresses = addresses_[n.name];
    for (const auto& address : {n.address, n.pod_cidr})
      if (!address.empty()) addresses.push_back(address);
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

task<json::array> inspector_state::gather(inspection::inspector_query query, std::string node,
                                          caf::timespan work_timeout) {
  json::array results;
  results.reserve(peers_.nodes().size()); // The queries refer to the elements.
  std::vector<task<>> queries;
  for (const auto& entry : peers_.nodes())
    if (node.empty() || node == entry.second.name)
      queries.push_back(
          query_node(entry.first, query, config_.node_timeout + work_timeout, results.emplace_back(nullptr)));
  co_await when_all(std::move(queries));
  co_return results;
}

task<json::object> query_all_nodes(inspector_state& state, inspection::inspector_query query) {
  const std::string all_nodes;
  auto results = co_await state.gather(std::move(query), all_nodes, caf::timespan::zero());
  co_return inspection::nodes_response(std::move(results));
}

task<> inspector_state::query_node(std::uint64_t id, const inspection::inspector_query& query, caf::timespan timeout,
                                   json::value& result) {
  const auto node = peers_.nodes().at(id);
  const bool is_local = id == config_.node_id;
  const auto spans = tracing::span_buffer::of(self_->home_system());
  const auto sent_ns = spans->now_ns();
  auto pending = is_local ? query_self(query) : query_peer(self_, id, node, query, timeout);
  auto response = co_await pending;
  if (std::holds_alternative<inspection::actors_query>(query.body)) add_components(node.placement, response);
  if (std::holds_alternative<inspection::spans_query>(query.body))
    response = merged(std::move(response),
                      api::encode_document(inspection::query_round_trip{sent_ns, spans->now_ns(), is_local}));
  result = std::move(response);
}

task<std::string> inspector_state::serve_peer(inspection::inspector_query query) {
  const auto response = co_await query_self(query);
  co_return text::valid_utf8(json::serialize(response));
}

task<json::object> inspector_state::query_self(const inspection::inspector_query& query) {
  auto result = co_await execute(query);
  if (result.contains("node") && result.contains("name")) co_return result;
  co_return merged(node_identity_keys(config_.node_id, config_.node_name), std::move(result));
}

void inspector_state::note_load() {
  history_.add(moment_of(self_), config_.read_load());
  self_->after("read_load", history_.pause(), [this] { note_load(); });
}

json::object inspector_state::report_history(std::chrono::minutes span) const {
  constexpr auto longest = std::chrono::duration_cast<std::chrono::minutes>(policies::metrics::load_history::kept);
  auto out = history_.document(moment_of(self_), span.count() > 0 ? std::min(span, longest) : longest);
  return merged(std::move(out), node_identity_keys(config_.node_id, config_.node_name));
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
      [this](http_atom, const apiserver::http_exchange_ptr& x, const apiserver::user& user) { serve(*this, x, user); },
      [this](http_atom, const apiserver::http_exchange_ptr& x, const apiserver::user& user, bool all_nodes) {
        serve_direct(*this, x, user, all_nodes);
      },
      [this](call_atom, const std::string& query) -> caf::result<std::string> {
        if (auto& caller = self_->current_sender(); !trusts(caller)) {
          spdlog::warn("inspector: refused asker={}", caf::to_string(caller));
          return json::serialize(error_report("the node accepts queries only from control-plane nodes",
                                              policies::peer_error::untrusted_caller));
        }
        return self_->respond_with(serve_peer(inspection::decode_query(api::parse_or_empty(query))));
      },
      [this, needs](nodes_atom, const shared<node_list>& all) { peers_.update(*all, config_, needs); },
      [this](offer_atom, const std::string& role, const caf::strong_actor_ptr& provider) {
        local_.role_changed(role, provider);
      },
  };
}

inspector_actor::behavior_type inspector(self_pointer self, const directory::directory_actor& directory,
                                         inspector_config config) {
  return self->state.start(directory, std::move(config));
}

} // namespace troupe::actors::inspector
