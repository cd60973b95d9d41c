#include "actors/kubelet/images/puller.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/exceptions.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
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

/// Pulls of one image are the same only for pods with the same rights.
std::string key_of(const pull_order& order) {
  auto out = order.image;
  for (auto& login : order.logins)
    out += "\n" + login.uid + " " + login.hash;
  return out;
}

} // namespace

void puller_state::begin(const environment& e) {
  if (config.registries.data_dir.empty()) return;
  files = spawn_blocking(self->system(), e, registry_access, env, config.registries);
  fail_with(files, self->address());
  self->attach_functor([helper = files] { caf::anon_send_exit(helper, caf::exit_reason::user_shutdown); });
  // Nobody may be told about images before their record is known.
  self->request(files, config.pull_timeout, load_atom::value)
      .await([this](const std::string& text) { access = node::image_access::parse(text); },
             [this](caf::error& error) {
               spdlog::error("kubelet: no_record_of_images error=\"{}\"", text_of(error));
               access = node::image_access::parse("");
             });
}

caf::result<shared<pulled_image>> puller_state::pull(const shared<pull_order>& order) {
  auto promise = self->make_promise<shared<pulled_image>>();
  auto key = key_of(*order);
  if (auto found = running.find(key); found != running.end()) {
    found->second.waiting.emplace(order->pod_uid, promise);
    return promise;
  }
  auto queued = std::find_if(queue.begin(), queue.end(), [&](auto& j) { return j.first == key; });
  if (queued != queue.end())
    queued->second.waiting.emplace(order->pod_uid, promise);
  else
    queue.push_back({key, {order, {{order->pod_uid, promise}}}});
  next();
  if (!running.contains(key)) self->delayed_send(self, node::pull_queue_timeout, retry_atom::value, order);
  return promise;
}

void puller_state::cancel(const std::string& pod_uid) {
  const auto leave = [&](pull_job& job) {
    while (const auto found = job.waiting.extract(pod_uid))
      found.mapped().deliver(make_error(errc::runtime_failed, "the pod has terminated"));
  };
  for (auto& [key, job] : running)
    leave(job);
  for (auto& [key, job] : queue)
    leave(job);
  std::erase_if(queue, [](const auto& each) { return each.second.waiting.empty(); });
}

void puller_state::next() {
  const auto limit = tunable("kubelet.image_pulls", config.pulls_max);
  while (true) {
    std::vector<std::string> names;
    names.reserve(running.size());
    for (const auto& each : running)
      names.push_back(each.second.order->image);
    const auto found = std::ranges::find_if(queue, [&](const auto& each) {
      return node::may_start_pull(each.second.order->image, each.second.is_overdue, names, limit);
    });
    if (found == queue.end()) return;
    const auto key = found->first;
    running.emplace(key, std::move(found->second));
    queue.erase(found);
    run(key);
  }
}

void puller_state::run(const std::string& key) {
  auto& order = *running.at(key).order;
  if (!files) return fetch(key, order.logins);
  self->request(files, file_timeout, read_atom::value, order.image)
      .then(
          [this, key, all = order.logins](const shared<std::vector<runtime::credentials>>& own) mutable {
            for (auto& c : *own)
              all.push_back({.user = c.user, .password = c.password, .ns = {}, .name = {}, .uid = {}, .hash = {}});
            if (all.empty()) return fetch(key, all);
            access.begun(running.at(key).order->image);
            self->request(files, file_timeout, write_atom::value, access.text())
                .then([this, key, all] { fetch(key, all); }, [this, key, all](caf::error&) { fetch(key, all); });
          },
          [this, key](caf::error& problem) { finish(key, {}, std::move(problem)); });
}

void puller_state::fetch(const std::string& key, const logins& all) {
  auto image = running.at(key).order->image;
  runtime::pull_request request{image, {}};
  for (auto& login : all)
    request.secrets.push_back({login.user, login.password});
  auto start = env->now();
  self->request(images, config.pull_timeout, runtime::pull_atom::value, share(std::move(request)))
      .then(
          [this, key, image, all, start](const shared<runtime::image_info>& info) {
            pulled(image, *info, all);
            finish(key, share(pulled_image{*info, (env->now() - start).count()}), {});
          },
          [this, key, image, all](caf::error& problem) {
            if (!all.empty()) {
              access.failed(image);
              save();
            }
            finish(key, {}, std::move(problem));
          });
}

void puller_state::pulled(const std::string& image, const runtime::image_info& info, const logins& all) {
  auto by = static_cast<std::size_t>(info.opened_by);
  access.pulled(image, info.id, info.opened_by >= 0 && by < all.size() ? std::optional(all[by]) : std::nullopt);
  save();
  if (!files) return;
  self->request(images, file_timeout, list_atom::value)
      .then(
          [this, mark = access.mark()](const shared<std::vector<runtime::image_info>>& present) {
            std::set<std::string> ids;
            for (auto& i : *present)
              ids.insert(i.id);
            if (access.keep_only(ids, mark)) save();
          },
          [](caf::error&) {});
}

void puller_state::save() {
  if (files) actors::notify(files, write_atom::value, access.text());
}

void puller_state::finish(const std::string& key, const shared<pulled_image>& result, caf::error problem) {
  auto node = running.extract(key);
  if (node.empty()) return;
  for (auto& [pod_uid, promise] : node.mapped().waiting) {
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
  self->delayed_send(self, config.progress_interval, tick_atom::value, last_watcher);
  return answer;
}

void puller_state::tell(std::uint64_t watcher_id) {
  auto found = watchers.extract(watcher_id);
  if (found.empty()) return;
  self->request(images, file_timeout, stats_atom::value, found.mapped().image)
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
  s.images = std::move(images);
  s.config = std::move(config);
  s.begin(*s.env);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](runtime::pull_atom, const shared<pull_order>& order) { return self->state.pull(order); },
      [self](lookup_atom, const shared<pull_order>& order, const std::string& id) {
        return self->state.access.may_use(order->image, id, order->named, order->logins);
      },
      [self](stats_atom, const std::string& image) { return self->state.watch(image); },
      [self](stop_atom, const std::string& pod_uid) { self->state.cancel(pod_uid); },
      [self](retry_atom, const shared<pull_order>& overdue) {
        for (auto& [key, job] : self->state.queue)
          job.is_overdue |= &*job.order == &*overdue;
        self->state.next();
      },
      [self](tick_atom, std::uint64_t watcher) { self->state.tell(watcher); },
  };
}

} // namespace troupe::actors::kubelet
