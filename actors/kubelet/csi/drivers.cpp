#include "actors/kubelet/csi/drivers.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/blocking/answer.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/storage_v1.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::csi {

namespace volumes = policies::volumes;

namespace {

/// So many volumes are worked on at a time.
constexpr std::uint32_t workers = 4;
constexpr std::chrono::milliseconds first_look{100}, longest_look{1000};

/// A control plane of an earlier release does not list what is attached.
constexpr std::chrono::seconds listing_limit{5};

const apiserver::resource_path attachments_path{"storage.k8s.io", "v1", "volumeattachments"};

caf::error failed_with(std::string why) { return make_error(errc::runtime_failed, std::move(why)); }

/// Why the driver does not do volumes of the kind; empty if it does.
std::string wrong_life(const volumes::driver_rules& rules, bool own, bool described, std::string_view driver_name) {
  if (own ? rules.ephemeral : rules.persistent) return {};
  return fmt::format("volume mode \"{}\" not supported by driver {} ({})", own ? "Ephemeral" : "Persistent",
                     driver_name,
                     described ? fmt::format("only supports \"{}\"", own ? "Persistent" : "Ephemeral")
                               : std::string("no CSIDriver object"));
}

api::json::object describe_drivers(const drivers_state& s) {
  return {
      {"drivers",
       listed(s.known,
              [](auto& each) {
                auto& d = *each.second;
                return api::json::object{{"name", each.first}, {"nodeID", d.about.node_id}, {"stages", d.stages}};
              })},
      {"sockets",
       listed(
           s.doors,
           [](auto& each) {
             return api::json::object{{"path", each.first}, {"driver", each.second.driver}, {"busy", each.second.busy}};
           })},
      {"volumesInUse", listed(s.in_use,
                              [](auto& each) {
                                return api::json::object{{"name", each}};
                              })},
      {"waitForAttachment", s.waiting.size()},
      {"work", s.pool->describe()}};
}

} // namespace

caf::result<void> drivers_state::prepare(const shared<kubelet::volume_use>& use) {
  auto& volume = *use->what.volume;
  auto by = find(volumes::driver_of(volume));
  if (!by) return failed_with(unregistered(volumes::driver_of(volume)));
  auto j = std::make_shared<job>();
  j->order = {config.home, config.node, use, by, {}, {}, {}};
  j->answer = self->make_promise<void>();
  auto fail = [j](const std::string& why) { j->answer.deliver(failed_with(why)); };
  read_rules(
      by->about.name,
      [this, j, fail](const volumes::driver_rules& rules, bool described) {
        auto& o = j->order;
        o.rules = rules;
        bool own = !o.use->what.claim;
        if (auto why = wrong_life(o.rules, own, described, o.by->about.name); !why.empty()) return fail(why);
        own || !o.rules.attach ? stage_volume(j) : attach(j);
      },
      fail);
  return j->answer;
}

/// From here on the volume may be mounted, and must not be detached: the API knows that first.
void drivers_state::attach(const job_ptr& j) {
  auto unique = volumes::unique_name(*j->order.use->what.volume);
  in_use.insert(unique);
  wanted_by[unique].insert(j->order.use->directory);
  j->until = env->now() + std::chrono::duration_cast<api::duration>(config.attach_limit);
  j->pause = first_look;
  report_use([this, j] { look_at_attachment(j); },
             [j](const std::string& why) { j->answer.deliver(failed_with(why)); });
}

void drivers_state::report_use(std::function<void()> done, failure failed) {
  if (reported == in_use) return done();
  api::json::array names(in_use.begin(), in_use.end());
  auto told = in_use;
  api::json::object status{{"volumesInUse", names.empty() ? api::json::value() : api::json::value(std::move(names))}};
  ask(
      apiserver::merge_patch(who(), {"", "v1", "nodes"}, {"", config.node}, {{"status", std::move(status)}}, "status"),
      [this, told, done, failed](const apiserver::reply& reply) {
        if (!reply.ok()) return failed(std::string(reply.message()));
        reported = told;
        done();
      },
      failed);
}

void drivers_state::look_at_attachment(const job_ptr& j) {
  auto handle = volumes::handle_of(*j->order.use->what.volume);
  auto& driver_name = j->order.by->about.name;
  auto fail = [j](const std::string& why) { j->answer.deliver(failed_with(why)); };
  auto later = [this, j, fail, handle = std::string(handle), driver_name] {
    if (env->now() >= j->until)
      return fail(fmt::format("timed out waiting for external-attacher of {} CSI driver to attach volume {}",
                              driver_name, handle));
    waiting[++numbers] = j;
    self->delayed_send(self, j->pause, retry_atom::value, numbers);
    j->pause = std::min<caf::timespan>(2 * j->pause, longest_look);
  };
  ask(
      apiserver::get(who(), attachments_path, {"", volumes::attachment_name(handle, driver_name, config.node)}),
      [this, j, fail, later](const apiserver::reply& reply) {
        if (!reply.ok() || reply.object->deleting()) return later();
        const storagev1::volume_attachment_status status(reply.object->status());
        if (auto why = status.attach_error().message(); !why.empty())
          return fail(fmt::format("failed to attach the volume: {}", why));
        if (!status.attached()) return later();
        for (auto [key, value] : status.attachment_metadata())
          j->order.attached.emplace(key, value);
        if (j->attached == api::time_point{}) j->attached = env->now();
        look_at_node(j, later);
      },
      [later](const std::string&) { later(); });
}

/// Who detaches it strikes it off the node's list first. The node has said that it uses the volume; if it is listed
/// still, nobody takes it away any more.
void drivers_state::look_at_node(const job_ptr& j, const std::function<void()>& later) {
  auto name = volumes::unique_name(*j->order.use->what.volume);
  ask(
      apiserver::get(who(), {"", "v1", "nodes"}, {"", config.node}),
      [=, this](const apiserver::reply& reply) {
        if (!reply.ok()) return later();
        bool listed = volumes::lists_attached(*reply.object, name);
        listed || env->now() - j->attached >= listing_limit ? stage_volume(j) : later();
      },
      [later](const std::string&) { later(); });
}

void drivers_state::stage_volume(const job_ptr& j) {
  auto& volume = *j->order.use->what.volume;
  auto fail = [j](const std::string& why) { j->answer.deliver(failed_with(why)); };
  read_secrets(
      volume, "nodeStageSecretRef",
      [this, j](text_map secrets) {
        j->order.secrets = std::move(secrets);
        auto unique = volumes::unique_name(*j->order.use->what.volume);
        ready[unique] = {j->order.rules, j->order.attached};
        pool->submit(unique, [j] {
          return [j]() -> std::function<void()> {
            return [j, done = stage(j->order)] { runtime::fulfil(j->answer, done); };
          };
        });
      },
      fail);
}

caf::result<void> drivers_state::grow_volume(const shared<kubelet::volume_use>& use) {
  auto by = find(volumes::driver_of(*use->what.volume));
  if (!by) return failed_with(unregistered(volumes::driver_of(*use->what.volume)));
  auto answer = self->make_promise<void>();
  auto fail = [=](const std::string& why) mutable { answer.deliver(failed_with(why)); };
  auto tell = [=, this] {
    auto status = policies::node::grown_status(use->what);
    status["allocatedResourceStatuses"] = nullptr;
    ask(
        apiserver::merge_patch(who(), {"", "v1", "persistentvolumeclaims"}, use->what.claim->key(),
                               {{"status", std::move(status)}}, "status"),
        [=](const apiserver::reply& reply) mutable {
          reply.ok() ? answer.deliver() : fail(std::string(reply.message()));
        },
        fail);
  };
  read_secrets(
      *use->what.volume, "nodeExpandSecretRef",
      [=, this](text_map secrets) {
        auto order = std::make_shared<const mount_order>(
            mount_order{config.home, config.node, use, by, {}, {}, std::move(secrets)});
        pool->submit(volumes::unique_name(*use->what.volume), [=] {
          return [=]() -> std::function<void()> {
            return [=, done = grow(*order)]() mutable { done ? tell() : fail(done.error()); };
          };
        });
      },
      fail);
  return answer;
}

caf::result<void> drivers_state::release_volumes(const std::string& pod_directory) {
  forget(pod_directory);
  std::erase_if(waiting, [&](auto& each) { // It ends before its volumes have come.
    auto& j = *each.second;
    if (j.order.use->directory != pod_directory) return false;
    j.answer.deliver(failed_with("the pod has terminated"));
    return true;
  });
  auto held = held_by(pod_directory); // A pod has few.
  drop_wishes(pod_directory);
  auto answer = self->make_promise<void>();
  release_next(std::move(held), answer);
  return answer;
}

/// Volumes that were never attached, or not yet: nothing else tells that nobody here wants them any more.
void drivers_state::drop_wishes(const std::string& pod_directory) {
  std::vector<std::string> dropped;
  for (auto& [unique, pods] : wanted_by)
    if (pods.erase(pod_directory) > 0 && pods.empty()) dropped.push_back(unique);
  if (dropped.empty()) return;
  auto mounted = held_here(config.home);
  for (auto& unique : dropped) {
    wanted_by.erase(unique);
    if (std::ranges::find(mounted, unique) == mounted.end()) in_use.erase(unique);
  }
  report_use([] {}, [](const std::string&) {}); // The timer goes on.
}

void drivers_state::release_next(std::vector<held_volume> left, response_promise<void> answer) {
  if (left.empty()) return answer.deliver();
  auto volume = left.back();
  left.pop_back();
  auto fail = [=](const std::string& why) mutable {
    answer.deliver(failed_with(fmt::format("UnmountVolume.TearDown failed for volume \"{}\" : {}",
                                           volume.directory.substr(volume.directory.rfind('/') + 1), why)));
  };
  auto by = find(volume.driver);
  if (!by) return fail(unregistered(volume.driver));
  auto unique = volumes::unique_name(volume.driver, volume.handle);
  pool->submit(unique, [=, this, home = config.home] {
    return [=, this]() -> std::function<void()> {
      return [=, this, done = release(home, volume, *by)]() mutable {
        if (!done) return fail(done.error());
        if (*done || !volume.persistent) ready.erase(unique);
        if (*done && in_use.erase(unique) > 0) report_use([] {}, [](const std::string&) {}); // The timer goes on.
        release_next(left, answer);
      };
    };
  });
}

drivers_actor::behavior_type drivers(drivers_state::self_pointer self, environment_ptr env,
                                     directory::directory_actor dir, drivers_config config) {
  auto& s = self->state;
  s.env = env;
  s.config = std::move(config);
  s.pool.emplace(self, *env, workers);
  for (auto& name : held_here(s.config.home))
    s.in_use.insert(name);
  std::error_code ignored;
  if (!std::filesystem::exists(s.config.home + "/plugins/kubernetes.io/csi", ignored)) s.reported.emplace();
  dependencies(self, dir).bind("apiserver", s.api);
  self->send(self, tick_atom::value);
  self->delayed_send(self, s.config.renew_interval, renew_atom::value);
  tell_state(self, [self] { return describe_drivers(self->state); });
  return {
      [self](kubelet::prepare_atom, const shared<kubelet::volume_use>& use) { return self->state.prepare(use); },
      [self](kubelet::publish_atom, const shared<kubelet::volume_use>& use) { return self->state.publish_volume(use); },
      [self](kubelet::unpublish_atom, const std::string& directory) { return self->state.release_volumes(directory); },
      [self](kubelet::grow_atom, const shared<kubelet::volume_use>& use) { return self->state.grow_volume(use); },
      [self](tick_atom) {
        self->delayed_send(self, self->state.config.look_interval, tick_atom::value);
        self->state.look();
        if (self->state.api) self->state.report_use([] {}, [](const std::string&) {});
      },
      [self](renew_atom) {
        self->delayed_send(self, self->state.config.renew_interval, renew_atom::value);
        self->state.renew();
      },
      [self](retry_atom, std::uint64_t number) {
        auto found = self->state.waiting.extract(number);
        if (found) self->state.look_at_attachment(found.mapped());
      },
      [self](runtime::done_atom, std::uint32_t worker, const std::string& lane, const runtime::continuation& next) {
        self->state.pool->done(worker, lane, next);
      },
  };
}

} // namespace troupe::actors::csi
