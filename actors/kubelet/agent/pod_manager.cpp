#include "actors/kubelet/agent/pod_manager.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/directory.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/informer/cause.hpp"
#include "actors/framework/informer/state.hpp"
#include "actors/kubelet/pod/pod.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/framework/health/problems/containers_not_listed.hpp"
#include "policies/kubelet/node/shutdown.hpp"
#include "policies/kubelet/pod/preemption.hpp"
#include "policies/kubelet/volumes/trust_bundle_files.hpp"
#include <algorithm>
#include <caf/send.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace rules = policies::node;

namespace {
constexpr auto restart_delay = std::chrono::seconds(1);

/// Runs an informer for ClusterTrustBundles while a pod is subscribed to it.
struct trust_bundles_state {
  static inline const char* name = "kubelet_trust_bundles";
  using self_pointer = stateful<trust_bundles_state, publisher_actor::base>*;
  explicit trust_bundles_state(self_pointer s) : self(s) {}

  void subscribe(const caf::actor& pod) {
    if (pods++ == 0) start_informer();
    self->monitor(pod);
    actors::notify(bundles, watch_atom::value, pod, std::string());
  }

  void start_informer() {
    // In the host's directory, this informer would replace the one that controllers use and that outlives it.
    own_directory = self->spawn<caf::linked>(directory::directory);
    const informer::informer_config config{.type = policies::trust::bundles_type};
    bundles = self->spawn<caf::linked>(informer::informer, config, own_directory);
    dependencies(self, host_directory).watch(cache_role, [this](const auto& cache) {
      directory::offer(own_directory, cache_role, cache);
    });
  }

  void on_pod_down() {
    if (--pods > 0) return;
    dependencies(self, host_directory).forget(cache_role);
    for (const auto& child : {any_actor(std::exchange(bundles, {})), any_actor(std::exchange(own_directory, {}))}) {
      self->unlink_from(child.handle());
      self->send_exit(child.handle(), caf::exit_reason::user_shutdown);
    }
  }

  self_pointer self;
  typed_role<watch_cache::watch_cache_actor> cache_role = roles::watch_cache_of(policies::trust::bundles_type.text());
  directory::directory_actor host_directory, own_directory;
  informer::dated_informer_actor bundles;
  std::size_t pods = 0;
};

publisher_actor::behavior_type trust_bundles_actor(trust_bundles_state::self_pointer self,
                                                   const directory::directory_actor& directory) {
  auto& s = self->state;
  s.host_directory = directory;
  self->set_down_handler([&s](caf::down_msg&) { s.on_pod_down(); });
  tell_state(self, [&s] { return api::json::object{{"pods", s.pods}}; });
  return {[&s](watch_atom, const caf::actor& pod) { s.subscribe(pod); }};
}

} // namespace

void pod_manager::stop_actors() {
  for (auto& [uid, each] : pods_)
    if (each.actor) caf::anon_send_exit(each.actor, caf::exit_reason::user_shutdown);
}

pod_manager::entry* pod_manager::find(std::string_view uid) {
  const auto found = pods_.find(std::string(uid));
  return found == pods_.end() ? nullptr : &found->second;
}

void pod_manager::entry::mark_gone() {
  if (!std::exchange(gone, true)) actors::notify(actor, pod_deleted_atom::value);
}

std::vector<object_handle> pod_manager::forward_changes(const informer::update& u,
                                                        const std::function<bool(const std::string& uid)>& is_static) {
  std::set<std::string, std::less<>> present;
  std::vector<object_handle> fresh; // They are admitted last, because a later change may free their resources.
  auto forget = [&](std::string_view uid) { std::erase_if(fresh, [&](auto& pod) { return pod->uid() == uid; }); };
  for (auto& c : u.changes) {
    auto& now_there = c.after;
    auto& object = now_there ? now_there : c.before;
    if (!object) continue;
    const tracing::scope span(informer::cause_of(c), "pod changed");
    if (tracing::is_active()) tracing::set_detail("pods/" + object->key().text());
    std::string uid(object->uid());
    if (now_there) present.insert(uid);
    // A pod of the same name with another uid takes the place of one that was deleted.
    if (c.before && now_there && c.before->uid() != now_there->uid()) {
      forget(c.before->uid());
      if (auto old = pods_.find(std::string(c.before->uid())); old != pods_.end()) old->second.mark_gone();
    }
    auto found = pods_.find(uid);
    if (found == pods_.end()) {
      forget(uid); // One update may tell several changes of a pod.
      if (now_there) fresh.push_back(now_there);
    } else if (now_there) {
      if (found->second.actor && now_there->revision() < found->second.pod->revision()) {
        // A backup was restored. The actor accepts only newer versions, so a new one must adopt the containers.
        found->second.pod = now_there;
        found->second.gone = false;
        context_.self->send_exit(found->second.actor,
                                 make_error(errc::unavailable, "the pod was reverted to an older version"));
      }
      if (now_there->revision() == found->second.pod->revision()) continue;
      found->second.pod = now_there;
      if (!found->second.actor) tracing::merge_cause(found->second.cause, tracing::current());
      actors::notify(found->second.actor, pod_updated_atom::value, now_there);
    } else {
      found->second.mark_gone();
    }
  }
  if (u.replace)
    for (auto& [uid, e] : pods_)
      if (!present.contains(uid) && !is_static(uid)) e.mark_gone();
  return fresh;
}

pod_list pod_manager::active(std::string_view except_uid) const {
  pod_list out;
  for (auto& [uid, e] : pods_)
    if (uid != except_uid && e.actor && !e.gone && !api::is_terminal(*e.pod)) out.push_back(e.pod);
  return out;
}

void pod_manager::add(const object_handle& object, const shared<runtime::inventory>& existing) {
  const std::string uid(object->uid());
  std::vector<runtime::sandbox_status> sandboxes;
  std::vector<runtime::container_status> runs;
  if (existing) {
    for (auto& s : existing->sandboxes) {
      context_.users.keep(s.config.uid, s.config.first_user); // A new pod must not get this range.
      if (s.ready && (!context_.adopted || s.config.uid == uid)) found_running_.insert(s.config.uid);
      if (s.config.uid == uid) sandboxes.push_back(s);
    }
    for (auto& c : existing->containers)
      if (std::any_of(sandboxes.begin(), sandboxes.end(), [&](auto& s) { return s.id == c.sandbox; }))
        runs.push_back(c);
  }
  if (api::is_terminal(*object) && sandboxes.empty() && !object->deleting()) return finished_.add(object);
  auto& added = pods_[uid] = {{}, object};
  added.cause = informer::cause_of(*object);
  if (!sandboxes.empty()) start_pod_actor(added, {}, {std::move(sandboxes), std::move(runs)});
}

void pod_manager::start_pod_actor(entry& target, const std::optional<rules::refusal>& rejection,
                                  runtime::inventory existing) {
  const tracing::scope span(std::exchange(target.cause, {}), "admit pod");
  if (tracing::is_active()) tracing::set_detail("pods/" + target.pod->key().text());
  if (rejection) tracing::set_failed();
  target.stage = rejection ? admission_stage::rejected : admission_stage::admitted;
  const bool host_users = corev1::pod(*target.pod).spec().host_users().value_or(true);
  const std::int64_t first_user = host_users ? 0 : context_.users.take(std::string(target.pod->uid()));
  target.actor = context_.self->spawn<caf::monitored>(pod, context_.ctx, pod_parent_actor(context_.self), target.pod,
                                                      std::move(existing.sandboxes), std::move(existing.containers),
                                                      rejection, checkpoints_, first_user);
  subscribe_to_trust_bundles(target);
}

std::string pod_manager::on_actor_down(const caf::down_msg& down) {
  auto found = std::ranges::find_if(pods_, [&](auto& p) { return p.second.actor.address() == down.source; });
  if (found == pods_.end()) return {};
  if (!down.reason) {
    auto uid = found->first;
    context_.ctx->probes->forget(uid);
    context_.users.give_back(uid);
    found_running_.erase(uid);
    checkpoints_.erase({"", uid});
    pods_.erase(found);
    admit_pods();
    return uid;
  }
  // It failed: a new one rebuilds its state from the API and the runtime.
  ++restarts_;
  spdlog::error("kubelet: pod_failed node={} uid={} why=\"{}\"", context_.config().facts.name, found->first,
                text_of(down.reason));
  start_task(restart_actor(found->first));
  return {};
}

task<shared<runtime::inventory>> pod_manager::read_inventory() {
  const auto listing = co_await context_.cri().list().or_error();
  context_.problems.set(health::containers_not_listed, context_.node_subject(),
                        listing ? "" : text_of(listing.error()));
  co_return listing.value_or(shared<runtime::inventory>());
}

task<> pod_manager::restart_actor(std::string uid) {
  shared<runtime::inventory> existing;
  while (!existing) {
    co_await wait_for(context_.self->core(), restart_delay);
    existing = co_await read_inventory();
  }
  auto* const failed = find(uid);
  if (!failed) co_return;
  const bool was_gone = std::exchange(failed->gone, false);
  add(failed->pod, existing);
  if (was_gone && !failed->actor) start_pod_actor(*failed, {}); // It removes the pod's files.
  if (was_gone) failed->mark_gone();
  admit_pods();
}

caf::result<void> pod_manager::request_devices(const object_handle& pod,
                                               const std::vector<runtime::sandbox_status>& unmatched_statics) {
  std::vector<std::string> living;
  pod_list running;
  for (const auto& each : active()) {
    living.emplace_back(each->uid());
    if (found_running_.contains(living.back())) running.push_back(each);
  }
  // Pods that run without an actor keep their devices too.
  if (!context_.adopted) living.insert(living.end(), found_running_.begin(), found_running_.end());
  for (const auto& each : unmatched_statics)
    living.push_back(each.config.uid);
  return context_.self->delegate(context_.config().devices, make_atom::value, pod, std::move(living),
                                 share(std::move(running)));
}

/// Runs the checks that depend on neither the Node object nor other pods.
std::optional<rules::refusal> pod_manager::check_host(corev1::pod pod) {
  if (auto rejection = rules::refuse(pod, context_.config().abilities)) return rejection;
  if (node_.host().shutting_down)
    return rules::refusal{std::string(rules::too_late_reason), std::string(rules::too_late_message)};
  return node_.host().pressure.refuse(pod);
}

rules::node_occupants pod_manager::occupants_beside(const entry& candidate) {
  rules::node_occupants out;
  for (const auto& [uid, other] : pods_) {
    if (&other == &candidate || other.gone || other.stage < admission_stage::reserved) continue;
    if (api::is_terminal(*other.pod)) continue;
    const bool terminating = other.pod->deleting() || other.stage == admission_stage::preempted;
    (terminating ? out.terminating : out.staying).push_back(other.pod);
  }
  return out;
}

void pod_manager::reserve_room(entry& candidate, const rules::refusal& obstacle,
                               std::span<const api::object_ptr> victims) {
  for (const auto& pod : victims) {
    auto& victim = pods_.at(std::string(pod->uid()));
    const rules::refusal cause{std::string(rules::preempted_reason), std::string(rules::preempted_message)};
    if (!victim.actor) start_pod_actor(victim, cause);
    victim.stage = admission_stage::preempted;
    actors::notify(victim.actor, preempt_atom::value);
  }
  if (std::exchange(candidate.stage, admission_stage::reserved) == admission_stage::reserved) return;
  events::record(context_.config().recorder, context_.node_user(), "kubelet", context_.config().facts.name,
                 *candidate.pod, true, "AdmissionDelayed", "Waiting for terminating pods to stop: " + obstacle.message);
}

/// The kubelet's own settings are enough to admit a pod while the API server is away, but not to reject one.
bool pod_manager::starts_without_node(const entry& candidate) {
  if (rules::is_static(*candidate.pod) || context_.is_offline()) return true;
  if (context_.api_server) return false;
  const auto own = api::object::make(rules::node_object(context_.config().facts, {}, context_.now()));
  return !rules::check_placement(candidate.pod, own, occupants_beside(candidate), node_.host().devices).obstacle;
}

/// Returns false if the decision needs the current Node. A rejection is final, so it must not rest on outdated data.
bool pod_manager::decide_admission(entry& candidate) {
  const auto finish = [&](const std::optional<rules::refusal>& rejection) {
    start_pod_actor(candidate, rejection);
    return true;
  };
  const corev1::pod pod(*candidate.pod);
  if (candidate.pod->deleting()) return finish({});
  if (const auto rejection = check_host(pod)) return finish(rejection);
  // A pod with a start time was admitted before the host restarted. It stays even if the Node has changed since.
  if (pod.status().start_time()) return finish({});
  if (!node_.object() || corev1::node(*node_.object()).status().allocatable().empty()) {
    if (starts_without_node(candidate)) finish({});
    return true;
  }

  const auto decision =
      rules::check_placement(candidate.pod, node_.object(), occupants_beside(candidate), node_.host().devices);
  if (!node_.labels_written() && decision.obstacle && decision.obstacle->reason == "NodeAffinity") return true;
  if (decision.obstacle && candidate.stage < admission_stage::node_read) return false;
  if (!decision.obstacle || !decision.waits) return finish(decision.obstacle);
  reserve_room(candidate, *decision.obstacle, decision.victims);
  return true;
}

/// Reads the Node for the pods that have arrived so far. Later pods may depend on a later change to it.
task<> pod_manager::read_node_for_admission() {
  reading_node_ = true;
  for (auto& each : pods_)
    if (each.second.stage == admission_stage::arrived) each.second.stage = admission_stage::reading_node;
  const bool is_current = co_await node_.refresh();
  reading_node_ = false;
  if (!is_current) co_return context_.retry_later();
  context_.reset_backoff();
  for (auto& each : pods_)
    if (each.second.stage == admission_stage::reading_node) each.second.stage = admission_stage::node_read;
  admit_pods();
}

void pod_manager::on_node_changed() {
  if (const auto& node = node_.object()) {
    auto& guard = *context_.ctx->ingress_ports;
    const auto candidates = guard.update(*node) ? active() : pod_list();
    guard.report(context_.problems, context_.node_subject(), candidates);
  }
  admit_pods();
}

void pod_manager::admit_pods() {
  const tracing::scope untraced({}, "admit_pods");
  std::erase_if(pods_, [](const auto& each) {
    const entry& e = each.second;
    return !e.actor && (e.gone || (api::is_terminal(*e.pod) && !e.pod->deleting()));
  });
  std::vector<entry*> waiting;
  for (auto& [uid, each] : pods_)
    if (!each.actor) waiting.push_back(&each);
  std::ranges::sort(waiting, {}, [](const entry* each) {
    const corev1::pod pod(*each->pod);
    return std::tuple(!pod.status().start_time(), pod.metadata().creation_timestamp(), each->pod->revision());
  });
  bool needs_node = false;
  for (auto* each : waiting)
    if (!each->actor && !decide_admission(*each)) needs_node = true;
  if (needs_node && context_.api_server && !reading_node_) start_task(read_node_for_admission());
  publish_pods();
}

/// The first list waits for all pod sources, because clients of the Pods API treat a missing pod as deleted.
void pod_manager::publish_pods() {
  if (!context_.ctx->pods_api || !context_.adopted || (!has_published_ && context_.starting_static_pods > 0)) return;
  has_published_ = true;
  pod_list known;
  for (const auto& each : finished_.all())
    known.push_back(each.second);
  for (const auto& each : pods_)
    known.push_back(each.second.pod);
  actors::notify(context_.ctx->pods_api, list_atom::value, share(std::move(known)));
}

void pod_manager::subscribe_to_trust_bundles(const entry& pod) {
  if (!context_.config().disk || !policies::node::uses_trust_bundles(*pod.pod)) return;
  const tracing::scope untraced({}, "trust_bundles");
  if (!trust_bundles_) trust_bundles_ = context_.self->spawn<caf::linked>(trust_bundles_actor, context_.host_directory);
  actors::notify(trust_bundles_, watch_atom::value, any_actor(pod.actor).handle());
}

bool finished_pods::forget_changed(const informer::update& update) {
  const auto before = by_uid_.size();
  if (update.replace) by_uid_.clear();
  for (const auto& change : update.changes)
    if (change.before) by_uid_.erase(std::string(change.before->uid()));
  return by_uid_.size() != before;
}

object_handle finished_pods::find(const streams::request& request) const {
  for (const auto& [uid, pod] : by_uid_)
    if (pod->ns() == request.ns && pod->name() == request.pod && (request.uid.empty() || request.uid == uid))
      return pod;
  return {};
}

} // namespace troupe::actors::kubelet
