#include "actors/kubelet/agent/static_pod_manager.hpp"
#include "actors/framework/informer/history.hpp"
#include "policies/framework/health/problems/mirror_pod_not_written.hpp"
#include "policies/framework/health/problems/static_pod_duplicated.hpp"
#include "policies/kubelet/pod/static_pod.hpp"
#include <algorithm>

namespace troupe::actors::kubelet {

namespace static_pods = policies::static_pods;

namespace {
const apiserver::resource_path pods_path{"", "v1", "pods"};
/// `kubectl delete` waits for ever if another pod has the name before it looks.
constexpr std::chrono::seconds mirror_rest{1};
} // namespace

std::vector<runtime::sandbox_status> static_pod_manager::set_manifests(const pod_list& all, bool complete) {
  manifests_read_ = true;
  manifests_complete_ = complete;
  context_.problems.clear_all(health::static_pod_duplicated);
  for (auto& [key, s] : entries_)
    s.wanted = {};
  for (auto& pod : all) {
    auto& s = entries_[pod->key()];
    if (s.wanted)
      context_.problems.set(health::static_pod_duplicated, "pods/" + pod->key().text(),
                            "several manifests define this pod; only the first is used");
    else
      s.wanted = pod;
  }
  return std::exchange(unmatched_, {});
}

/// A manifest that has never been read may define any static pod whose name no other manifest uses.
bool static_pod_manager::keep_unmatched(const runtime::sandbox_status& sandbox) {
  const auto& config = sandbox.config;
  const auto source = config.annotations.find(std::string(policies::static_pods::source_annotation));
  if (manifests_complete_ || source == config.annotations.end() || source->second != "file") return false;
  const auto named = entries_.find({config.ns, config.name});
  if (named != entries_.end() && named->second.wanted) return false;
  context_.users.keep(config.uid, config.first_user);
  unmatched_.push_back(sandbox);
  return true;
}

void static_pod_manager::sync_all() {
  std::vector<api::object_key> keys;
  for (auto& [key, s] : entries_)
    keys.push_back(key);
  for (auto& key : keys)
    sync(key);
}

/// Of one name there is one pod at a time: another version of it waits for the end of the one before.
void static_pod_manager::sync(const api::object_key& key) {
  auto& s = entries_[key];
  if (s.running && (!s.wanted || !static_pods::same(*s.wanted, *s.running))) {
    auto* const found = pods_.find(s.running->uid());
    if (found && !found->pod->deleting()) {
      found->pod = static_pods::deleted(*found->pod, api::format_time(context_.now()));
      actors::notify(found->actor, pod_updated_atom::value, found->pod);
    }
  }
  if (!s.running && s.wanted && !s.starting) start_task(start(key));
  start_task(sync_mirror(key));
}

task<> static_pod_manager::start(api::object_key key) {
  entries_[key].starting = true;
  ++context_.starting_static_pods;
  const auto existing = co_await context_.cri().list().or_error();
  auto& s = entries_[key];
  s.starting = false;
  --context_.starting_static_pods;
  if (!existing) co_return context_.retry_later();
  if (s.wanted && !s.running) {
    s.running = s.wanted;
    pods_.add(s.running, *existing);
  }
  pods_.admit_pods();
  co_await sync_mirror(key);
}

void static_pod_manager::on_pod_ended(const std::string& uid) {
  for (auto& [key, s] : entries_)
    if (s.running && s.running->uid() == uid) {
      s.running = {};
      return sync(api::object_key(key));
    }
}

bool static_pod_manager::contains(const std::string& uid) const {
  return std::any_of(entries_.begin(), entries_.end(), [&](auto& each) {
    auto& s = each.second;
    return (s.wanted && s.wanted->uid() == uid) || (s.running && s.running->uid() == uid);
  });
}

std::optional<apiserver::reply> static_pod_manager::handle_call(const apiserver::call& c) {
  auto found = c.group.empty() && c.resource == "pods" ? entries_.find({c.ns, c.name}) : entries_.end();
  if (found == entries_.end() || !found->second.running) return std::nullopt;
  auto* const known = pods_.find(found->second.running->uid());
  auto body = c.object ? api::json::value(c.object->body()) : api::parse_or_null(c.body);
  auto uid = corev1::pod(body).uid();
  if (uid.empty()) uid = metav1::delete_options(body).preconditions().uid().value_or("");
  if (!known || uid != found->second.running->uid()) return std::nullopt;
  apiserver::reply out;
  if (const auto status = corev1::pod(body).status())
    known->pod = static_pods::with_status(*known->pod, status.document());
  out.object = known->pod;
  start_task(sync_mirror(found->first));
  return out;
}

std::optional<informer::update> static_pod_manager::take_mirrors(const informer::update& u) {
  const auto is_mirror = [](const object_handle& pod) { return pod && static_pods::is_mirror(*pod); };
  const auto about_mirror = [&](const informer::change& c) { return is_mirror(c.before) || is_mirror(c.after); };
  if (u.replace)
    for (auto& [key, s] : entries_)
      s.mirror = {};
  if (std::none_of(u.changes.begin(), u.changes.end(), about_mirror)) return std::nullopt;
  informer::update rest{.type = u.type, .replace = u.replace, .revision = u.revision, .changes = {}};
  std::vector<api::object_key> seen;
  for (const auto& whole : u.changes) {
    // A pod can replace a mirror pod of the same name or be replaced by one, so each side of a change is sorted alone.
    informer::change c, regular;
    (is_mirror(whole.before) ? c : regular).before = whole.before;
    (is_mirror(whole.after) ? c : regular).after = whole.after;
    if (regular.before || regular.after) rest.changes.push_back(std::move(regular));
    if (!c.before && !c.after) continue;
    auto& object = c.after ? c.after : c.before;
    auto& s = entries_[object->key()];
    if (c.after && (!s.mirror || s.mirror->revision() < c.after->revision() || informer::is_reverted(c)))
      s.mirror = c.after;
    if (!c.after && s.mirror && s.mirror->uid() == object->uid()) s.mirror = {};
    seen.push_back(object->key());
  }
  for (auto& key : seen)
    start_task(sync_mirror(key));
  return rest;
}

/// Returns null if the mirror pod is up to date or cannot be written now. Erases an entry that is unused.
apiserver::call_ptr static_pod_manager::next_mirror_write(const api::object_key& key) {
  auto found = entries_.find(key);
  if (found == entries_.end() || !is_loaded()) return {};
  auto& s = found->second;
  if (!s.wanted && !s.running && !s.mirror && !s.starting && !s.writing) {
    context_.problems.set(health::mirror_pod_not_written, "pods/" + key.text(), "");
    entries_.erase(found);
    return {};
  }
  if (!context_.api_server || !node_.object() || s.writing) return {};
  const auto user = context_.node_user();
  const auto* const running = s.running ? pods_.find(s.running->uid()) : nullptr;
  const bool has_unmatched_sandbox = std::ranges::any_of(
      unmatched_, [&](const auto& each) { return each.config.ns == key.ns && each.config.name == key.name; });
  // A pod that is wanted may not be found yet, as after a restart: its mirror stays.
  const bool matched = context_.adopted && !context_.is_offline();
  const bool may_run = s.wanted || (!manifests_complete_ && (!matched || has_unmatched_sandbox));
  if (s.mirror && (s.mirror->deleting() || (running ? !static_pods::shows(*s.mirror, *running->pod) : !may_run)))
    return apiserver::remove(user, pods_path, key,
                             {{"gracePeriodSeconds", 0}, {"preconditions", {{"uid", s.mirror->uid()}}}});
  if (!running) return {};
  if (!s.mirror) return apiserver::create(user, pods_path, static_pods::mirror_of(*running->pod, *node_.object()));
  if (auto changes = static_pods::status_changes(*s.mirror, *running->pod); !changes.empty())
    return apiserver::merge_patch(user, pods_path, key,
                                  {{"metadata", {{"uid", s.mirror->uid()}}}, {"status", std::move(changes)}}, "status");
  context_.problems.set(health::mirror_pod_not_written, "pods/" + key.text(), "");
  return {};
}

/// Writes until the mirror pod shows what runs. After a failure, the timer of the node's status starts this again.
task<> static_pod_manager::sync_mirror(api::object_key key) {
  const auto subject = "pods/" + key.text();
  for (auto call = next_mirror_write(key); call; call = next_mirror_write(key)) {
    entries_[key].writing = true;
    const auto response = co_await context_.api_client().execute(call).or_error();
    const auto reply = response.value_or(shared<apiserver::reply>());
    const bool succeeded = reply && reply->ok(), deleted = succeeded && call->what == apiserver::verb::remove;
    if (succeeded)
      context_.problems.clear(health::mirror_pod_not_written, subject);
    else if (reply)
      context_.problems.set(health::mirror_pod_not_written, subject, apiserver::failure_message(response));
    if (succeeded) entries_[key].mirror = reply->object;
    if (deleted || (reply && reply->code == 404)) entries_[key].mirror = {};
    if (deleted) co_await wait_for(context_.self->core(), mirror_rest);
    entries_[key].writing = false;
    if (!succeeded) break;
  }
}

} // namespace troupe::actors::kubelet
