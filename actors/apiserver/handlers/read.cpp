#include "actors/apiserver/handlers/verbs.hpp"
#include "actors/apiserver/versions.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/apiserver/pipeline/paging.hpp"
#include <charconv>
#include <fmt/format.h>

/// Get and list.
namespace troupe::actors::apiserver {

namespace {

/// The page is full, and so many objects follow its last one; -1: how many of them selectors choose is not known, and
/// how many there are is not for everybody who may see some.
void end_page(reply& page, std::int64_t following) {
  page.continue_token = policies::pipeline::encode_continue({page.revision, page.items.back()->key(), following});
  page.remaining = std::max<std::int64_t>(following, 0);
}

/// A list at an old revision, read in chunks until the page is full.
struct page_walk {
  policies::pipeline::list_filter filter;
  std::int64_t limit;
  std::int64_t whole;    ///< objects from the beginning of the page on; -1: not counted yet, or never with selectors
  std::string start;     ///< of the plan
  std::string next, end; ///< range still to be read
  reply r;
  [[nodiscard]] bool all() const { return filter.selects_everything(); }
  [[nodiscard]] bool full() const { return limit > 0 && static_cast<std::int64_t>(r.items.size()) == limit; }
};

void walk(worker_state& w, const operation_ptr& op, const std::shared_ptr<page_walk>& p);

/// `items` are the objects of `found` as they are served.
void take_chunk(worker_state& w, const operation_ptr& op, const std::shared_ptr<page_walk>& p,
                const store::mvcc::range_response& found, std::vector<object_handle> items) {
  if (p->r.revision == 0) p->r.revision = found.header_revision;
  if (p->whole < 0 && p->all()) p->whole = found.count;
  bool another = false; ///< selected object behind a full page
  for (auto& item : items) {
    if (!item || !p->filter.matches(*op->type, *item)) continue;
    if ((another = p->full())) break;
    p->r.items.push_back(std::move(item));
  }
  const auto following = p->whole - static_cast<std::int64_t>(p->r.items.size());
  if (another || (p->full() && p->all() && following > 0)) end_page(p->r, p->all() ? following : -1);
  const bool done = another || (p->full() && p->all());
  if (done || !found.more || found.kvs.empty()) return w.finish(op, std::move(p->r));
  p->next = found.kvs.back()->key + std::string(1, '\0');
  walk(w, op, p);
}

void walk(worker_state& w, const operation_ptr& op, const std::shared_ptr<page_walk>& p) {
  constexpr std::int64_t chunk = 500;
  auto from = w.store_of(op->type->storage);
  if (!from) return w.fail(op, api::service_unavailable("the store is not available"));
  store::mvcc::range_request range;
  range.keys = {p->next, p->end};
  range.at = p->r.revision;
  range.limit = chunk;
  if (p->limit > 0 && p->all()) range.limit = std::min(chunk, p->limit - static_cast<std::int64_t>(p->r.items.size()));
  range.skip_count = p->limit == 0 || p->whole >= 0 || !p->all(); // Counting costs a look at every key.
  range.linearizable = p->r.revision == 0;
  w.self->request(from, w.context->read_timeout, list_atom::value, share(std::move(range)))
      .then(
          [=, &w](const shared<store::mvcc::range_response>& found) {
            std::vector<object_handle> stored;
            stored.reserve(found->kvs.size());
            for (auto& kv : found->kvs)
              stored.emplace_back(shards::object_of(w.context->cipher, *kv));
            convert(w, op, op->type, std::move(stored),
                    [=, &w](std::vector<object_handle> items) { take_chunk(w, op, p, *found, std::move(items)); });
          },
          [=, &w](caf::error& e) {
            if (code_of(e) != errc::compacted || query(*op->what, "continue").empty()) return w.fail(op, e);
            auto refusal = failed(
                api::expired("The provided continue parameter is too old to display a consistent list result. You can "
                             "start a new list without the continue parameter, or use the continue token in this "
                             "response to retrieve the remainder of the results. Continuing with the provided token "
                             "results in an inconsistent list - objects that were created, modified, or deleted "
                             "between the time the first chunk was returned and now may show up in the list."));
            if (!p->start.empty()) {
              auto body = refusal.object->body();
              body["metadata"] = {{"continue", policies::pipeline::encode_continue_now(p->start)}};
              refusal.object = api::object::make(std::move(body));
            }
            w.finish(op, std::move(refusal));
          });
}

void list_from_store(worker_state& w, const operation_ptr& op, const policies::pipeline::list_plan& plan) {
  auto filter = policies::pipeline::list_filter::parse(*op->type, op->what->query);
  if (!filter) return w.fail(op, filter.error());
  auto p = std::make_shared<page_walk>();
  p->filter = std::move(*filter);
  p->limit = policies::pipeline::limit_of(op->what->query);
  p->whole = p->all() ? plan.remaining : -1;
  auto prefix = api::storage_prefix(op->type->storage, op->type->namespaced ? op->what->ns : "");
  auto all = store::mvcc::key_range::prefix(prefix);
  // The token names the last key that was given; the next one is that with a zero byte appended.
  p->next = plan.start.empty() ? prefix : api::storage_prefix(op->type->storage) + plan.start + std::string(1, '\0');
  p->end = all.range_end;
  p->start = plan.start;
  p->r.revision = plan.revision;
  walk(w, op, p);
}

/// `items` stand for those of `found`.
reply page_of(const operation& op, const policies::pipeline::list_filter& filter, const watch_cache::list_result& found,
              const std::vector<object_handle>& items) {
  const auto limit = policies::pipeline::limit_of(op.what->query);
  reply r;
  r.revision = found.revision;
  std::size_t given = 0; ///< where the last item of the page stands
  bool more = found.beyond > 0;
  for (std::size_t i = 0; i < items.size(); ++i) {
    auto item = served(*op.type, items[i]);
    if (!filter.matches(*op.type, *item)) continue;
    if (limit > 0 && static_cast<std::int64_t>(r.items.size()) == limit) {
      more = true;
      break;
    }
    r.items.push_back(std::move(item));
    given = i + 1;
  }
  if (more)
    end_page(r, filter.selects_everything() ? static_cast<std::int64_t>(items.size() + found.beyond - given) : -1);
  return r;
}

void list_from_cache(worker_state& w, const operation_ptr& op, std::int64_t at_least) {
  auto filter = policies::pipeline::list_filter::parse(*op->type, op->what->query);
  if (!filter) return w.fail(op, filter.error());
  auto& cache = w.caches[op->type->storage.text()];
  if (!cache)
    return w.fail(op, api::service_unavailable("the cache of " + op->type->resource.text() + " is not ready"));
  auto limit = policies::pipeline::limit_of(op->what->query);
  watch_cache::scope where{op->type->namespaced ? op->what->ns : "", op->what->name};
  if (where.name.empty()) where.name = filter->name();
  // With selectors nobody knows beforehand how many objects fill a page.
  const bool all = filter->selects_everything();
  const watch_cache::list_query wanted{where, at_least, all ? static_cast<std::size_t>(limit) : 0};
  w.self->request(cache, w.context->read_timeout, list_atom::value, share(wanted))
      .then(
          [=, &w, filter = std::move(*filter)](const shared<watch_cache::list_result>& found) {
            if (!needs_webhook(*op->type, found->items))
              return w.finish(op, page_of(*op, filter, *found, found->items));
            convert(w, op, op->type, found->items,
                    [=, &w](const auto& items) { w.finish(op, page_of(*op, filter, *found, items)); });
          },
          [=, &w](caf::error& e) { w.fail(op, e); });
}

} // namespace

void worker_state::fetch(const operation_ptr& op, const api::group_resource& type, const api::object_key& key,
                         std::int64_t at_least, on_object then) {
  auto& cache = caches[type.text()];
  if (!cache) return fail(op, api::service_unavailable("the cache of " + type.text() + " is not ready"));
  if (op->type->custom && type == op->type->storage)
    then = [=, this, next = std::move(then)](const object_handle& found) {
      auto types = context->env->types();
      auto* stored = types->find_stored(type);
      op->outdated = found && stored && found->api_version() != stored->gvk.api_version();
      convert(*this, op, op->type, {found}, [=](const std::vector<object_handle>& one) { next(one[0]); });
    };
  self->request(cache, context->read_timeout, read_atom::value, key.ns, key.name, at_least)
      .then([=](const object_handle& found) { then(found); }, [=, this](caf::error& e) { fail(op, e); });
}

void worker_state::fetch_current(const operation_ptr& op, on_object then) {
  api::object_key key{op->what->ns, op->what->name};
  // The namespace of a namespace is a matter of authorization only.
  if (!op->type->namespaced) key.ns.clear();
  fetch(op, op->type->storage, key, -1, [=, this](object_handle found) {
    if (!found) return fail(op, api::not_found(op->type->resource, op->what->name));
    then(std::move(found));
  });
}

void verbs::get(worker_state& w, const operation_ptr& op) {
  auto at_least = policies::pipeline::parse_resource_version(query(*op->what, "resourceVersion"));
  if (!at_least) return w.fail(op, at_least.error());
  api::object_key key{op->type->namespaced ? op->what->ns : "", op->what->name};
  w.fetch(op, op->type->storage, key, *at_least, [=, &w](const object_handle& found) {
    if (!found) return w.fail(op, api::not_found(op->type->resource, op->what->name));
    w.finish(op, succeeded(served(*op->type, found)));
  });
}

void verbs::list(worker_state& w, const operation_ptr& op) {
  auto plan = policies::pipeline::plan_list(op->what->query, {op->type->namespaced, op->what->ns});
  if (!plan) return w.fail(op, plan.error());
  if (plan->from_store) return list_from_store(w, op, *plan);
  list_from_cache(w, op, plan->revision);
}

} // namespace troupe::actors::apiserver
