#include "actors/kubelet/csi/drivers.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/node/loaded_keys.hpp"
#include "actors/kubelet/periodic_call.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/authentication_v1.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/framework/health/problems/volume_record_unreadable.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/kubelet/volumes/node_expansion.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <set>

namespace troupe::actors::csi {

namespace volumes = policies::volumes;

namespace {

constexpr std::int64_t grpc_resource_exhausted = 8;
constexpr std::chrono::milliseconds first_look{100}, longest_look{1000};

/// A control plane of an earlier release does not list what is attached.
constexpr std::chrono::seconds listing_limit{5};
/// After this time, a pod has given up on its request and sends another.
constexpr std::chrono::minutes queue_timeout{2};

const apiserver::resource_path attachments_path{"storage.k8s.io", "v1", "volumeattachments"};
const apiserver::resource_path volumes_path{"", "v1", "persistentvolumes"};

/// Throws if the driver does not support this lifecycle mode.
void require_lifecycle_mode(const volumes::driver_rules& rules, bool own, bool described,
                            std::string_view driver_name) {
  if (own ? rules.ephemeral : rules.persistent) return;
  throw step_error(fmt::format("volume mode \"{}\" not supported by driver {} ({})", own ? "Ephemeral" : "Persistent",
                               driver_name,
                               described ? fmt::format("only supports \"{}\"", own ? "Persistent" : "Ephemeral")
                                         : std::string("no CSIDriver object")));
}

/// Returns null after any failure.
task<api::object_ptr> try_read(const kubelet::node_api_caller& api, const apiserver::resource_path& type,
                               std::string name) {
  try {
    co_return co_await api.get(type, "", name);
  } catch (const step_error&) {
    co_return api::object_ptr();
  }
}

/// Returns the stored PVC. Fails if it has changed since `claim` was read.
task<api::object_ptr> write_claim_status(const kubelet::node_api_caller& api, api::object_ptr claim,
                                         api::json::object body) {
  if (text::equal_json(body, claim->body())) co_return claim;
  const auto call = apiserver::update(api.user(), kubelet::api_paths::volume_claims, std::move(body), "status");
  co_return co_await api.execute_checked(call);
}

api::json::object describe_drivers(const drivers_state& s) {
  auto out = s.registry->describe();
  out["volumesInUse"] = listed(s.in_use, [](auto& each) { return api::json::object{{"name", each}}; });
  out["waitForAttachment"] = s.waiting.size();
  out["work"] = s.workers->describe();
  return out;
}

} // namespace

task<> drivers_state::prepare(shared<kubelet::volume_use> use) {
  const auto& volume = *use->what.volume;
  const auto unique = volumes::unique_name(volume);
  const auto by = registry->driver_for(volume);
  active_pods.try_emplace(use->directory);
  const auto csi_driver = co_await registry->read_csi_driver(by->about.name);
  check_needed(*use, env->now());
  mount_order order{config.home, config.node, use, by, volumes::rules_of(csi_driver.get()), {}, {}};
  const bool is_inline = !use->what.claim;
  require_lifecycle_mode(order.rules, is_inline, csi_driver != nullptr, by->about.name);
  if (!is_inline && order.rules.attach) {
    in_use.insert(unique);
    wanted_by[unique].insert(use->directory);
    const bool has_mutable_limit = volumes::limit_update_period(csi_driver.get()).has_value();
    co_await wait_for_attachment(order, has_mutable_limit);
  }
  const auto reference = corev1::persistent_volume(volume).spec().csi().node_stage_secret_ref();
  order.secrets = co_await read_secret(reference, "nodeStageSecretRef");
  const auto queued = env->now();
  bool staged = false;
  const auto read_state = [&] {
    check_needed(*use, queued);
    staged = ready[unique].staged;
  };
  const auto call_driver = [&] { kubelet::or_throw(stage(order, staged)); };
  co_await workers->run(unique, read_state, call_driver);
  ready[unique] = {order.rules, order.attached, true};
}

task<> drivers_state::report_use() {
  if (reported == in_use) co_return;
  const auto sent = in_use;
  api::json::array names(in_use.begin(), in_use.end());
  const api::json::object status{
      {"volumesInUse", names.empty() ? api::json::value() : api::json::value(std::move(names))}};
  const auto call =
      apiserver::merge_patch(api.user(), kubelet::api_paths::nodes, {"", config.node}, {{"status", status}}, "status");
  co_await api.execute_checked(call);
  reported = sent;
}

task<> drivers_state::wait_for_attachment(mount_order& order, bool has_mutable_limit) {
  const auto& volume = *order.use->what.volume;
  const auto deadline = env->now() + config.attach_limit;
  // From here on the volume may be mounted, so the API must first know that it must not be detached.
  co_await report_use();
  api::time_point attached_at{};
  policies::queueing::backoff delays(first_look, longest_look);
  while (true) {
    const bool attached = co_await is_attached(order, has_mutable_limit);
    if (attached) {
      if (attached_at == api::time_point{}) attached_at = env->now();
      // The controller removes a volume from the Node's list before it detaches it. The node has already reported that
      // it uses this volume, so a volume that is still listed stays attached.
      const auto node = co_await try_read(api, kubelet::api_paths::nodes, config.node);
      if (node &&
          (volumes::lists_attached(*node, volumes::unique_name(volume)) || env->now() - attached_at >= listing_limit))
        co_return;
    }
    if (env->now() >= deadline)
      throw step_error(fmt::format("timed out waiting for external-attacher of {} CSI driver to attach volume {}",
                                   order.by->about.name, volumes::handle_of(volume)));
    // The release of the pod's volumes ends this wait early.
    const auto wake = [this, number = ++last_timer] {
      if (const auto found = waiting.extract(number)) found.mapped().resume();
    };
    self->after("check_attachment", delays.next(), wake);
    const auto keep = [&](const kubelet::resume_function& resume) {
      waiting[last_timer] = {order.use->directory, resume};
    };
    co_await kubelet::suspend_task(keep);
    check_needed(*order.use, env->now());
  }
}

task<bool> drivers_state::is_attached(mount_order& order, bool has_mutable_limit) {
  const auto& volume = *order.use->what.volume;
  const auto attachment_name = volumes::attachment_name(volumes::handle_of(volume), order.by->about.name, config.node);
  const auto attachment = co_await try_read(api, attachments_path, attachment_name);
  if (!attachment || attachment->deleting()) co_return false;
  const auto status = storagev1::volume_attachment(*attachment).status();
  if (has_mutable_limit && status.attach_error().error_code() == grpc_resource_exhausted) {
    start_task(registry->update_limit(order.by));
    throw step_error(std::string(volumes::attach_limit_error), errc::attach_limit);
  }
  if (const auto why = status.attach_error().message(); !why.empty())
    throw step_error(fmt::format("failed to attach the volume: {}", why));
  if (!status.attached()) co_return false;
  for (auto entry : status.attachment_metadata())
    order.attached.emplace(entry.first, entry.second);
  co_return true;
}

void drivers_state::check_needed(const kubelet::volume_use& use, api::time_point queued) const {
  if (!active_pods.contains(use.directory)) throw step_error("the pod has terminated");
  if (env->now() - queued >= queue_timeout)
    throw step_error("timed out waiting for an earlier operation on the volume");
}

task<> drivers_state::expand(kubelet::volume_use use) {
  auto& claim = use.what.claim;
  auto& volume = use.what.volume;
  const auto by = registry->driver_for(*volume);
  // The resizer writes the PersistentVolume and then the PVC, but their watches may deliver them in any order.
  claim = co_await api.get(kubelet::api_paths::volume_claims, claim->ns(), claim->name());
  volume = co_await api.get(volumes_path, volume->ns(), volume->name());
  if (!policies::node::waits_for_growth(use.what)) co_return;
  const auto reference = corev1::persistent_volume(*volume).spec().csi().node_expand_secret_ref();
  const auto secrets = co_await read_secret(reference, "nodeExpandSecretRef");
  const auto started = policies::node::expansion_started(*claim);
  claim = co_await write_claim_status(api, claim, started);
  const mount_order order{config.home, config.node, share(use), by, {}, {}, secrets};
  error_or<> result;
  const auto call_driver = [&] { result = grow(order); };
  co_await workers->run(volumes::unique_name(*volume), call_driver);
  auto body = result ? api::json::object(claim->body(), api::json::storage_ptr())
                     : policies::node::expansion_failed(*claim, result.error(), env->now());
  if (result) body["status"] = policies::node::grown_status(use.what);
  co_await write_claim_status(api, claim, body);
  kubelet::or_throw(result);
}

task<> drivers_state::release_volumes(const std::string& pod_directory) {
  forget(pod_directory);
  for (auto& each : std::exchange(waiting, {}))
    if (each.second.pod_directory == pod_directory)
      each.second.resume(); // The task finds that its pod has terminated.
    else
      waiting.insert(std::move(each));
  // The volumes are released in parallel, so that a broken one does not keep the others on this node.
  std::vector<task<>> steps;
  for (const auto& volume : held_by(pod_directory))
    if (volume.driver.empty())
      health::reporter(*self).record(
          health::volume_record_unreadable, volume.directory,
          "vol_data.json cannot be read, so the driver is not asked to unpublish the volume");
    else
      steps.push_back(release_once(volume));
  drop_wishes(pod_directory);
  return when_all(std::move(steps));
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
  kubelet::start_repeated(report_use());
}

/// A deleted pod repeats its request. Each repetition would otherwise queue another call to a driver that hangs.
task<> drivers_state::release_once(held_volume volume) {
  error_or<> result;
  const auto join = [&](const kubelet::resume_function& resume) {
    releases[volume.directory].push_back({&result, resume});
  };
  if (releases.try_emplace(volume.directory).second) {
    result = co_await release_volume(volume);
    const auto finished = releases.extract(volume.directory);
    for (const auto& other : finished.mapped()) {
      *other.result = result;
      other.resume();
    }
  } else {
    co_await kubelet::suspend_task(join);
  }
  kubelet::or_throw(result);
}

task<error_or<>> drivers_state::release_volume(const held_volume& volume) {
  const auto unique = volumes::unique_name(volume.driver, volume.handle);
  const auto home = config.home;
  driver_ptr by;
  error_or<bool> left_node;
  const auto find_driver = [&] { by = registry->find(volume.driver); };
  const auto call_driver = [&] { left_node = release(home, volume, by.get()); };
  co_await workers->run(unique, find_driver, call_driver);
  if (!left_node) {
    ready[unique].staged = false;
    co_return failure(fmt::format("UnmountVolume.TearDown failed for volume \"{}\" : {}",
                                  volume.directory.substr(volume.directory.rfind('/') + 1), left_node.error()));
  }
  if (*left_node || !volume.persistent) {
    ready.erase(unique);
    // The next pod may already be waiting for the volume. The timer retries the report.
    if (!wanted_by.contains(unique) && in_use.erase(unique) > 0) kubelet::start_repeated(report_use());
  }
  co_return error_or<>();
}

task<std::string> drivers_state::publish_volume(shared<kubelet::volume_use> use) {
  try {
    auto path = co_await call_publish(use);
    if (active_pods.contains(use->directory)) published[directory_of(*use)] = {use, false};
    co_return path;
  } catch (const step_error&) {
    // The staged mount may have ended with the driver's process, so the pod's next attempt stages it again.
    if (const auto found = ready.find(volumes::unique_name(*use->what.volume)); found != ready.end())
      found->second.staged = false;
    throw;
  }
}

task<std::string> drivers_state::call_publish(shared<kubelet::volume_use> use) {
  const auto& volume = *use->what.volume;
  const auto unique = volumes::unique_name(volume);
  const auto by = registry->driver_for(volume);
  const auto reference = corev1::persistent_volume(volume).spec().csi().node_publish_secret_ref();
  auto secrets = co_await read_secret(reference, "nodePublishSecretRef");
  const auto rules = ready[unique].rules;
  auto context = co_await fetch_tokens(use, rules);
  if (rules.tokens_in_secrets) {
    context.merge(secrets);
    secrets = std::exchange(context, {});
  }
  mount_order order{config.home, config.node, use, by, ready[unique].rules, ready[unique].attached, secrets, context};
  const auto queued = env->now();
  const auto check_pod = [&] {
    // If the pod has released its volumes in the meantime, nothing would unpublish this one.
    check_needed(*use, queued);
    order.stop = active_pods.at(use->directory).get_token();
  };
  std::string path;
  const auto call_driver = [&] { path = kubelet::or_throw(publish(order)); };
  co_await workers->run(unique, check_pod, call_driver);
  co_return path;
}

task<text_map> drivers_state::read_secret(corev1::secret_reference reference, const char* field) {
  const std::string secret(reference.name()), ns(reference.ns());
  if (secret.empty()) co_return text_map();
  try {
    const auto found = co_await api.get(kubelet::api_paths::secrets, ns, secret);
    co_return policies::node::secret_data(*found);
  } catch (const step_error& error) {
    throw step_error(fmt::format("fetching {} {}/{} failed: {}", field, ns, secret, error.what()));
  }
}

task<text_map> drivers_state::fetch_tokens(shared<kubelet::volume_use> use, policies::volumes::driver_rules rules) {
  text_map context;
  if (rules.tokens.empty()) co_return context;
  const auto& pod = *use->pod;
  api::json::object by_audience;
  for (const auto& wanted : rules.tokens) {
    const std::pair key{std::string(pod.uid()), policies::node::token_need{wanted.audience, wanted.seconds}};
    const auto now = env->now();
    if (!tokens.contains(key) || tokens[key].refresh <= now) {
      const auto call = apiserver::create_subresource(api.user(), {"", "v1", "serviceaccounts"},
                                                      {std::string(pod.ns()), policies::node::service_account_of(pod)},
                                                      "token", policies::node::token_request(pod, key.second));
      api::object_ptr reply;
      try {
        reply = co_await api.execute_checked(call);
      } catch (const step_error& error) {
        if (!tokens.contains(key) || tokens[key].expires <= now)
          throw step_error(fmt::format("failed to fetch token: {}", error.what()));
        by_audience[wanted.audience] = tokens[key].status; // The next publication retries.
        continue;
      }
      const authenticationv1::token_request_status status(reply->status());
      const auto expires = status.expiration_timestamp().value_or(now + std::chrono::seconds(wanted.seconds));
      tokens[key] = {{{"token", status.token()}, {"expirationTimestamp", api::format_time(expires)}},
                     policies::node::token_refresh_time(now, expires),
                     expires};
    }
    by_audience[wanted.audience] = tokens[key].status;
  }
  context["csi.storage.k8s.io/serviceAccount.tokens"] = api::json::serialize(by_audience);
  co_return context;
}

void drivers_state::renew() {
  std::set<std::string, std::less<>> names;
  for (auto& [place, each] : published)
    names.emplace(volumes::driver_of(*each.use->what.volume));
  for (auto& driver_name : names)
    kubelet::start_repeated(renew_driver(driver_name));
}

task<> drivers_state::renew_driver(std::string driver_name) {
  const auto csi_driver = co_await registry->read_csi_driver(driver_name);
  const auto rules = volumes::rules_of(csi_driver.get());
  if (!rules.republish) co_return;
  std::vector<std::string> places;
  for (const auto& each : published)
    if (const auto& volume = *each.second.use->what.volume;
        !each.second.busy && volumes::driver_of(volume) == driver_name) {
      ready[volumes::unique_name(volume)].rules = rules;
      places.push_back(each.first);
    }
  for (const auto& place : places)
    start_task(renew_one(place));
}

task<> drivers_state::renew_one(std::string place) {
  published.at(place).busy = true;
  const auto use = published.at(place).use;
  try {
    co_await call_publish(use);
  } catch (const step_error& error) {
    if (published.contains(place))
      events::record(
          config.recorder, api.user(), "kubelet", config.node, *use->pod, true, "FailedMount",
          fmt::format("MountVolume.SetUp failed for volume \"{}\" : {}", use->what.volume->name(), error.what()));
  }
  if (const auto found = published.find(place); found != published.end()) found->second.busy = false;
}

/// The pod gives its volumes back: nothing of them is renewed any more.
void drivers_state::forget(const std::string& pod_directory) {
  if (const auto pod = active_pods.extract(pod_directory)) pod.mapped().request_stop();
  std::erase_if(published, [&](auto& each) { return each.second.use->directory == pod_directory; });
  auto uid = pod_directory.substr(pod_directory.rfind('/') + 1);
  std::erase_if(tokens, [&](auto& each) { return each.first.first == uid; });
}

drivers_actor::behavior_type drivers(drivers_state::self_pointer self, environment_ptr env,
                                     directory::directory_actor dir, drivers_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = std::move(config);
  s.workers = std::make_unique<kubelet::task_workers>(self, s.env);
  s.registry = std::make_unique<driver_registry>(*self, *s.env, s.config, s.api, *s.workers);
  for (auto& name : held_here(s.config.home))
    s.in_use.insert(name);
  // The manifests of drivers mount these as hostPath volumes that must already exist. Pods with a user namespace
  // traverse the last one, so the umask must not apply.
  for (const auto* name : {"/plugins", "/plugins_registry", "/pods"})
    (void)net::owned::make_directories(s.config.home + name, 0755);
  std::error_code ignored;
  if (!std::filesystem::exists(s.config.home + "/plugins/kubernetes.io/csi", ignored)) s.reported.emplace();
  dependencies(self, dir).watch(roles::loaded_keys, [&s](const caf::actor&) {
    for (auto& each : s.tokens)
      each.second.refresh = {};
  });
  s.api.bind(dependencies(self, std::move(dir)), s.config.node, s.config.call_timeout);
  const auto scan = [&s] {
    if (s.registry->scan() && !s.in_use.empty()) s.reported.reset();
    if (s.api) start_task(run_periodic(*s.self, s.report_use(), "nodes/" + s.config.node));
  };
  kubelet::periodic_call{self->core(), "scan_drivers", s.config.look_interval, scan}.start_now();
  kubelet::periodic_call{self->core(), "renew_volumes", s.config.renew_interval, [&s] { s.renew(); }}.start();
  tell_state(self, [self] { return describe_drivers(self->state); });
  return {
      [self](kubelet::prepare_atom, const shared<kubelet::volume_use>& use) {
        return self->respond_with(self->state.prepare(use));
      },
      [self](kubelet::publish_atom, const shared<kubelet::volume_use>& use) {
        return self->respond_with(self->state.publish_volume(use));
      },
      [self](kubelet::unpublish_atom, const std::string& directory) {
        return self->respond_with(self->state.release_volumes(directory));
      },
      [self](kubelet::grow_atom, const shared<kubelet::volume_use>& use) {
        return self->respond_with(self->state.expand(*use));
      },
      [self](runtime::done_atom, std::uint32_t worker, const std::string& lane, const runtime::continuation& next) {
        self->state.workers->done(worker, lane, next);
      },
  };
}

} // namespace troupe::actors::csi
