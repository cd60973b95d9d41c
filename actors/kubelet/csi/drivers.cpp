#include "actors/kubelet/csi/drivers.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/blocking/answer.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/problem_kind.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/kubelet/volumes/node_expansion.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::csi {

namespace volumes = policies::volumes;

namespace {

constexpr health::problem_kind volume_record_unreadable{
    "VolumeRecordUnreadable", "Check whether the volume is still staged or attached on the node."};

constexpr std::int64_t grpc_resource_exhausted = 8;
constexpr std::chrono::milliseconds first_look{100}, longest_look{1000};

/// A control plane of an earlier release does not list what is attached.
constexpr std::chrono::seconds listing_limit{5};
/// After this time, a pod has given up on its request and sends another.
constexpr std::chrono::minutes queue_timeout{2};

const apiserver::resource_path attachments_path{"storage.k8s.io", "v1", "volumeattachments"};
const apiserver::resource_path claims_path{"", "v1", "persistentvolumeclaims"};

caf::error failed_with(std::string why) { return make_error(errc::runtime_failed, std::move(why)); }

drivers_state::failure fails(response_promise<void> answer) {
  return [answer = std::move(answer)](std::string why) mutable { answer.deliver(failed_with(std::move(why))); };
}

/// Why the driver does not do volumes of the kind; empty if it does.
std::string wrong_life(const volumes::driver_rules& rules, bool own, bool described, std::string_view driver_name) {
  if (own ? rules.ephemeral : rules.persistent) return {};
  return fmt::format("volume mode \"{}\" not supported by driver {} ({})", own ? "Ephemeral" : "Persistent",
                     driver_name,
                     described ? fmt::format("only supports \"{}\"", own ? "Persistent" : "Ephemeral")
                               : std::string("no CSIDriver object"));
}

api::json::object describe_drivers(const drivers_state& s) {
  return {{"drivers", listed(s.known,
                             [](auto& each) {
                               auto& d = *each.second;
                               return api::json::object{
                                   {"name", each.first}, {"nodeID", d.about.node_id}, {"stages", d.stages}};
                             })},
          {"sockets", listed(s.doors,
                             [](auto& each) {
                               return api::json::object{
                                   {"path", each.first},
                                   {"driver", each.second.driver ? each.second.driver->about.name : ""},
                                   {"busy", each.second.busy}};
                             })},
          {"volumesInUse", listed(s.in_use, [](auto& each) { return api::json::object{{"name", each}}; })},
          {"waitForAttachment", s.waiting.size()},
          {"work", s.pool->describe()}};
}

} // namespace

caf::result<void> drivers_state::prepare(const shared<kubelet::volume_use>& use) {
  auto& volume = *use->what.volume;
  auto by = find(volumes::driver_of(volume));
  if (!by) return failed_with(unregistered(volumes::driver_of(volume)));
  active_pods.try_emplace(use->directory);
  auto j = std::make_shared<job>();
  j->order = {config.home, config.node, use, by, {}, {}, {}};
  j->answer = self->make_promise<void>();
  start_steps(start_preparation(j), fails(j->answer));
  return j->answer;
}

task<> drivers_state::start_preparation(job_ptr j) {
  auto& order = j->order;
  const auto csi_driver = co_await read_csi_driver(order.by->about.name);
  if (!active_pods.contains(order.use->directory)) throw step_error("the pod has terminated");
  order.rules = volumes::rules_of(csi_driver.get());
  j->has_mutable_limit = volumes::limit_update_period(csi_driver.get()).has_value();
  const bool is_inline = !order.use->what.claim;
  if (const auto why = wrong_life(order.rules, is_inline, csi_driver != nullptr, order.by->about.name); !why.empty())
    throw step_error(why);
  if (is_inline || !order.rules.attach) {
    co_await stage_volume(j);
    co_return;
  }
  // From here on the volume may be mounted, so the API must first know that it must not be detached.
  const auto unique = volumes::unique_name(*order.use->what.volume);
  in_use.insert(unique);
  wanted_by[unique].insert(order.use->directory);
  j->until = env->now() + std::chrono::duration_cast<api::duration>(config.attach_limit);
  j->pause = first_look;
  co_await report_use();
  co_await stage_when_attached(j);
}

task<> drivers_state::report_use() {
  if (reported == in_use) co_return;
  const auto sent = in_use;
  api::json::array names(in_use.begin(), in_use.end());
  const api::json::object status{
      {"volumesInUse", names.empty() ? api::json::value() : api::json::value(std::move(names))}};
  const auto call =
      apiserver::merge_patch(who(), {"", "v1", "nodes"}, {"", config.node}, {{"status", status}}, "status");
  co_await call_api_checked(call);
  reported = sent;
}

/// If the volume is not attached yet, a timer starts this again.
task<> drivers_state::stage_when_attached(job_ptr j) {
  const bool attached = co_await is_attached(j);
  if (attached) {
    co_await stage_volume(j);
    co_return;
  }
  if (env->now() >= j->until)
    throw step_error(fmt::format("timed out waiting for external-attacher of {} CSI driver to attach volume {}",
                                 j->order.by->about.name, volumes::handle_of(*j->order.use->what.volume)));
  waiting[++numbers] = j;
  self->delayed_send(self, j->pause, retry_atom::value, numbers);
  j->pause = std::min<caf::timespan>(2 * j->pause, longest_look);
}

task<bool> drivers_state::is_attached(job_ptr j) {
  const auto& volume = *j->order.use->what.volume;
  const auto attachment_name =
      volumes::attachment_name(volumes::handle_of(volume), j->order.by->about.name, config.node);
  const auto get_attachment = apiserver::get(who(), attachments_path, {"", attachment_name});
  const auto attachment = co_await try_read(get_attachment);
  if (!attachment || attachment->deleting()) co_return false;
  const auto status = storagev1::volume_attachment(*attachment).status();
  if (j->has_mutable_limit && status.attach_error().error_code() == grpc_resource_exhausted) {
    update_limit(j->order.by);
    throw step_error(std::string(volumes::attach_limit_error));
  }
  if (const auto why = status.attach_error().message(); !why.empty())
    throw step_error(fmt::format("failed to attach the volume: {}", why));
  if (!status.attached()) co_return false;
  for (auto entry : status.attachment_metadata())
    j->order.attached.emplace(entry.first, entry.second);
  if (j->attached == api::time_point{}) j->attached = env->now();
  // The controller removes a volume from the Node's list before it detaches it. The node has already reported that it
  // uses this volume, so a volume that is still listed stays attached.
  const auto get_node = apiserver::get(who(), {"", "v1", "nodes"}, {"", config.node});
  const auto node = co_await try_read(get_node);
  if (!node) co_return false;
  co_return volumes::lists_attached(*node, volumes::unique_name(volume)) || env->now() - j->attached >= listing_limit;
}

task<> drivers_state::stage_volume(job_ptr j) {
  const auto& volume = *j->order.use->what.volume;
  const auto reference = corev1::persistent_volume(volume).spec().csi().node_stage_secret_ref();
  j->order.secrets = co_await read_secret(reference, "nodeStageSecretRef");
  const auto unique = volumes::unique_name(volume);
  pool->submit(unique, [this, j, unique, queued = env->now()]() -> std::function<std::function<void()>()> {
    if (const auto reason = reason_to_skip(*j->order.use, queued); !reason.empty()) {
      j->answer.deliver(failed_with(reason));
      return {};
    }
    return [this, j, unique, staged = ready[unique].staged]() -> std::function<void()> {
      return [this, j, unique, done = stage(j->order, staged)] {
        if (done) ready[unique] = {j->order.rules, j->order.attached, true};
        runtime::fulfil(j->answer, done);
      };
    };
  });
}

std::string drivers_state::reason_to_skip(const kubelet::volume_use& use, api::time_point queued) const {
  if (!active_pods.contains(use.directory)) return "the pod has terminated";
  return env->now() - queued >= queue_timeout ? "timed out waiting for an earlier operation on the volume" : "";
}

caf::result<void> drivers_state::grow_volume(const shared<kubelet::volume_use>& use) {
  auto by = find(volumes::driver_of(*use->what.volume));
  if (!by) return failed_with(unregistered(volumes::driver_of(*use->what.volume)));
  auto answer = self->make_promise<void>();
  start_steps(expand(*use, by, answer), fails(answer));
  return answer;
}

task<> drivers_state::expand(kubelet::volume_use use, driver_ptr by, response_promise<void> answer) {
  // The resizer writes the PersistentVolume and then the PVC, but their watches may deliver them in any order.
  const auto get_claim = apiserver::get(who(), claims_path, use.what.claim->key());
  const auto claim = co_await call_api_checked(get_claim);
  const auto get_volume = apiserver::get(who(), {"", "v1", "persistentvolumes"}, use.what.volume->key());
  const auto volume = co_await call_api_checked(get_volume);
  use.what.claim = claim->object.pointer();
  use.what.volume = volume->object.pointer();
  if (!policies::node::waits_for_growth(use.what)) {
    answer.deliver();
    co_return;
  }
  const auto reference = corev1::persistent_volume(*use.what.volume).spec().csi().node_expand_secret_ref();
  const auto secrets = co_await read_secret(reference, "nodeExpandSecretRef");
  const auto started = policies::node::expansion_started(*use.what.claim);
  use.what.claim = co_await write_claim_status(use.what.claim, started);
  const auto order = std::make_shared<const mount_order>(
      mount_order{config.home, config.node, share(std::move(use)), by, {}, {}, secrets});
  pool->submit(volumes::unique_name(*order->use->what.volume), [this, order, answer] {
    return [this, order, answer]() -> std::function<void()> {
      return [this, order, answer, done = grow(*order)] {
        start_steps(report_expansion(order->use, done, answer), fails(answer));
      };
    };
  });
}

task<> drivers_state::report_expansion(shared<kubelet::volume_use> use, outcome<void> result,
                                       response_promise<void> answer) {
  const auto& claim = use->what.claim;
  auto body = result ? api::json::object(claim->body(), api::json::storage_ptr())
                     : policies::node::expansion_failed(*claim, result.error(), env->now());
  if (result) body["status"] = policies::node::grown_status(use->what);
  co_await write_claim_status(claim, body);
  if (!result) throw step_error(result.error());
  answer.deliver();
}

task<api::object_ptr> drivers_state::write_claim_status(api::object_ptr claim, api::json::object body) {
  if (body == claim->body()) co_return claim;
  const auto call = apiserver::update(who(), claims_path, std::move(body), "status");
  const auto reply = co_await call_api_checked(call);
  co_return reply->object.pointer();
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
  std::erase_if(held, [this](const held_volume& volume) {
    if (volume.driver.empty())
      volume_record_unreadable.record(
          *self, volume.directory, "vol_data.json cannot be read, so the driver is not asked to unpublish the volume");
    return volume.driver.empty();
  });
  drop_wishes(pod_directory);
  if (held.empty()) return caf::unit;
  auto answer = self->make_promise<void>();
  // The volumes are released in parallel, so that a broken one does not keep the others on this node.
  const auto errors = std::make_shared<std::vector<std::string>>();
  for (const auto& volume : held)
    release_one(volume, [answer, errors, count = held.size()](std::string error) {
      errors->push_back(std::move(error));
      if (errors->size() < count) return;
      std::erase(*errors, "");
      errors->empty() ? answer.deliver() : answer.deliver(failed_with(errors->front()));
    });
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
  start_steps(report_use()); // The timer retries.
}

void drivers_state::release_one(const held_volume& volume, failure done) {
  // A deleted pod repeats its request. Each repetition would otherwise queue another call to a driver that hangs.
  auto& callers = releases[volume.directory];
  callers.push_back(std::move(done));
  if (callers.size() > 1) return;
  const auto unique = volumes::unique_name(volume.driver, volume.handle);
  const auto finish = [this, volume, unique](const outcome<bool>& left_node) {
    std::string error;
    if (!left_node) {
      ready[unique].staged = false;
      error = fmt::format("UnmountVolume.TearDown failed for volume \"{}\" : {}",
                          volume.directory.substr(volume.directory.rfind('/') + 1), left_node.error());
    } else if (*left_node || !volume.persistent) {
      ready.erase(unique);
      // The next pod may already be waiting for the volume. The timer retries the report.
      if (!wanted_by.contains(unique) && in_use.erase(unique) > 0) start_steps(report_use());
    }
    const auto finished = releases.extract(volume.directory);
    for (const auto& caller : finished.mapped())
      caller(error);
  };
  pool->submit(unique, [this, volume, finish] {
    return [home = config.home, volume, finish, by = find(volume.driver)]() -> std::function<void()> {
      return [finish, result = release(home, volume, by.get())] { finish(result); };
    };
  });
}

drivers_actor::behavior_type drivers(drivers_state::self_pointer self, environment_ptr env,
                                     directory::directory_actor dir, drivers_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = std::move(config);
  s.pool = std::make_unique<runtime::worker_pool>(self, s.env);
  for (auto& name : held_here(s.config.home))
    s.in_use.insert(name);
  // The manifests of drivers mount these as hostPath volumes that must already exist. Pods with a user namespace
  // traverse the last one, so the umask must not apply.
  for (const auto* name : {"/plugins", "/plugins_registry", "/pods"})
    (void)net::owned::make_directories(s.config.home + name, 0755);
  std::error_code ignored;
  if (!std::filesystem::exists(s.config.home + "/plugins/kubernetes.io/csi", ignored)) s.reported.emplace();
  dependencies(self, std::move(dir)).bind("apiserver", s.api);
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
        if (self->state.api)
          start_task(self->state.run_periodic(self->state.report_use(), "nodes/" + self->state.config.node));
      },
      [self](renew_atom) {
        self->delayed_send(self, self->state.config.renew_interval, renew_atom::value);
        self->state.renew();
      },
      [self](retry_atom, std::uint64_t number) {
        auto found = self->state.waiting.extract(number);
        if (found) start_steps(self->state.stage_when_attached(found.mapped()), fails(found.mapped()->answer));
      },
      [self](runtime::done_atom, std::uint32_t worker, const std::string& lane, const runtime::continuation& next) {
        self->state.pool->done(worker, lane, next);
      },
  };
}

} // namespace troupe::actors::csi
