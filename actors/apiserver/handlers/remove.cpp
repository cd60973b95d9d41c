#include "actors/apiserver/handlers/remove.hpp"
#include "actors/apiserver/request_limits.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/apiserver/pipeline/query_options.hpp"
#include "policies/apiserver/strategy/deletion.hpp"
#include "policies/apiserver/validation/options.hpp"
#include "policies/framework/tunable.hpp"
#include <charconv>
#include <span>
#include <spdlog/spdlog.h>
#include <utility>

namespace troupe::actors::apiserver {

namespace {

namespace strategy = policies::strategy;

/// Deletions of one deletecollection under way at a time.
constexpr std::size_t collection_window = 16;

void merge_query(const call& c, api::json::object& options) {
  for (auto& [name, value] : c.query) {
    if (name == "propagationPolicy") options[name] = value;
    if (name == "orphanDependents") options[name] = policies::pipeline::flag(c.query, name);
    if (name != "gracePeriodSeconds") continue;
    std::int64_t seconds = 0;
    if (std::from_chars(value.data(), value.data() + value.size(), seconds).ec == std::errc{}) options[name] = seconds;
  }
}

/// Jobs are the one kind whose dependents stay when nobody says what becomes of them.
void warn_of_orphans(operation& op, const api::json::object& options) {
  if (!op.advise || op.type->resource != api::group_resource{"batch", "jobs"}) return;
  if (options.contains("propagationPolicy") || options.contains("orphanDependents")) return;
  op.notes.warnings.emplace_back("child pods are preserved by default when jobs are deleted; set "
                                 "propagationPolicy=Background to remove them or set propagationPolicy=Orphan to "
                                 "suppress this warning");
}

/// Kubernetes tells what is wrong with the options, not in what kind.
api::status unreadable_options(api::status s) {
  constexpr std::string_view before = " cannot be handled as a DeleteOptions: ";
  if (auto at = s.message.find(before); at != std::string::npos) s.message.erase(0, at + before.size());
  return s;
}

api::result<api::json::object> delete_options_of(const worker_env& env, const operation_ptr& op) {
  namespace schema = policies::schema;
  auto& c = *op->what;
  api::json::object options;
  if (!c.body.empty()) {
    auto format = schema::parse_content_type(c.content_type);
    if (!format) return api::failure(format.error());
    const auto limits = request_decode_limits(env.config());
    auto decoded =
        schema::decode(*format, c.body, {"", "v1", "DeleteOptions"}, schema::field_validation::ignore, limits);
    // The options may be those of any group; generated clients name that of their custom resource.
    if (!decoded)
      if (auto own = schema::decode(*format, c.body, {op->type->gvk.group, op->type->gvk.version, "DeleteOptions"},
                                    schema::field_validation::ignore, limits, *env.types()))
        decoded = std::move(own);
    if (!decoded)
      if (auto other = schema::decode_any(*format, c.body, schema::field_validation::ignore, limits);
          other && api::string_at(other->body, {"kind"}) == "DeleteOptions")
        decoded = std::move(other);
    if (!decoded) return api::failure(unreadable_options(decoded.error()));
    options = std::move(decoded->body);
  }
  merge_query(c, options);
  if (auto ok = policies::validation::validate_delete_options(options); !ok) return api::failure(ok.error());
  if (auto* dry = api::array_at(options, {"dryRun"}); dry && !dry->empty()) op->dry_run = true;
  return options;
}

/// Deletes objects of a collection one at a time. Several of these tasks share `remaining`.
task<> remove_each(const call& collection, const delete_handler::executor& execute,
                   std::span<object_handle>& remaining, reply& first_failure) {
  while (!remaining.empty()) {
    auto one = collection;
    one.what = verb::remove;
    one.ns = remaining.front()->ns();
    one.name = remaining.front()->name();
    remaining.front() = {};
    remaining = remaining.subspan(1);
    auto result = co_await execute(std::move(one));
    if (!result.ok() && result.code != 404 && first_failure.ok()) first_failure = std::move(result);
  }
}

} // namespace

task<> delete_handler::remove(operation_ptr op) {
  // Invalid options are rejected even if the object does not exist.
  const auto options = value_or_throw(delete_options_of(env_, op));
  const bool ignores_read_errors = api::bool_at(options, {"ignoreStoreReadErrorWithClusterBreakingPotential"});
  if (ignores_read_errors) {
    const bool handled = co_await remove_unreadable(op);
    if (handled) co_return;
  }
  if (admission_.defers(op)) co_return;
  auto found = co_await reader_.fetch(*op);
  const auto current = value_or_throw(std::move(found));
  if (!current) co_return op->fail_not_found();
  warn_of_orphans(*op, options);
  if (auto ok = writes_.check_delete(op, current); !ok) co_return op->fail(ok.error());
  // Webhooks have already admitted an eviction.
  if (!admission_.admitters().empty() && !op->evicts) {
    admission_input input{policies::admission::operation::remove, {}, served(*op->type, current), options};
    co_await admission_.admit(op, input);
  }

  auto plan = strategy::plan_delete(op->type->storage_kind, op->type->resource, *current,
                                    strategy::delete_options::parse(options), env_.now());
  if (!plan) co_return op->fail(plan.error());
  if (plan->what == strategy::deletion_plan::action::nothing)
    co_return op->finish(succeeded(served(*op->type, api::object::make(current->body(), 0))));
  const bool removal = plan->what == strategy::deletion_plan::action::remove;
  const auto body = std::make_shared<api::json::object>(std::move(plan->body));
  write_intent intent{current->key(), current->revision(), removal ? nullptr : body, current};
  const auto revision = co_await commits_.commit(op, intent);
  if (!revision) co_return;
  if (removal && !strategy::is_answered_with_itself(op->type->storage))
    co_return op->finish(removed(*op->type, *current));
  op->finish(succeeded(served(*op->type, api::object::make(std::move(*body), *revision))));
}

task<> delete_handler::remove_collection(operation_ptr op, executor execute) {
  warn_of_orphans(*op, value_or_throw(delete_options_of(env_, op)));
  // This deletes exactly the objects that a list with the same query returns. With a limit, that is one page.
  auto list = *op->what;
  list.what = verb::list;
  list.body.clear();
  auto found = co_await execute(std::move(list));
  if (!found.ok()) co_return op->finish(std::move(found));
  auto items = found.items;
  // The response would keep every deleted object in memory until the last one is gone.
  const auto& budget = *env_.config().env->memory();
  if (budget.controllers_paused() || budget.pressure() != memory_budget::pressure_level::none) found.items.clear();
  std::span<object_handle> remaining(items);
  reply first_failure;
  std::vector<task<>> deletions;
  while (deletions.size() < remaining.size() &&
         deletions.size() < tunable("apiserver.collection_window", collection_window))
    deletions.push_back(remove_each(*op->what, execute, remaining, first_failure));
  co_await when_all(std::move(deletions));
  op->finish(std::move(first_failure.ok() ? found : first_failure));
}

// Finalizers, preconditions and admission all need the object, so they are skipped. As in Kubernetes, that requires a
// permission of its own.
task<bool> delete_handler::remove_unreadable(const operation_ptr& op) {
  const auto member = stores_.of(op->type->storage);
  if (!member) throw status_error{api::service_unavailable("the store is not available")};
  const api::object_key key{op->ns(), op->what->name};
  store::mvcc::range_request range;
  range.keys.key = api::storage_key(op->type->storage, key);
  const auto found = co_await stores_.range(member, range);
  if (found->kvs.empty() || shards::object_of(env_.config().cipher, *found->kvs.front())) co_return false;

  const auto& who = op->what->who;
  policies::authorization::attributes wanted;
  wanted.who = {who.name, who.uid, who.groups};
  wanted.verb = "unsafe-delete-ignore-read-errors";
  wanted.api_group = op->type->resource.group;
  wanted.resource = op->type->resource.resource;
  wanted.ns = key.ns;
  wanted.name = key.name;
  value_or_throw(access_.allow(wanted));

  api::json::object body;
  api::ensure_object(body, {"metadata"})["name"] = key.name;
  const object_handle placeholder = api::object::make(std::move(body), found->kvs.front()->mod_revision);
  write_intent intent{key, placeholder->revision(), nullptr, placeholder};
  const auto revision = co_await commits_.commit(op, intent);
  if (revision && !op->dry_run)
    spdlog::warn("apiserver: unreadable_object_deleted type={} object={} user={}", op->type->storage.text(), key.text(),
                 who.name);
  if (revision) op->finish(removed(*op->type, *placeholder));
  co_return true;
}

} // namespace troupe::actors::apiserver
