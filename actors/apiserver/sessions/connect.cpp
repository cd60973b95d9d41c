#include "actors/apiserver/sessions/connect.hpp"
#include "actors/apiserver/interface/injected_faults.hpp"
#include "actors/apiserver/sessions/forward_session.hpp"
#include "actors/apiserver/sessions/log_session.hpp"
#include "actors/apiserver/sessions/proxy_session.hpp"
#include "actors/apiserver/sessions/stream_session.hpp"
#include "actors/apiserver/sessions/watch_session.hpp"
#include "policies/apiserver/pipeline/query_options.hpp"
#include "policies/apiserver/pipeline/route.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::actors::apiserver {

void session_factory::watch(http_call&& c, const api::group_resource& storage, const http_exchange_ptr& x) {
  caches_.when_ready(storage,
                     [this, x, held = std::make_shared<http_call>(std::move(c))] { spawn_watch(std::move(*held), x); });
}

void session_factory::spawn_watch(http_call c, const http_exchange_ptr& x) {
  watch_config config;
  config.type = type_of(env_.config(), c.what.group, c.what.version, c.what.resource);
  if (!config.type || !config.type->verbs.has(policies::schema::verb::watch))
    return respond_error(*x, api::unknown_resource());
  auto& cache = caches_[config.type->storage.text()];
  if (!cache) return respond_error(*x, api::service_unavailable("the cache is not ready"));
  if (auto ok = policies::pipeline::check_list_query(c.what.query, true); !ok) return respond_error(*x, ok.error());
  auto filter = policies::pipeline::list_filter::parse(*config.type, c.what.query);
  if (!filter) return respond_error(*x, filter.error());
  auto after = policies::pipeline::parse_resource_version(c.what.query["resourceVersion"]);
  if (!after) return respond_error(*x, after.error());
  config.filter = std::move(*filter);
  config.after = *after;
  if (c.what.query.contains("sendInitialEvents"))
    config.send_initial = policies::pipeline::flag(c.what.query, "sendInitialEvents");
  config.bookmarks = policies::pipeline::flag(c.what.query, "allowWatchBookmarks");
  const auto timeout = query(c.what, "timeoutSeconds");
  auto seconds = text::leading_number<std::int64_t>(timeout);
  // The default timeout is random, so that clients do not all reconnect at once.
  if (seconds <= 0) seconds = 1800 + static_cast<std::int64_t>(env_.random()() % 1800);
  // A larger value could overflow, and end the watch at once.
  config.timeout = std::min<std::chrono::seconds>(std::chrono::seconds(seconds), std::chrono::years(10));
  config.cache = cache;
  config.outside = remote_.handle();
  config.context = env_.shared_config();
  config.exchange = x;
  auto user_name = c.what.who.name;
  config.request = std::move(c);
  const auto session = env_.self()->spawn(watch_session, std::move(config));
  if (const auto& faults = env_.config().faults) faults->add_watch(std::move(user_name), session);
}

void session_factory::connect(http_call&& c, const policies::schema::descriptor_ptr& type, const http_exchange_ptr& x) {
  if (!registry_.admitters().complete()) return respond_status(x->responder, webhooks_unread());
  if (registry_.admitters().empty() || c.what.subresource == "log") return spawn_stream(std::move(c), x);
  auto op = std::make_shared<operation>();
  op->what = share(c.what);
  op->type = type;
  op->sub = type->find_subresource(c.what.subresource);
  op->trail = x->trail;
  op->done = [this, x, c = std::move(c)](const reply& r) {
    if (r.ok()) return spawn_stream(c, x);
    x->responder.respond(r.code, answer_headers("application/json"), *r.object->encoded() + '\n');
  };
  run_task(op, registry_.admit_connect(op));
}

void session_factory::spawn_stream(http_call c, const http_exchange_ptr& x) {
  const auto pods = caches_.all().find("pods");
  if (pods == caches_.all().end() || !pods->second) return respond_status(x->responder, cache_not_ready("pods"));
  session_config config{std::move(c), x, env_.shared_config(), pods->second, directory_};
  caf::local_actor* parent = env_.self();
  if (policies::pipeline::is_proxy(config.request.path))
    parent->spawn(proxy_session, proxy_config{std::move(config), caches_.all()});
  else if (config.request.path.subresource == "log")
    parent->spawn(log_session, std::move(config));
  else if (config.request.path.subresource == "portforward")
    parent->spawn(forward_session, std::move(config));
  else
    parent->spawn(stream_session, std::move(config));
}

} // namespace troupe::actors::apiserver
