#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/problem_kind.hpp"
#include "actors/kubelet/kubelet.hpp"
#include "policies/kubelet/pod/static_pod.hpp"
#include <algorithm>

/// Static pods, with or without an API server.
namespace troupe::actors::kubelet {

namespace static_pods = policies::static_pods;

namespace {
constexpr health::problem_kind static_pod_duplicated{"StaticPodDuplicated", "Remove or rename the other manifests."};
constexpr health::problem_kind mirror_pod_not_written{
    "MirrorPodNotWritten", "Check that the pod's namespace exists and admits the pod.", std::chrono::seconds(30), true};
const apiserver::resource_path pods_path{"", "v1", "pods"};
/// `kubectl delete` waits for ever if another pod has the name before it looks.
constexpr std::chrono::seconds mirror_rest{1};
} // namespace

void kubelet_state::manifests_changed(const pod_list& all, bool complete) {
  manifests_read = true;
  manifests_complete = complete;
  problems.clear_all(static_pod_duplicated.reason);
  for (auto& [key, s] : statics)
    s.wanted = {};
  for (auto& pod : all) {
    auto& s = statics[pod->key()];
    if (s.wanted)
      static_pod_duplicated.set(problems, "pods/" + pod->key().text(),
                                "several manifests define this pod; only the first is used");
    else
      s.wanted = pod;
  }
  if (!unmatched_statics.empty() && ctx->config.disk) has_orphan_files = true;
  remove_orphan_sandboxes(std::exchange(unmatched_statics, {}));
  settle_statics();
  settle();
}

void kubelet_state::settle_statics() {
  std::vector<api::object_key> keys;
  for (auto& [key, s] : statics)
    keys.push_back(key);
  for (auto& key : keys)
    settle_static(key);
}

/// Of one name there is one pod at a time: another version of it waits for the end of the one before.
void kubelet_state::settle_static(const api::object_key& key) {
  auto& s = statics[key];
  if (s.running && (!s.wanted || !static_pods::same(*s.wanted, *s.running))) {
    auto found = pods.find(std::string(s.running->uid()));
    if (found != pods.end() && !found->second.pod->deleting()) {
      found->second.pod = static_pods::deleted(*found->second.pod, api::format_time(ctx->env->now()));
      actors::notify(found->second.actor, changed_atom::value, found->second.pod);
    }
  }
  if (!s.running && s.wanted && !s.starting) start_static(key);
  tell_mirror(key);
}

void kubelet_state::start_static(const api::object_key& key) {
  statics[key].starting = true;
  self->request(ctx->config.runtime.pods, ctx->config.runtime_timeout, list_atom::value)
      .then(
          [this, key](const shared<runtime::inventory>& all) {
            auto& s = statics[key];
            s.starting = false;
            if (!s.wanted || s.running) return tell_mirror(key);
            s.running = s.wanted;
            spawn_pod(s.running, all);
            admit_pods();
            tell_mirror(key);
          },
          [this, key](caf::error&) {
            statics[key].starting = false;
            retry_later();
          });
}

void kubelet_state::static_ended(const std::string& uid) {
  for (auto& [key, s] : statics)
    if (s.running && s.running->uid() == uid) {
      s.running = {};
      return settle_static(api::object_key(key));
    }
}

bool kubelet_state::is_own(const std::string& uid) const {
  return std::any_of(statics.begin(), statics.end(), [&](auto& each) {
    auto& s = each.second;
    return (s.wanted && s.wanted->uid() == uid) || (s.running && s.running->uid() == uid);
  });
}

/// What the actor of a static pod asks of the API.
std::optional<apiserver::reply> kubelet_state::answer_static(const apiserver::call& c) {
  auto found = c.group.empty() && c.resource == "pods" ? statics.find({c.ns, c.name}) : statics.end();
  if (found == statics.end() || !found->second.running) return std::nullopt;
  auto known = pods.find(std::string(found->second.running->uid()));
  boost::system::error_code ec;
  auto body = c.object ? api::json::value(c.object->body()) : api::json::parse(c.body, ec);
  auto uid = corev1::pod(body).uid();
  if (uid.empty()) uid = metav1::delete_options(body).preconditions().uid().value_or("");
  if (known == pods.end() || uid != known->first) return std::nullopt;
  apiserver::reply out;
  if (const auto status = corev1::pod(body).status())
    known->second.pod = static_pods::with_status(*known->second.pod, status.document());
  out.object = known->second.pod;
  tell_mirror(api::object_key(found->first));
  return out;
}

/// Takes what is about mirror pods out of an update; nothing if there is none of them in it.
std::optional<informer::update> kubelet_state::take_mirrors(const informer::update& u) {
  auto about_mirror = [](const informer::change& c) {
    auto& object = c.after ? c.after : c.before;
    return object && static_pods::is_mirror(*object);
  };
  if (u.replace)
    for (auto& [key, s] : statics)
      s.mirror = {};
  if (std::none_of(u.changes.begin(), u.changes.end(), about_mirror)) return std::nullopt;
  informer::update rest{.type = u.type, .replace = u.replace, .revision = u.revision, .changes = {}};
  std::vector<api::object_key> seen;
  for (auto& c : u.changes) {
    if (!about_mirror(c)) {
      rest.changes.push_back(c);
      continue;
    }
    auto& object = c.after ? c.after : c.before;
    auto& s = statics[object->key()];
    if (c.after && (!s.mirror || s.mirror->revision() < c.after->revision())) s.mirror = c.after;
    if (!c.after && s.mirror && s.mirror->uid() == object->uid()) s.mirror = {};
    seen.push_back(object->key());
  }
  for (auto& key : seen)
    tell_mirror(key);
  return rest;
}

void kubelet_state::mirror_rested(const api::object_key& key) {
  statics[key].telling = false;
  tell_mirror(key);
}

/// One step towards a mirror pod that shows what runs; the answer leads to the next one. What fails is tried again with
/// the status of the node.
void kubelet_state::tell_mirror(const api::object_key& key) {
  auto found = statics.find(key);
  if (found == statics.end() || !manifests_read) return;
  auto& s = found->second;
  if (!s.wanted && !s.running && !s.mirror && !s.starting && !s.telling) {
    mirror_pod_not_written.set(problems, "pods/" + key.text(), "");
    statics.erase(found);
    return;
  }
  if (!api || !node || s.telling) return;
  auto who = node_user();
  auto running = s.running ? pods.find(std::string(s.running->uid())) : pods.end();
  auto* pod = running == pods.end() ? nullptr : running->second.pod.pointer().get();
  apiserver::call_ptr call;
  // A pod that is wanted may not be found yet, as after a restart: its mirror stays.
  const bool matched = adopted && !ctx->offline->uses_saved_pods;
  const bool may_run = s.wanted || (!manifests_complete && (!matched || is_unmatched_static(key)));
  bool removes = s.mirror && (s.mirror->deleting() || (pod ? !static_pods::shows(*s.mirror, *pod) : !may_run));
  if (removes) {
    call = apiserver::remove(who, pods_path, key,
                             {{"gracePeriodSeconds", 0}, {"preconditions", {{"uid", s.mirror->uid()}}}});
  } else if (!pod) {
    return;
  } else if (!s.mirror) {
    call = apiserver::create(who, pods_path, static_pods::mirror_of(*pod, *node));
  } else {
    auto changes = static_pods::status_changes(*s.mirror, *pod);
    if (changes.empty()) return mirror_pod_not_written.set(problems, "pods/" + key.text(), "");
    call = apiserver::merge_patch(who, pods_path, key,
                                  {{"metadata", {{"uid", s.mirror->uid()}}}, {"status", std::move(changes)}}, "status");
  }
  s.telling = true;
  self->request(api, ctx->config.call_timeout, call_atom::value, call)
      .then(
          [this, key, removes](const shared<apiserver::reply>& reply) {
            auto& told = statics[key];
            mirror_pod_not_written.set(problems, "pods/" + key.text(), reply->ok() ? "" : reply->message());
            if (removes && reply->ok()) {
              told.mirror = {};
              return self->delayed_send(self, mirror_rest, tick_atom::value, key.ns, key.name);
            }
            told.telling = false;
            if (removes ? reply->ok() || reply->code == 404 : reply->code == 404)
              told.mirror = {};
            else if (reply->ok())
              told.mirror = reply->object;
            if (reply->ok()) tell_mirror(key);
          },
          [this, key](caf::error&) { statics[key].telling = false; });
}

} // namespace troupe::actors::kubelet
