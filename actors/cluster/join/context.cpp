#include "actors/cluster/join/context.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/store/interface/quorum.hpp"

namespace troupe::actors::join {

namespace {

constexpr int attempts_max = 8;

std::int64_t unix_seconds(const environment_ptr& env) {
  return std::chrono::floor<std::chrono::seconds>(env->now()).time_since_epoch().count();
}

} // namespace

void store_reachability::update(const shared<node_list>& nodes, std::uint64_t own_id, const dependencies& needs,
                                const environment_ptr& env) {
  nodes_ = nodes;
  for (const auto& node : *nodes) {
    if (!node.has(policies::cluster::component::store) || node.id == own_id || away_since_.contains(node.id)) continue;
    away_since_[node.id] = unix_seconds(env);
    needs.watch(roles::store_member(0, node.id), [this, env, id = node.id](const store::replica_actor& member) {
      away_since_[id] = member ? 0 : unix_seconds(env);
    });
  }
}

std::int64_t store_reachability::away_since(std::uint64_t node) const {
  const auto found = away_since_.find(node);
  return found == away_since_.end() ? 0 : found->second;
}

std::set<std::uint64_t> store_reachability::reachable(std::uint64_t own_id) const {
  std::set<std::uint64_t> out{own_id};
  for (const auto& [id, since] : away_since_)
    if (since == 0) out.insert(id);
  return out;
}

api::result<void> store_reachability::check_quorum(const store::store_status& status) const {
  std::map<std::uint64_t, std::string> names;
  if (nodes_)
    for (const auto& node : *nodes_)
      names[node.id] = node.name;
  std::vector<policies::cluster::seen_voter> voters;
  using policies::cluster::node_of;
  for (const auto& member : status.members)
    if (member.voter)
      voters.push_back({names[node_of(member.id)], member.id == status.self ? 0 : away_since(node_of(member.id))});
  const auto quorum = policies::cluster::count_quorum(voters, names[node_of(status.self)]);
  if (quorum.lost()) return api::failure(api::service_unavailable(quorum.advice));
  return {};
}

std::int64_t registrar_context::now() const { return unix_seconds(env); }

task<registry> registry_session::read(bool linearizable) {
  if (!context_.main_shard) reject(api::service_unavailable("the store is not ready"));
  if (++attempts_ > attempts_max)
    reject(api::service_unavailable("too many concurrent changes to the cluster; try again"));
  auto range = registry_range();
  range.linearizable = linearizable;
  const auto found = co_await context_.store_client().range(std::move(range)).or_error();
  if (!found) co_await reject_store_error(found.error());
  co_return read_registry(**found);
}

task<shards::stored_map> registry_session::read_shard_map() const {
  const auto found = co_await context_.store_client().range(shards::map_range());
  auto stored = shards::stored_map_in(*found);
  if (!stored) reject(api::internal_error(stored.error().message()));
  co_return std::move(*stored);
}

task<bool> registry_session::commit(store::mvcc::txn_request txn) const {
  if (!context_.main_shard) reject(api::service_unavailable("the store is not ready"));
  const auto written = co_await context_.store_client().txn(std::move(txn)).or_error();
  if (!written) co_await reject_store_error(written.error());
  co_return written.value()->succeeded;
}

task<bool> registry_session::save(const policies::cluster::node_record& node, store::mvcc::revision seen) const {
  store::mvcc::txn_request txn;
  replace_node(txn, node, seen);
  return commit(std::move(txn));
}

/// Always throws. If a lost quorum is the cause of the error, the message names the missing members.
task<> registry_session::reject_store_error(caf::error error) const {
  if (context_.main_shard) {
    const auto status = co_await context_.store_client().status().or_error();
    if (status) or_reject(context_.reachability.check_quorum(*status));
  }
  reject(store_failure(error));
}

void reject(api::status status) { throw rejection{std::move(status)}; }

api::json::object posted_object(const question& request) {
  if (request.method != "POST") reject(api::bad_request("this endpoint requires a POST with a JSON object"));
  auto body = policies::documents::read_object(request.body);
  if (!body) reject(api::bad_request("the body must be a JSON object: " + body.error().message()));
  return std::move(*body);
}

api::status store_failure(const caf::error& error) {
  const auto code = code_of(error);
  if (code == errc::overloaded) return api::too_many_requests(text_of(error));
  if (code == errc::storage_failed || code == errc::invalid_argument) return api::internal_error(text_of(error));
  // The client may repeat the request, whether or not it took effect.
  return api::service_unavailable("the store did not respond: " + text_of(error));
}

answer json_response(const api::json::object& body, int code) { return {code, api::json::serialize(body)}; }

} // namespace troupe::actors::join
