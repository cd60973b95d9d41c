#include "actors/apiserver/handlers/read.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/api/object_pool.hpp"
#include "policies/api/partial_object.hpp"
#include "policies/apiserver/custom_resources/version_conversion.hpp"
#include "policies/apiserver/pipeline/paging.hpp"
#include "policies/apiserver/strategy/context.hpp"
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

/// `start` is the last key of the previous page, if there was one.
reply continue_token_expired(const std::string& start) {
  auto out =
      failed(api::expired("The provided continue parameter is too old to display a consistent list result. You can "
                          "start a new list without the continue parameter, or use the continue token in this "
                          "response to retrieve the remainder of the results. Continuing with the provided token "
                          "results in an inconsistent list - objects that were created, modified, or deleted "
                          "between the time the first chunk was returned and now may show up in the list."));
  if (start.empty()) return out;
  auto body = out.object->body();
  body["metadata"] = {{"continue", policies::pipeline::encode_continue_now(start)}};
  out.object = api::object::make(std::move(body));
  return out;
}

std::vector<object_handle> decode_objects(const shards::cipher_ptr& cipher, const store::mvcc::range_response& found) {
  std::vector<object_handle> out;
  out.reserve(found.kvs.size());
  for (const auto& kv : found.kvs) {
    auto object = shards::object_of(cipher, *kv);
    if (!object) throw request_error(make_error(errc::storage_failed, object.error().message()));
    out.emplace_back(std::move(*object));
  }
  return out;
}

} // namespace

object_source object_reader::source_of(const policies::schema::descriptor_ptr& type, std::int64_t revision) const {
  object_source out{env_.shared_config(), type, {}, remote_.handle(), revision};
  if (const auto found = caches_.all().find(type->storage.text()); found != caches_.all().end())
    out.cache = found->second;
  return out;
}

task<api::result<bool>> object_reader::select(const operation& op, const policies::pipeline::list_filter& filter,
                                              std::span<const object_handle> objects, reply& page) {
  const auto limit = policies::pipeline::limit_of(op.what->query);
  const bool all = filter.selects_everything();
  std::vector<object_handle> loaded; // The served form of the objects from `loaded_from` on.
  std::size_t loaded_from = 0;
  for (std::size_t i = 0; i < objects.size(); ++i) {
    const bool needs_load = !all && !filter.can_match_stored(*op.type, *objects[i]);
    if (needs_load && i >= loaded_from + loaded.size()) {
      const auto source = source_of(op.type, page.revision);
      const auto batch = first_batch(objects.subspan(i));
      auto result = co_await source.load(env_.core(), batch);
      if (!result) co_return api::failure(result.error());
      loaded = std::move(*result);
      loaded_from = i;
    }
    if (!all && !filter.matches(*op.type, needs_load ? *loaded[i - loaded_from] : *objects[i])) continue;
    if (limit > 0 && std::ssize(page.items) == limit) co_return true;
    page.items.push_back(objects[i]);
  }
  co_return false;
}

/// Serves a list at an old revision. Reads chunks until the page is full.
task<> object_reader::list_from_store(operation_ptr op, policies::pipeline::list_plan plan,
                                      policies::pipeline::list_filter filter) {
  constexpr std::int64_t chunk_max = 500;
  const auto type = op->type->storage;
  const std::int64_t limit = policies::pipeline::limit_of(op->what->query);
  const bool all = filter.selects_everything();
  // The number of objects from the start of the page on. It is -1 until they are counted, and always with selectors.
  std::int64_t total = all ? plan.remaining : -1;
  reply page;
  page.revision = plan.revision;
  const auto is_full = [&page, limit] { return limit > 0 && std::ssize(page.items) == limit; };
  // Beyond this size, the page drops the bodies, and they are read again as the client receives them.
  const auto kept_bytes_max = env_.config().env->memory()->share(512, batch_bytes, 8 << 20);
  std::size_t page_bytes = 0;
  api::object_pool pool;
  store::mvcc::range_request range;
  range.bytes_max = 2 * batch_bytes;
  range.bounded_scan = true;
  range.keys = store::mvcc::key_range::prefix(api::storage_prefix(type, op->ns()));
  // The token names the last key that was returned. Appending a zero byte gives the next possible key.
  if (!plan.start.empty()) range.keys.key = api::storage_prefix(type) + plan.start + '\0';
  for (;;) {
    const auto member = stores_.of(type);
    if (!member)
      co_return op->fail(
          api::service_unavailable(policies::cluster::shard_problem(stores_.shard_of(type), "is not available")));
    range.at = page.revision;
    range.limit = limit > 0 && all ? std::min<std::int64_t>(chunk_max, limit - std::ssize(page.items)) : chunk_max;
    range.skip_count = limit == 0 || total >= 0 || !all; // Counting visits every key.
    range.linearizable = page.revision == 0;
    op->enter(request_phase::store);
    auto response = co_await stores_.range(member, range).or_error();
    const auto failed_with = [&response](errc code) { return !response && code_of(response.error()) == code; };
    if (failed_with(errc::future_revision)) {
      // Unless this member only lags, the revision comes from an abandoned history.
      range.linearizable = true;
      response = co_await stores_.range(member, range).or_error();
    }
    if ((failed_with(errc::compacted) || failed_with(errc::future_revision)) && !query(*op->what, "continue").empty())
      co_return op->finish(continue_token_expired(plan.start));
    if (!response) co_return op->fail(status_of(response.error()));
    const auto& chunk = **response;
    const auto stored = decode_objects(env_.config().cipher, chunk);
    if (page.revision == 0) page.revision = chunk.header_revision;
    if (total < 0 && all) total = chunk.count;
    const auto known = page.items.size();
    auto selected = co_await select(*op, filter, stored, page);
    const bool overflows = value_or_throw(std::move(selected));
    for (auto& item : std::span(page.items).subspan(known)) {
      page_bytes += item->text_bytes();
      if (page_bytes > kept_bytes_max) item = api::partial_copy(*item, &pool);
    }
    const auto following = total - std::ssize(page.items);
    if (overflows || (is_full() && all && following > 0)) end_page(page, all ? following : -1);
    if (overflows || (is_full() && all) || !next_page(range, chunk)) break;
  }
  op->finish(std::move(page));
}

task<api::result<object_handle>> object_reader::fetch(operation& op, std::int64_t at_least) {
  const auto& cache = caches_[op.type->storage.text()];
  if (!cache) co_return api::failure(cache_not_ready(op.type->storage.text()));
  const auto ns = op.ns();
  op.enter(request_phase::cache);
  const auto found = co_await caches_.get(cache, ns, op.what->name, at_least).or_error();
  op.enter(request_phase::processing);
  if (!found) co_return api::failure(status_of(found.error()));
  if (!op.type->custom) co_return *found;
  const auto types = env_.types();
  const auto* stored = types->find_stored(op.type->storage);
  op.outdated = *found && stored && (*found)->api_version() != stored->gvk.api_version();
  std::vector<object_handle> objects(1, *found);
  op.enter(request_phase::conversion);
  const auto converted = co_await convert(op.type, std::move(objects));
  op.enter(request_phase::processing);
  if (!converted) co_return api::failure(converted.error());
  co_return converted->front();
}

task<api::result<object_handle>> object_reader::fetch_for_update(const operation_ptr& op) {
  // A dry run never commits. A Service cannot restart at any time, because it leaves its queue during a webhook.
  const bool uses_cache =
      !std::exchange(op->tried_cached_object, true) && !op->dry_run && op->order_key != op->type->storage.text();
  const std::int64_t at_least = uses_cache ? 0 : -1;
  auto found = co_await fetch(*op, at_least);
  if (!uses_cache || !found) co_return found;
  // Otherwise, webhooks would see the creation of an object that exists, and a quota could be charged twice.
  if (!*found) co_return co_await fetch(*op);
  const std::int64_t revision = (*found)->revision();
  op->confirm_result = [this, revision, weak = std::weak_ptr(op)](reply result) {
    const operation_ptr finished(weak);
    run_task(finished, finish_if_latest(finished, revision, std::move(result)));
  };
  co_return found;
}

task<> object_reader::finish_if_latest(operation_ptr op, std::int64_t revision, reply result) {
  const api::object_key key{op->ns(), op->what->name};
  op->enter(request_phase::cache);
  const auto latest = co_await caches_.latest(op->type->storage, key);
  if ((latest ? latest->revision() : 0) == revision) co_return op->finish(std::move(result));
  op->queue->start(op);
}

task<api::result<std::vector<object_handle>>> object_reader::convert(policies::schema::descriptor_ptr to,
                                                                     std::vector<object_handle> objects) {
  const auto source = source_of(to, 0);
  co_return co_await source.load(env_.core(), objects);
}

task<api::result<void>> object_reader::convert_missing(policies::managed_fields::conversion_cache& conversions) {
  // An update continues after a timeout, and should finish before its client gives up.
  constexpr std::chrono::seconds timeout{10};
  const auto& missing = *conversions.missing();
  // The CRD may have lost its webhook since the request began.
  if (!policies::custom_resources::needs_webhook(*missing.to, missing.input->body()))
    co_return conversions.provide(missing.input);
  const policies::custom_resources::conversion_review review(missing.to, std::vector<api::object_ptr>(1, missing.input),
                                                             policies::strategy::random_uuid(env_.random()), false);
  auto request = outbound::review(review.destination(), review.request(), timeout);
  const auto response = co_await remote_.send(std::move(request));
  const auto converted = review.objects(response.success());
  if (!converted) co_return api::failure(converted.error());
  co_return conversions.provide(converted->front());
}

task<> object_reader::get(operation_ptr op) {
  const auto at_least = policies::pipeline::parse_resource_version(query(*op->what, "resourceVersion"));
  if (!at_least) co_return op->fail(at_least.error());
  const auto found = co_await fetch(*op, *at_least);
  if (!found) co_return op->fail(found.error());
  *found ? op->finish(succeeded(served(*op->type, *found))) : op->fail_not_found();
}

task<> object_reader::list(operation_ptr op) {
  const auto plan = policies::pipeline::plan_list(op->what->query, {op->type->namespaced, op->what->ns});
  if (!plan) co_return op->fail(plan.error());
  auto filter = policies::pipeline::list_filter::parse(*op->type, op->what->query);
  if (!filter) co_return op->fail(filter.error());
  if (plan->from_store) co_return run_task(op, list_from_store(op, *plan, std::move(*filter)));
  if (op->what->name.empty() && env_.config().env->memory()->is_suspended(op->type->storage.text())) {
    auto newest = *plan;
    newest.revision = 0;
    co_return run_task(op, list_from_store(op, std::move(newest), std::move(*filter)));
  }
  const auto& cache = caches_[op->type->storage.text()];
  if (!cache) co_return op->fail(cache_not_ready(op->type->resource.text()));
  watch_cache::list_query wanted{{op->ns(), op->what->name}, plan->revision};
  wanted.accepts_partial = true;
  if (wanted.where.name.empty()) wanted.where.name = filter->name();
  // With selectors, the number of objects needed to fill a page is unknown.
  if (filter->selects_everything())
    wanted.limit = static_cast<std::size_t>(policies::pipeline::limit_of(op->what->query));
  const auto response = co_await caches_.list(cache, std::move(wanted)).or_error();
  if (!response) co_return op->fail(status_of(response.error()));
  const auto& found = **response;
  reply page;
  page.revision = found.revision;
  const auto overflows = co_await select(*op, *filter, found.items, page);
  if (!overflows) co_return op->fail(overflows.error());
  const auto following = static_cast<std::int64_t>(found.items.size() + found.beyond - page.items.size());
  if (*overflows || found.beyond > 0) end_page(page, filter->selects_everything() ? following : -1);
  op->finish(std::move(page));
}

} // namespace troupe::actors::apiserver
