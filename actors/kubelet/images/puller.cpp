#include "actors/kubelet/images/puller.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/exceptions.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/framework/tunable.hpp"
#include "policies/kubelet/images/image_pull.hpp"
#include <algorithm>
#include <caf/send.hpp>
#include <set>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {

constexpr caf::timespan file_timeout = std::chrono::seconds(30);
/// The puller cancels pulls itself, because a request that times out would leave its pull running.
constexpr caf::timespan runtime_pull_timeout = std::chrono::years(1);

/// Pulls of one image are the same only for pods with the same rights.
std::string key_of(const pull_order& order) {
  auto out = order.image;
  for (auto& login : order.logins)
    out += "\n" + login.uid + " " + login.hash;
  if (const auto& account = order.account; !account.name.empty())
    out += "\n" + account.ns + "/" + account.name + " " + account.uid;
  return out;
}

/// The pod's owner reads this error, so it omits the providers' output.
caf::error with_failed_providers(const caf::error& error, const std::vector<std::string>& providers) {
  if (providers.empty()) return error;
  auto message = user_text(error);
  for (const auto& provider : providers)
    message += "; credential provider " + provider + " failed";
  return make_error(errc::runtime_failed, message + " (see `troupe inspect problems`)");
}

/// The puller fails with the helper, and the helper stops with the puller.
template <class Handle> Handle owned_by(puller_state::self_pointer owner, Handle helper) {
  fail_with(helper, owner->address());
  owner->attach_functor([helper] { caf::anon_send_exit(helper, caf::exit_reason::user_shutdown); });
  return helper;
}

} // namespace

void puller_state::begin(const environment& e) {
  if (config.registries.data_dir.empty()) return;
  files = owned_by(self, spawn_blocking(self->system(), e, registry_access, config.registries));
  // Nobody may be told about images before their record is known.
  self->request(files, config.pull_timeout, load_atom::value)
      .await([this](const shared<registry_startup>& loaded) {
               access = node::image_access::parse(loaded->image_access);
               for (const auto& each : loaded->providers) {
                 const auto runner = spawn_provider_runner(self->system(), env, each, config.registries.providers_dir);
                 providers.push_back({each, owned_by(self, runner)});
               }
             },
             [this](caf::error& error) {
               spdlog::error("kubelet: no_record_of_images error=\"{}\"", text_of(error));
               access = node::image_access::parse("");
             });
}

std::vector<puller_state::provider_entry> puller_state::providers_for(const std::string& image) const {
  std::vector<provider_entry> matching;
  if (const auto ref = policies::oci::parse_reference(image))
    for (const auto& provider : providers)
      if (policies::oci::knows_image(provider.config, ref->name())) matching.push_back(provider);
  return matching;
}

caf::result<shared<pulled_image>> puller_state::pull(const shared<pull_order>& order) {
  auto promise = self->make_promise<shared<pulled_image>>();
  auto key = key_of(*order);
  if (auto found = running.find(key); found != running.end()) {
    found->second.waiting.emplace(order->waiter, promise);
    return promise;
  }
  auto queued = std::find_if(queue.begin(), queue.end(), [&](auto& j) { return j.first == key; });
  if (queued != queue.end())
    queued->second.waiting.emplace(order->waiter, promise);
  else
    queue.emplace_back(key, pull_job{order, {{order->waiter, promise}}, false, tracing::current()});
  next();
  if (!running.contains(key))
    self->after("pull_overdue", node::pull_queue_timeout, [this, order] { mark_overdue(order); });
  return promise;
}

void puller_state::cancel(const std::string& waiter) {
  const auto leave = [&](pull_job& job) {
    while (const auto found = job.waiting.extract(waiter))
      found.mapped().deliver(make_error(errc::runtime_failed, "the pod no longer needs the image"));
  };
  for (auto& [key, job] : queue)
    leave(job);
  std::erase_if(queue, [](const auto& each) { return each.second.waiting.empty(); });
  std::vector<std::string> unwanted;
  for (auto& [key, job] : running) {
    leave(job);
    if (job.waiting.empty()) unwanted.push_back(key);
  }
  for (const auto& key : unwanted)
    abort(key, "no pod needs the image");
}

/// Frees the slot at once. The pull's task ends when its current request returns.
void puller_state::abort(const std::string& key, const std::string& reason) {
  auto& job = running.at(key);
  job.stop.request_stop();
  self->send(services.images, cancel_atom::value, job.id);
  finish(key, {}, make_error(errc::runtime_failed, reason));
}

/// A large image on a slow network may take longer, as long as it delays no other pull. That needs a runtime that
/// reports progress, which also fails a stalled download itself.
void puller_state::check_deadline(const std::string& key, std::uint64_t id) {
  const auto decide = [this, key, id](bool is_downloading) {
    const auto found = running.find(key);
    if (found == running.end() || found->second.id != id) return;
    const auto is_delayed = [&](const auto& each) { return each.second.order->image != found->second.order->image; };
    if (is_downloading && std::ranges::none_of(queue, is_delayed))
      found->second.deadline->start(std::chrono::minutes(1));
    else
      abort(key, "the pull has timed out");
  };
  const auto found = running.find(key);
  if (found == running.end()) return;
  cri(file_timeout)
      .pull_status(found->second.order->image)
      .then([decide](const runtime::pull_progress& progress) { decide(progress.total > 0); },
            [decide](caf::error&) { decide(false); });
}

void puller_state::mark_overdue(const shared<pull_order>& order) {
  for (auto& [key, job] : queue)
    job.is_overdue |= &*job.order == &*order;
  next();
}

void puller_state::next() {
  const auto limit = tunable("kubelet.image_pulls", config.pulls_max);
  while (true) {
    std::vector<node::pull_source> sources;
    sources.reserve(running.size());
    for (const auto& each : running)
      sources.push_back({each.second.order->image, each.second.order->ns});
    const auto found = std::ranges::find_if(queue, [&](const auto& each) {
      const auto& job = each.second;
      return node::may_start_pull({job.order->image, job.order->ns}, job.is_overdue, sources, limit);
    });
    if (found == queue.end()) return;
    const auto key = found->first;
    const tracing::scope span(found->second.cause, "pull image");
    tracing::set_detail(found->second.order->image);
    auto& job = running.emplace(key, std::move(found->second)).first->second;
    queue.erase(found);
    job.id = ++last_pull;
    job.deadline = std::make_unique<actor_timer>(self->core(), "pull_deadline",
                                                 [this, key, id = job.id] { check_deadline(key, id); });
    job.deadline->start(config.pull_timeout);
    start_task(run(key));
  }
}

task<> puller_state::run(std::string key) {
  auto order = *running.at(key).order;
  const auto stop = order.stop = running.at(key).stop.get_token();
  const auto id = running.at(key).id;
  const auto stoppable = share(std::move(order));
  shared<pulled_image> pulled;
  caf::error problem;
  try {
    pulled = co_await fetch(stoppable, id);
  } catch (const request_error& error) {
    problem = error.cause();
  }
  // After an abort, the key can belong to a later pull.
  if (!stop.stop_requested()) finish(key, pulled, problem);
}

/// Throws `request_error`. Returns null if the pull is aborted before the runtime gets it.
task<shared<pulled_image>> puller_state::fetch(shared<pull_order> order, std::uint64_t id) {
  const auto image = order->image;
  auto logins = order->logins;
  if (files) {
    const auto own = co_await self->request(files, file_timeout, read_atom::value, order);
    logins.insert(logins.end(), own->items.begin(), own->items.end());
  }
  std::vector<std::string> failed_providers;
  const auto matching = providers_for(image);
  for (const auto& provider : matching) {
    // The runner enforces the provider's own timeout.
    const auto found = co_await self->request(provider.runner, config.pull_timeout, read_atom::value, order).or_error();
    if (found)
      logins.insert(logins.end(), (*found)->items.begin(), (*found)->items.end());
    else
      failed_providers.push_back(provider.config.name);
  }
  if (files && !logins.empty()) {
    access.begun(image);
    // The pull starts even if this write fails. The record is written again afterwards.
    co_await self->request(files, file_timeout, write_atom::value, access.text()).or_error();
  }
  const auto record_failure = [&] {
    if (logins.empty()) return;
    access.failed(image);
    save();
  };
  if (order->stop.stop_requested()) {
    record_failure();
    co_return shared<pulled_image>();
  }
  runtime::pull_request request{image, {}, id};
  for (const auto& login : logins)
    request.secrets.push_back({login.user, login.password});
  const auto start = env->now();
  const auto pulled = co_await cri(runtime_pull_timeout).pull_image(std::move(request)).or_error();
  if (!pulled) {
    record_failure();
    throw request_error(with_failed_providers(pulled.error(), failed_providers));
  }
  const auto& info = **pulled;
  const auto by = static_cast<std::size_t>(info.opened_by);
  access.pulled(image, info.id, info.opened_by >= 0 && by < logins.size() ? std::optional(logins[by]) : std::nullopt);
  save();
  if (files) start_task(forget_removed_images());
  co_return share(pulled_image{info, (env->now() - start).count()});
}

task<> puller_state::forget_removed_images() {
  const auto mark = access.mark();
  const auto present = co_await cri(file_timeout).list_images().or_error();
  if (!present) co_return; // The next pull tries again.
  std::set<std::string> ids;
  for (const auto& image : **present)
    ids.insert(image.id);
  if (access.keep_only(ids, mark)) save();
}

void puller_state::save() {
  if (files) actors::notify(files, write_atom::value, access.text());
}

void puller_state::finish(const std::string& key, const shared<pulled_image>& result, caf::error problem) {
  auto node = running.extract(key);
  if (node.empty()) return;
  for (auto& [waiter, promise] : node.mapped().waiting) {
    if (result)
      promise.deliver(result);
    else
      promise.deliver(problem);
  }
  std::erase_if(watchers, [&](const auto& each) {
    if (each.second.image != node.mapped().order->image) return false;
    each.second.answer.deliver(runtime::pull_progress{});
    return true;
  });
  next();
}

caf::result<runtime::pull_progress> puller_state::watch(const std::string& image) {
  auto answer = self->make_promise<runtime::pull_progress>();
  watchers.emplace(++last_watcher, watcher{image, answer});
  self->after("report_progress", config.progress_interval, [this, id = last_watcher] { tell(id); });
  return answer;
}

void puller_state::tell(std::uint64_t watcher_id) {
  auto found = watchers.extract(watcher_id);
  if (found.empty()) return;
  cri(file_timeout).pull_status(found.mapped().image)
      .then([answer = found.mapped().answer](const runtime::pull_progress& now) mutable { answer.deliver(now); },
            [answer = found.mapped().answer](caf::error&) mutable { answer.deliver(runtime::pull_progress{}); });
}

namespace {

api::json::object describe(const puller_state& s) {
  return {{"pulling", listed(s.running,
                             [](auto& each) {
                               auto& job = each.second;
                               return api::json::object{{"image", job.order->image}, {"pods", job.waiting.size()}};
                             })},
          {"waiting", s.queue.size()}};
}

} // namespace

puller_actor::behavior_type puller(puller_state::self_pointer self, environment_ptr env, runtime::image_actor images,
                                   puller_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.services.images = std::move(images);
  s.config = std::move(config);
  s.begin(*s.env);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](runtime::pull_atom, const shared<pull_order>& order) { return self->state.pull(order); },
      [self](lookup_atom, const shared<pull_order>& order, const std::string& id) {
        auto logins = order->logins;
        if (const auto& account = order->account; !account.uid.empty())
          logins.push_back(node::account_login(account.ns, account.name, account.uid));
        return self->state.access.may_use(order->image, id, order->named, logins);
      },
      [self](list_atom, const std::string& image) {
        token_providers matching;
        for (const auto& provider : self->state.providers_for(image))
          if (provider.config.token) matching.items.push_back(provider.config);
        return share(std::move(matching));
      },
      [self](stats_atom, const std::string& image) { return self->state.watch(image); },
      [self](stop_atom, const std::string& waiter) { self->state.cancel(waiter); },
  };
}

} // namespace troupe::actors::kubelet
