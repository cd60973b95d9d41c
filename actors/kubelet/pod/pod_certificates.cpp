#include "actors/kubelet/pod/pod_certificates.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include "policies/api/pod.hpp"
#include "policies/framework/health/problems/pod_certificate_not_refreshed.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {

constexpr api::duration signer_grace = std::chrono::seconds(5);
constexpr api::duration first_signer_poll = std::chrono::milliseconds(50), signer_poll_max = std::chrono::seconds(10);
/// Timers use the monotonic clock, and certificates expire by the wall clock, which can jump.
constexpr api::duration certificate_check_interval = std::chrono::seconds(30);
/// `troupe inspect why` needs a recent Event.
constexpr api::duration certificate_warning_interval = std::chrono::minutes(10);

apiserver::resource_path pod_requests_path() { return {"certificates.k8s.io", "v1", "podcertificaterequests"}; }

/// Counts one source until the result is destroyed.
std::shared_ptr<void> count_certificate(std::string_view signer, std::string_view phase) {
  const auto gauge = metrics::instruments::instance().count(
      {"kubelet_podcertificate_states", "gauge", "[ALPHA] Number of podCertificate sources by signer and state."},
      {{"signer_name", std::string(signer)}, {"state", std::string(phase)}});
  ++*gauge;
  return {nullptr, [gauge](void*) { --*gauge; }};
}

} // namespace

void pod_certificates::start() {
  if (std::exchange(started_, true)) return;
  states_ = node::certificates_needed(*context_.pod_with_used_volumes());
  if (states_.empty()) return;
  // A pod that starts waits for a valid certificate, unless the node cannot request one.
  const bool accepts_expired = context_.is_offline() || context_.record.sandbox_ready;
  const auto& saved = context_.checkpoint.certificates;
  for (auto& state : states_)
    if (const auto found = saved.find(state.id);
        found != saved.end() && (accepts_expired || context_.now() < found->second.not_after))
      state.credential = found->second;
  auto running = run();
  running.cancel_if([this] { return context_.record.ending || api::is_terminal(*context_.pod); });
  start_task(std::move(running));
}

bool pod_certificates::is_starting() const {
  return std::ranges::any_of(states_, [](const auto& each) { return !each.credential && each.rejection.empty(); }) &&
         context_.steady_now() - context_.seen_since < signer_grace;
}

task<> pod_certificates::run() {
  const auto is_due = [this](const node::certificate_state& state) { return state.needs_request(context_.now()); };
  try {
    for (auto poll = first_signer_poll;;) {
      co_await sync();
      report();
      const bool waits = std::ranges::any_of(states_, is_due);
      const auto delay = waits ? poll : certificate_check_interval;
      poll = waits ? std::min(poll * 3 / 2, signer_poll_max) : first_signer_poll;
      if (!waits) tracing::resume({}, "check_certificates");
      co_await wait_for(context_.self->core(), delay);
    }
  } catch (const task_cancelled&) {
    gauges_.clear();
    health::reporter(*context_.self).set(health::pod_certificate_not_refreshed, context_.subject(), "");
  }
}

task<> pod_certificates::sync() {
  bool changed = false;
  for (auto& state : states_) {
    if (!state.needs_request(context_.now())) continue;
    const auto* step = state.request.created ? "read" : "create";
    try {
      if (!state.request.created) {
        co_await create_request(state);
        continue;
      }
      const bool decided = co_await read_request(state);
      changed = changed || decided;
    } catch (const request_error& error) {
      state.obstacle = fmt::format("cannot {} the PodCertificateRequest: {}", step, user_text(error.cause()));
    } catch (const volume_error& error) {
      state.obstacle = fmt::format("cannot {} the PodCertificateRequest: {}", step, error.what());
    }
  }
  if (!changed) co_return;
  context_.self->defer("certificate_decided", context_.reload);
  if (!context_.saves_checkpoints()) co_return;
  for (const auto& state : states_)
    if (state.credential) context_.checkpoint.certificates[state.id] = state.credential.value();
  context_.save_checkpoint();
}

task<> pod_certificates::create_request(node::certificate_state& state) {
  if (state.request.key.empty()) {
    const std::string type(state.view().key_type());
    const auto key = co_await context_.files().generate_key(type);
    state.request = {fmt::format("req-{:016x}", context_.ctx->env->random()()), key.private_pem, key.request_der};
  }
  const auto user = context_.node_user();
  const auto pod = context_.pod;
  const auto get_account =
      apiserver::get(user, {"", "v1", "serviceaccounts"}, {std::string(pod->ns()), node::service_account_of(*pod)});
  const auto get_node = apiserver::get(user, {"", "v1", "nodes"}, {"", context_.config().facts.name});
  const auto account = co_await call(get_account);
  const auto own_node = co_await call(get_node);
  const auto creation =
      apiserver::create(user, pod_requests_path(),
                        node::certificate_request(*pod, state, account->object->uid(), own_node->object->uid()));
  co_await call(creation);
  state.request.created = true;
  state.observe(*creation->object, context_.now(), 0);
}

task<bool> pod_certificates::read_request(node::certificate_state& state) {
  // A node may only read the requests that it selects by its own name.
  auto query = *apiserver::list(context_.node_user(), pod_requests_path(), context_.pod->ns());
  query.query["fieldSelector"] =
      fmt::format("spec.nodeName={},metadata.name={}", context_.config().facts.name, state.request.name);
  const auto request = share(std::move(query));
  const auto found = co_await call(request);
  // The cleaner also deletes requests that are still pending.
  state.request.created = !found->items.empty();
  if (found->items.empty()) co_return false;
  const bool decided = state.observe(*found->items.front(), context_.now(), context_.ctx->env->random()());
  if (!state.rejection.empty()) context_.event(true, state.rejection, state.obstacle);
  co_return decided;
}

task<shared<apiserver::reply>> pod_certificates::call(shared<apiserver::call> request) {
  auto reply = co_await context_.call_api(request);
  if (!reply->ok() && reply->reason() != "AlreadyExists") throw volume_error(std::string(reply->message()));
  co_return reply;
}

void pod_certificates::report() {
  const auto now = context_.now(), steady = context_.steady_now();
  gauges_.resize(states_.size());
  for (std::size_t i = 0; i < states_.size(); ++i)
    gauges_[i] = count_certificate(states_[i].view().signer_name(), states_[i].phase(now));
  // Until the pod starts, its FailedMount Event has the cause.
  if (!context_.record.sandbox_ready) return;
  const auto warning = node::refresh_warning(states_, now, steady - context_.seen_since);
  if (warning.reason.empty() && warning_reason_.empty()) return;
  health::reporter(*context_.self).set(health::pod_certificate_not_refreshed, context_.subject(), warning.message);
  if (warning.reason == warning_reason_ && steady - warned_at_ < certificate_warning_interval) return;
  warning_reason_ = warning.reason;
  warned_at_ = steady;
  if (warning.reason.empty()) return context_.event(false, "CertificateRefreshed", "All pod certificates are current");
  context_.event(true, warning.reason, warning.message);
}

} // namespace troupe::actors::kubelet
