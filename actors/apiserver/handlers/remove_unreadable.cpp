#include "actors/apiserver/registry.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::apiserver {

// Finalizers, preconditions and admission all need the object, so they are skipped. As in Kubernetes, that requires a
// permission of its own.
task<> resource_registry::remove_unreadable(operation_ptr op) {
  const auto member = stores_.of(op->type->storage);
  if (!member) co_return op->fail(api::service_unavailable("the store is not available"));
  const api::object_key key{op->ns(), op->what->name};
  store::mvcc::range_request range;
  range.keys.key = api::storage_key(op->type->storage, key);
  const auto request = share(std::move(range));
  const auto found = co_await env_.self()->request(member, env_.config().read_timeout, list_atom::value, request);
  if (found->kvs.empty() || shards::object_of(env_.config().cipher, *found->kvs.front())) co_return remove_readable(op);

  const auto& who = op->what->who;
  policies::authorization::attributes wanted;
  wanted.who = {who.name, who.uid, who.groups};
  wanted.verb = "unsafe-delete-ignore-read-errors";
  wanted.api_group = op->type->resource.group;
  wanted.resource = op->type->resource.resource;
  wanted.ns = key.ns;
  wanted.name = key.name;
  if (const auto allowed = authorizer_.allow(wanted); !allowed) co_return op->fail(allowed.error());

  api::json::object body;
  api::ensure_object(body, {"metadata"})["name"] = key.name;
  const object_handle placeholder = api::object::make(std::move(body), found->kvs.front()->mod_revision);
  if (op->dry_run) co_return op->finish(removed(*op->type, *placeholder));
  commits_.commit(op, {key, placeholder->revision(), nullptr, placeholder}, [op, key, placeholder](std::int64_t) {
    spdlog::warn("apiserver: unreadable_object_deleted type={} object={} user={}", op->type->storage.text(), key.text(),
                 op->what->who.name);
    op->finish(removed(*op->type, *placeholder));
  });
}

} // namespace troupe::actors::apiserver
