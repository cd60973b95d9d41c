#include "actors/kubelet/pod/pod_volumes.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/kubelet_metrics.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include "actors/kubelet/standard_directory.hpp"
#include "policies/api/views/authentication_v1.hpp"
#include "policies/framework/health/problems/kubelet_directory_unavailable.hpp"
#include "policies/framework/health/problems/pod_volumes_not_released.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include "policies/kubelet/volumes/memory_volume.hpp"
#include "policies/kubelet/volumes/trust_bundle_files.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <unordered_map>

namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {

/// A PVC that was bound just before its pod may reach the node this much later than the pod.
constexpr api::duration claims_grace = std::chrono::seconds(2);
constexpr api::duration trust_bundles_grace = std::chrono::seconds(2);
/// Timers use the monotonic clock, and tokens expire by the wall clock, which can jump.
constexpr api::duration token_check_interval = std::chrono::seconds(30);
constexpr api::duration saved_token_retry = std::chrono::seconds(10);

/// Each pod sends its own copy of a ConfigMap. Above `unwritten_max` bytes on the node, only small writes proceed.
constexpr std::size_t unwritten_max = 8 << 20, small_write_max = 64 << 10;
constexpr api::duration write_poll_interval = std::chrono::milliseconds(50), write_wait_max = std::chrono::seconds(60);

std::size_t content_bytes(const pod_order& order) {
  std::size_t sum = 0;
  for (const auto& volume : order.volumes)
    for (const auto& [path, file] : volume.files)
      sum += node::cost_of_file(path, file.bytes);
  return sum;
}

/// Adds to the counter until the result is destroyed.
std::shared_ptr<void> count_bytes(const std::shared_ptr<std::atomic<std::size_t>>& counter, std::size_t bytes) {
  *counter += bytes;
  return {nullptr, [counter, bytes](void*) { *counter -= bytes; }};
}

volume_error set_up_failed(std::string_view volume, std::string_view reason) {
  return volume_error(fmt::format("MountVolume.SetUp failed for volume \"{}\" : {}", volume, reason));
}

volume_error token_failed(corev1::pod pod, std::string_view reason) {
  const auto name =
      pod.spec().volumes().find_if([](auto volume) { return static_cast<bool>(volume.projected()); }).name();
  return set_up_failed(name, fmt::format("failed to fetch token: {}", reason));
}

} // namespace

/// A plugin would otherwise wait in that directory without any error.
void pod_volumes::check_kubelet_directory() const {
  const auto& notice = context_.config().private_directory_notice;
  const auto needs_it = [](corev1::volume volume) {
    return fmt::format("{}/", volume.host_path().path()).starts_with(fmt::format("{}/", standard_directory_path));
  };
  if (notice.empty() || std::ranges::none_of(context_.view().spec().volumes(), needs_it)) return;
  context_.event(true, health::kubelet_directory_unavailable.reason, notice);
  health::reporter(*context_.self).set(health::kubelet_directory_unavailable, context_.subject(), notice);
}

task<> pod_volumes::mount() {
  if (!mounted_) refresh_again_ = false;
  const auto record = [this, start = context_.steady_now()](bool success) {
    const std::chrono::duration<double> took = context_.steady_now() - start;
    if (context_.config().disk) kubelet_metrics::record_mount(*context_.pod, success, took.count());
  };
  try {
    co_await update();
  } catch (const sandbox_failure&) {
    record(false);
    throw;
  }
  record(true);
  mounted_ = true;
  if (refresh_again_) refresh();
}

void pod_volumes::refresh() {
  if (context_.record.ending || finished_ || !context_.config().disk) return;
  refresh_again_ = refreshing_ || !mounted_;
  if (refresh_again_) return;
  auto refreshing = run_refresh();
  refreshing.cancel_if([this] { return context_.record.ending || finished_; });
  start_task(std::move(refreshing));
}

void pod_volumes::release() {
  if (!context_.config().disk || context_.view().spec().volumes().empty()) return;
  finished_ = true;
  if (next_release_ > context_.steady_now()) return;
  next_release_ = api::time_point::max();
  start_task(run_release());
}

task<> pod_volumes::run_release() {
  const std::string directory = context_.directory(), no_logs;
  try {
    co_await claims_.unpublish();
    co_await context_.files().remove_pod(directory, no_logs);
    health::reporter(*context_.self).set(health::pod_volumes_not_released, context_.subject(), "");
  } catch (const request_error& error) {
    health::reporter(*context_.self)
        .set(health::pod_volumes_not_released, context_.subject(), user_text(error.cause()));
    const auto delay = next_backoff();
    next_release_ = context_.steady_now() + delay;
    context_.self->after("retry_release", delay, context_.reload);
  }
}

task<> pod_volumes::run_refresh() {
  refreshing_ = true;
  try {
    co_await update();
  } catch (const task_cancelled&) {
    // The pod is being removed.
  } catch (const sandbox_failure& failure) {
    // The containers keep running with the files that they have.
    if (!failure.event_reason.empty()) context_.event(true, failure.event_reason, failure.message);
    if (context_.record.sandbox_ready) context_.self->after("retry_refresh", failure.backoff, [this] { refresh(); });
  }
  refreshing_ = false;
  if (refresh_again_) refresh();
}

task<> pod_volumes::update() {
  const auto& config = context_.config();
  if (!config.disk || context_.view().spec().volumes().empty()) co_return;
  certificates_.start();
  try {
    const auto found = co_await sources_.read();
    co_await publish_claims(found);
    // In a running pod, a deleted ConfigMap must not keep a token from being renewed, nor the reverse.
    std::vector<volume_error> errors;
    for (auto needs = node::tokens_needed(*context_.pod_with_used_volumes()); !needs.empty(); needs.pop_back()) {
      try {
        co_await fetch_token(needs.back());
      } catch (const volume_error& error) {
        errors.push_back(error);
      }
    }
    require_trust_bundles();
    if (certificates_.is_starting()) throw sandbox_failure("", "", std::chrono::seconds(1));
    co_await write_files(found, errors);
    if (!errors.empty()) throw volume_error(errors.front());
  } catch (const request_error& error) {
    throw sandbox_failure("FailedMount", user_text(error.cause()), next_backoff());
  } catch (const volume_error& error) {
    throw sandbox_failure(error.is_block ? "FailedMapVolume" : "FailedMount", error.what(), next_backoff());
  }
  backoff_.reset();
  schedule_token_check();
}

task<> pod_volumes::write_files(shared<found_objects> found, std::vector<volume_error>& errors) {
  const auto unwritten = context_.ctx->unwritten_bytes;
  auto files = files_to_write(found, errors);
  if (*unwritten >= unwritten_max && content_bytes(files) > small_write_max) {
    files.volumes.clear();
    const auto deadline = context_.steady_now() + write_wait_max;
    while (*unwritten >= unwritten_max) {
      if (context_.steady_now() > deadline) throw volume_error("timed out waiting for the volumes of other pods");
      co_await wait_for(context_.self->core(), write_poll_interval);
    }
    files = files_to_write(found, errors);
  }
  if (!mounted_ && !errors.empty()) throw volume_error(errors.front());
  const auto counted = count_bytes(unwritten, content_bytes(files));
  const auto order = share(std::move(files));
  const auto writing = context_.files().write_volumes(order);
  if (mounted_)
    co_await writing;
  else
    co_await context_.abandon_on_deletion(writing);
}

task<> pod_volumes::publish_claims(shared<found_objects> found) {
  if (mounted_) {
    // Nothing waits for these. A container that starts publishes what is missing itself.
    claims_.adopt(found);
    claims_.expand(found);
    co_return;
  }
  try {
    co_await claims_.publish(found);
  } catch (const volume_error&) {
    if (context_.steady_now() - context_.seen_since < claims_grace) throw sandbox_failure::retry_soon();
    throw;
  }
}

void pod_volumes::set_trust_bundles(const std::optional<api::object_table>& all) {
  trust_bundles_ = all;
  if (!all || !context_.saves_checkpoints()) return;
  auto used = node::bundles_to_save(*context_.pod, *all);
  if (used == context_.checkpoint.trust_bundles) return;
  context_.checkpoint.trust_bundles = std::move(used);
  context_.save_checkpoint();
}

/// The first pod that mounts a ClusterTrustBundle starts their informer, so it has to wait for the list.
void pod_volumes::require_trust_bundles() {
  if (!trust_bundles_ && context_.is_offline()) trust_bundles_ = node::saved_bundles(context_.checkpoint.trust_bundles);
  if (trust_bundles_ || !node::uses_trust_bundles(*context_.pod)) return;
  if (context_.steady_now() - context_.seen_since < trust_bundles_grace) throw sandbox_failure::retry_soon();
  throw volume_error("ClusterTrustBundles are not loaded yet; the node is waiting for an API server that serves them");
}

task<> pod_volumes::fetch_token(node::token_need need) {
  const auto requested = context_.now();
  if (const auto have = tokens_.find(need); have != tokens_.end() && !have->second.is_due(requested)) co_return;
  const auto& pod = context_.pod;
  const auto account = node::service_account_of(*pod);
  const auto call =
      apiserver::create_subresource(context_.node_user(), {"", "v1", "serviceaccounts"},
                                    {std::string(pod->ns()), account}, "token", node::token_request(*pod, need));
  const auto known_key_changes = key_changes_;
  shared<apiserver::reply> reply;
  try {
    reply = co_await context_.call_api(call);
  } catch (const request_error& error) {
    if (use_saved_token(need)) co_return;
    throw token_failed(*pod, user_text(error.cause()));
  }
  if (reply->code >= 500 && use_saved_token(need)) co_return;
  if (!reply->ok()) throw token_failed(*pod, reply->message());
  const authenticationv1::token_request_status status(reply->object->status());
  const auto expires =
      status.expiration_timestamp().value_or(requested + std::chrono::seconds(need.expiration_seconds));
  auto& fresh = tokens_[need];
  fresh.value = status.token();
  fresh.issued_at = requested;
  fresh.refresh_at = known_key_changes == key_changes_ ? node::token_refresh_time(requested, expires) : requested;
  if (!context_.saves_checkpoints()) co_return;
  context_.checkpoint.tokens[need] = fresh.value;
  context_.save_checkpoint();
}

/// Even an expired token lets the pod start. Its file is replaced when the API server is reachable again.
bool pod_volumes::use_saved_token(const node::token_need& need) {
  const auto saved = context_.checkpoint.tokens.find(need);
  if (saved == context_.checkpoint.tokens.end()) return false;
  tokens_[need] = {saved->second, context_.now(), context_.now() + saved_token_retry};
  return true;
}

pod_order pod_volumes::files_to_write(const shared<found_objects>& found, std::vector<volume_error>& errors) const {
  const auto& pod = *context_.pod;
  const auto places = node::volume_places(*context_.pod_with_used_volumes(), context_.directory(), claims_.published());
  if (!places) throw volume_error(places.error().message());
  node::token_table tokens;
  for (const auto& [need, each] : tokens_)
    tokens.emplace(need, each.value);
  const auto source = source_of(found ? found : share(found_objects()));
  std::unordered_map<std::string_view, corev1::volume> volumes;
  for (auto volume : context_.view().spec().volumes())
    volumes.emplace(volume.name(), volume);
  pod_order order{context_.directory(), {}, node::volume_group(pod).value_or(-1), context_.now()};
  auto bytes_left = context_.ctx->env->memory()->share(8, unwritten_max, node::volume_content_max);
  for (const auto& place : *places) {
    volume_order volume{place, {}};
    if (place.kind == node::volume_kind::memory && place.page_size.empty())
      volume.place.size_limit = node::memory_volume_size(pod, place.size_limit, context_.ctx->allocatable);
    if (place.kind == node::volume_kind::content) {
      auto content = node::volume_content(pod, volumes[place.name], source, context_.facts(), tokens, bytes_left);
      if (content) {
        auto filled = node::fill_pod_certificates(*content, volumes[place.name], certificates_.states());
        if (filled && trust_bundles_)
          filled = node::fill_trust_bundles(*content, volumes[place.name], *trust_bundles_, bytes_left, pod.uid());
        if (!filled) content = tl::unexpected(filled.error());
      }
      if (!content) {
        errors.push_back(set_up_failed(place.name, content.error().message()));
        continue;
      }
      volume.files = std::move(*content);
      for (const auto& [path, file] : volume.files)
        bytes_left -= std::min(bytes_left, node::cost_of_file(path, file.bytes));
    }
    order.volumes.push_back(std::move(volume));
  }
  return order;
}

void pod_volumes::renew_tokens() {
  ++key_changes_;
  for (auto& each : tokens_) each.second.refresh_at = {};
  if (!tokens_.empty()) refresh();
}

void pod_volumes::on_token_timer() {
  const auto is_due = [now = context_.now()](const auto& each) { return each.second.is_due(now); };
  std::ranges::any_of(tokens_, is_due) ? refresh() : schedule_token_check();
}

void pod_volumes::schedule_token_check() {
  if (tokens_.empty()) return;
  auto next = api::time_point::max();
  for (const auto& each : tokens_)
    next = std::min(next, each.second.refresh_at);
  const auto delay = std::clamp<api::duration>(next - context_.now(), std::chrono::seconds(1), token_check_interval);
  const tracing::scope untraced({}, "check_tokens");
  token_timer_.start(delay);
}

} // namespace troupe::actors::kubelet
