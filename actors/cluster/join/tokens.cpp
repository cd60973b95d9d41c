#include "actors/cluster/join/services.hpp"
#include "policies/cluster/interface/join_string.hpp"
#include "policies/cluster/join/placement_change.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

namespace {

namespace certificates = net::certificates;
namespace json = api::json;
namespace joining = policies::joining;

constexpr std::size_t id_length = 8, tokens_max = 1000;

} // namespace

task<answer> token_service::list() const {
  registry_session session(context_);
  const auto all = co_await session.read();
  json::object body;
  auto& items = body["items"].emplace_array();
  for (const auto& [id, token] : all.tokens)
    if (!joining::expired(token.value, context_.now()) && token.value.uses_left != 0)
      items.push_back(joining::describe(token.value));
  co_return json_response(body);
}

task<answer> token_service::create(const question& request) const {
  const auto options = or_bad_request(joining::decode_token_wish(request.body));
  registry_session session(context_);
  for (;;) {
    const auto all = co_await session.read();
    if (!joining::is_role_placement(options.allowed())) or_reject(joining::check_upgraded(all.records(), false));
    store::mvcc::txn_request txn;
    for (const auto& [id, old] : all.tokens)
      if (joining::forgotten(old.value, context_.now())) erase(txn, joining::token_record_key(id), old.revision);
    if (all.tokens.size() - txn.success.size() >= tokens_max)
      reject(api::too_many_requests("the limit of 1000 tokens is reached: delete some with 'troupe token delete'", 0));
    joining::join_string credential;
    credential.addresses = api_addresses(all.records(), context_.config.node_id);
    auto ca = certificates::public_key_hash(context_.config.authority.certificate_pem);
    if (credential.addresses.empty() || !ca) reject(api::service_unavailable("the cluster is starting"));
    credential.ca = std::move(*ca);
    credential.id = certificates::random_name(context_.random, id_length);
    credential.secret = random_secret(context_.random);
    auto token = new_token(credential.id, credential.secret, context_.random);
    token.allow(options.allowed());
    token.created = context_.now();
    token.expires = options.ttl_seconds == 0 ? 0 : token.created + options.ttl_seconds;
    token.uses_left = options.uses == 0 ? -1 : options.uses;
    token.description = options.description;
    replace(txn, joining::token_record_key(token.id), 0, joining::encode(token));
    const bool committed = co_await session.commit(std::move(txn));
    if (!committed) continue;
    spdlog::info("registrar: token_created id={}", token.id);
    auto body = joining::describe(token);
    body["joinString"] = joining::encode(credential);
    co_return json_response(body, 201);
  }
}

task<answer> token_service::remove(std::string id) const {
  registry_session session(context_);
  for (;;) {
    const auto all = co_await session.read();
    const auto found = all.tokens.find(id);
    if (found == all.tokens.end()) reject(api::not_found({"", "tokens"}, id));
    store::mvcc::txn_request txn;
    erase(txn, joining::token_record_key(id), found->second.revision);
    const bool committed = co_await session.commit(std::move(txn));
    if (committed) co_return json_response(joining::describe(found->second.value));
  }
}

} // namespace troupe::actors::join
