#include "actors/apiserver/registry.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/apiserver/pipeline/query_options.hpp"
#include "policies/apiserver/strategy/deletion.hpp"
#include "policies/apiserver/validation/options.hpp"
#include "policies/framework/tunable.hpp"
#include <charconv>
#include <deque>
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
    auto decoded = schema::decode(*format, c.body, {"", "v1", "DeleteOptions"}, schema::field_validation::ignore);
    // The options may be those of any group; generated clients name that of their custom resource.
    if (!decoded)
      if (auto own = schema::decode(*format, c.body, {op->type->gvk.group, op->type->gvk.version, "DeleteOptions"},
                                    schema::field_validation::ignore, {}, *env.types()))
        decoded = std::move(own);
    if (!decoded)
      if (auto other = schema::decode_any(*format, c.body, schema::field_validation::ignore);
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

} // namespace

void resource_registry::remove_admitted(const operation_ptr& op, const object_handle& current,
                                        const api::json::object& options) {
  auto plan = strategy::plan_delete(op->type->storage_kind, op->type->resource, *current,
                                    strategy::delete_options::parse(options), env_.now());
  if (!plan) return op->fail(plan.error());
  using action = strategy::deletion_plan::action;
  auto object_reply = [type = op->type](api::json::object body, std::int64_t revision) {
    return succeeded(served(*type, api::object::make(std::move(body), revision)));
  };
  if (plan->what == action::nothing) return op->finish(object_reply(current->body(), 0));
  bool removal = plan->what == action::remove;
  bool with_object = !removal || strategy::is_answered_with_itself(op->type->storage);
  auto body = std::make_shared<api::json::object>(std::move(plan->body));
  auto respond = [=](std::int64_t revision) {
    op->finish(with_object ? object_reply(std::move(*body), revision) : removed(*op->type, *current));
  };
  if (op->dry_run) return respond(0);
  commits_.commit(op, {current->key(), current->revision(), removal ? nullptr : body, current}, respond);
}

void resource_registry::remove_current(const operation_ptr& op, const object_handle& current) {
  auto options = delete_options_of(env_, op);
  if (!options) return op->fail(options.error());
  warn_of_orphans(*op, *options);
  if (auto ok = writes_.check_delete(op, current); !ok) return op->fail(ok.error());
  // Webhooks have already admitted an eviction.
  if (admitters().empty() || op->evicts) return remove_admitted(op, current, *options);
  admission_.admit(op, {policies::admission::operation::remove, {}, served(*op->type, current), *options},
                   [=, this](auto&) { remove_admitted(op, current, *options); });
}

void resource_registry::remove(const operation_ptr& op) {
  // Invalid options are rejected even if the object does not exist.
  const auto options = delete_options_of(env_, op);
  if (!options) return op->fail(options.error());
  if (api::bool_at(*options, {"ignoreStoreReadErrorWithClusterBreakingPotential"}))
    return run_task(op, remove_unreadable(op));
  remove_readable(op);
}

void resource_registry::remove_readable(const operation_ptr& op) {
  if (awaits_admission(op)) return;
  reader_.fetch_current(op, [=, this](const object_handle& current) { remove_current(op, current); });
}

void resource_registry::remove_collection(const operation_ptr& op) {
  auto options = delete_options_of(env_, op);
  if (!options) return op->fail(options.error());
  warn_of_orphans(*op, *options);
  struct progress {
    std::deque<api::object_key> left;
    std::size_t open = 0;
    bool stepping = false; ///< deletions are being begun; what ends at once must not begin the next ones
    reply first_failure;
    reply r;
  };
  auto p = std::make_shared<progress>();
  auto step = std::make_shared<std::function<void()>>();
  // The function holds itself only while deletions are under way.
  *step = [=, this, weak = std::weak_ptr(step)] {
    if (std::exchange(p->stepping, true)) return;
    auto again = weak.lock();
    while (!p->left.empty() && p->open < tunable("apiserver.collection_window", collection_window)) {
      auto one = std::make_shared<call>(*op->what);
      one->what = verb::remove;
      one->ns = p->left.front().ns;
      one->name = p->left.front().name;
      p->left.pop_front();
      ++p->open;
      execute(shared<call>{std::move(one)}, [=](reply r) {
        --p->open;
        if (!r.ok() && r.code != 404 && p->first_failure.ok()) p->first_failure = std::move(r);
        (*again)();
      });
    }
    p->stepping = false;
    if (p->open > 0 || !p->left.empty() || !op->done) return;
    op->finish(p->first_failure.ok() ? std::move(p->r) : std::move(p->first_failure));
  };
  // Exactly what a list with the same query shows is removed: with a limit, one page.
  auto wanted = std::make_shared<call>(*op->what);
  wanted->what = verb::list;
  wanted->body.clear();
  execute(shared<call>{std::move(wanted)}, [=](reply found) {
    if (!found.ok()) return op->finish(std::move(found));
    for (auto& item : found.items)
      p->left.push_back(item->key());
    p->r = std::move(found);
    (*step)();
  });
}

} // namespace troupe::actors::apiserver
