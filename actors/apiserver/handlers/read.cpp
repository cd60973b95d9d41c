#include "actors/apiserver/handlers/read.hpp"
#include "actors/apiserver/versions.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/apiserver/custom_resources/version_conversion.hpp"
#include "policies/apiserver/pipeline/paging.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>

namespace troupe::actors::apiserver {

namespace {

/// `following` is the number of objects after the page. It is -1 with selectors, because the number of matches is
/// unknown and the user may not be allowed to see the total.
void end_page(reply& page, std::int64_t following) {
  page.continue_token = policies::pipeline::encode_continue({page.revision, page.items.back()->key(), following});
  page.remaining = std::max<std::int64_t>(following, 0);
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

} // namespace

/// A list at an old revision, read in chunks until the page is full.
struct object_reader::page_walk {
  policies::pipeline::list_filter filter;
  std::int64_t limit;
  std::int64_t whole;    ///< objects from the beginning of the page on; -1: not counted yet, or never with selectors
  std::string start;     ///< of the plan
  std::string next, end; ///< range still to be read
  reply r;
  [[nodiscard]] bool all() const { return filter.selects_everything(); }
  [[nodiscard]] bool full() const { return limit > 0 && static_cast<std::int64_t>(r.items.size()) == limit; }
};

/// `items` are the objects of `found` as they are served.
void object_reader::take_chunk(const operation_ptr& op, const std::shared_ptr<page_walk>& p,
                               const store::mvcc::range_response& found, std::vector<object_handle> items) {
  if (p->r.revision == 0) p->r.revision = found.header_revision;
  if (p->whole < 0 && p->all()) p->whole = found.count;
  bool another = false; ///< selected object behind a full page
  for (auto& item : items) {
    if (!p->filter.matches(*op->type, *item)) continue;
    if ((another = p->full())) break;
    p->r.items.push_back(std::move(item));
  }
  const auto following = p->whole - static_cast<std::int64_t>(p->r.items.size());
  if (another || (p->full() && p->all() && following > 0)) end_page(p->r, p->all() ? following : -1);
  const bool done = another || (p->full() && p->all());
  if (done || !found.more || found.kvs.empty()) return op->finish(std::move(p->r));
  p->next = found.kvs.back()->key + std::string(1, '\0');
  read_chunk(op, p);
}

void object_reader::read_chunk(const operation_ptr& op, const std::shared_ptr<page_walk>& p) {
  constexpr std::int64_t chunk = 500;
  auto from = stores_.of(op->type->storage);
  if (!from)
    return op->fail(api::service_unavailable(
        policies::cluster::shard_problem(stores_.shard_of(op->type->storage), "is not available")));
  store::mvcc::range_request range;
  range.keys = {p->next, p->end};
  range.at = p->r.revision;
  range.limit = chunk;
  if (p->limit > 0 && p->all()) range.limit = std::min(chunk, p->limit - static_cast<std::int64_t>(p->r.items.size()));
  range.skip_count = p->limit == 0 || p->whole >= 0 || !p->all(); // Counting costs a look at every key.
  range.linearizable = p->r.revision == 0;
  env_.self()
      ->request(from, env_.config().read_timeout, list_atom::value, share(std::move(range)))
      .then(
          [=, this](const shared<store::mvcc::range_response>& found) {
            std::vector<object_handle> stored;
            stored.reserve(found->kvs.size());
            for (auto& kv : found->kvs) {
              auto object = shards::object_of(env_.config().cipher, *kv);
              if (!object) return op->fail(make_error(errc::storage_failed, std::move(object.error())));
              stored.emplace_back(std::move(*object));
            }
            convert(op, op->type, std::move(stored),
                    [=, this](std::vector<object_handle> items) { take_chunk(op, p, *found, std::move(items)); });
          },
          [=](caf::error& e) {
            if (code_of(e) != errc::compacted || query(*op->what, "continue").empty()) return op->fail(e);
            auto expired_token = failed(
                api::expired("The provided continue parameter is too old to display a consistent list result. You can "
                             "start a new list without the continue parameter, or use the continue token in this "
                             "response to retrieve the remainder of the results. Continuing with the provided token "
                             "results in an inconsistent list - objects that were created, modified, or deleted "
                             "between the time the first chunk was returned and now may show up in the list."));
            if (!p->start.empty()) {
              auto body = expired_token.object->body();
              body["metadata"] = {{"continue", policies::pipeline::encode_continue_now(p->start)}};
              expired_token.object = api::object::make(std::move(body));
            }
            op->finish(std::move(expired_token));
          });
}

void object_reader::list_from_store(const operation_ptr& op, const policies::pipeline::list_plan& plan) {
  auto filter = policies::pipeline::list_filter::parse(*op->type, op->what->query);
  if (!filter) return op->fail(filter.error());
  auto p = std::make_shared<page_walk>();
  p->filter = std::move(*filter);
  p->limit = policies::pipeline::limit_of(op->what->query);
  p->whole = p->all() ? plan.remaining : -1;
  auto prefix = api::storage_prefix(op->type->storage, op->ns());
  auto all = store::mvcc::key_range::prefix(prefix);
  // The token names the last key that was given; the next one is that with a zero byte appended.
  p->next = plan.start.empty() ? prefix : api::storage_prefix(op->type->storage) + plan.start + std::string(1, '\0');
  p->end = all.range_end;
  p->start = plan.start;
  p->r.revision = plan.revision;
  read_chunk(op, p);
}

void object_reader::list_from_cache(const operation_ptr& op, std::int64_t at_least) {
  auto filter = policies::pipeline::list_filter::parse(*op->type, op->what->query);
  if (!filter) return op->fail(filter.error());
  auto& cache = caches_[op->type->storage.text()];
  if (!cache) return op->fail(cache_not_ready(op->type->resource.text()));
  auto limit = policies::pipeline::limit_of(op->what->query);
  watch_cache::scope where{op->ns(), op->what->name};
  if (where.name.empty()) where.name = filter->name();
  // With selectors, the number of objects needed to fill a page is unknown.
  const bool all = filter->selects_everything();
  const watch_cache::list_query wanted{where, at_least, all ? static_cast<std::size_t>(limit) : 0};
  caches_.list(cache, wanted)
      .then(
          [=, this, filter = std::move(*filter)](const shared<watch_cache::list_result>& found) {
            if (!needs_webhook(*op->type, found->items)) return op->finish(page_of(*op, filter, *found, found->items));
            convert(op, op->type, found->items,
                    [=](const auto& items) { op->finish(page_of(*op, filter, *found, items)); });
          },
          [=](caf::error& e) { op->fail(e); });
}

void object_reader::fetch(const operation_ptr& op, const api::group_resource& type, const api::object_key& key,
                          std::int64_t at_least, on_object then) {
  const auto& cache = caches_[type.text()];
  if (!cache) return op->fail(cache_not_ready(type.text()));
  if (op->type->custom && type == op->type->storage)
    then = [=, this, next = std::move(then)](const object_handle& found) {
      const auto types = env_.types();
      const auto* stored = types->find_stored(type);
      op->outdated = found && stored && found->api_version() != stored->gvk.api_version();
      convert(op, op->type, {found}, [=](const std::vector<object_handle>& one) { next(one[0]); });
    };
  caches_.get(cache, key.ns, key.name, at_least)
      .then([then = std::move(then)](const object_handle& found) { then(found); },
            [op](caf::error& e) { op->fail(e); });
}

void object_reader::fetch_current(const operation_ptr& op, on_object then) {
  fetch(op, op->type->storage, {op->ns(), op->what->name}, -1,
        [op, then = std::move(then)](const object_handle& found) {
          found ? then(found) : op->fail(api::not_found(op->type->resource, op->what->name));
        });
}

void object_reader::convert(const operation_ptr& op, const policies::schema::descriptor_ptr& to,
                            std::vector<object_handle> objects, on_objects then) {
  auto serve = [to, then = std::move(then)](std::vector<object_handle> all) {
    for (auto& one : all)
      one = served(*to, one);
    then(std::move(all));
  };
  if (!needs_webhook(*to, objects)) return serve(std::move(objects));
  auto review = std::make_shared<const policies::custom_resources::conversion_review>(
      to, std::vector<api::object_ptr>(objects.begin(), objects.end()), policies::strategy::random_uuid(env_.random()));
  remote_.send(outbound::review(review->destination(), review->request(), conversion_timeout),
               [=](const outbound::answer& got) {
                 auto converted = review->objects(got.success());
                 converted ? serve({converted->begin(), converted->end()}) : op->fail(converted.error());
               });
}

void object_reader::get(const operation_ptr& op) {
  auto at_least = policies::pipeline::parse_resource_version(query(*op->what, "resourceVersion"));
  if (!at_least) return op->fail(at_least.error());
  fetch(op, op->type->storage, {op->ns(), op->what->name}, *at_least, [op](const object_handle& found) {
    if (!found) return op->fail(api::not_found(op->type->resource, op->what->name));
    op->finish(succeeded(served(*op->type, found)));
  });
}

void object_reader::list(const operation_ptr& op) {
  auto plan = policies::pipeline::plan_list(op->what->query, {op->type->namespaced, op->what->ns});
  if (!plan) return op->fail(plan.error());
  if (plan->from_store) return list_from_store(op, *plan);
  list_from_cache(op, plan->revision);
}

} // namespace troupe::actors::apiserver
