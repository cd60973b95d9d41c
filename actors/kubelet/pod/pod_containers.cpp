#include "actors/kubelet/pod/pod.hpp"
#include "policies/kubelet/pod/termination.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {
/// Kubernetes lets the command of a hook run for as long as its container lives.
constexpr api::duration hook_command_limit = std::chrono::hours(24 * 30), hook_request_limit = std::chrono::minutes(5);
} // namespace

void pod_state::running(const std::string& container, node::container_run run) {
  auto& r = record_of(container);
  if (r.current && r.current->id == run.id && r.current->state != node::run_state::created) return;
  if (r.exited() && r.current->id != run.id) r.previous = std::move(r.current);
  r.current = std::move(run);
  stopping.erase(container); // Nobody has told this run to stop.
  r.stale = false;
  r.waiting_reason.clear();
  r.waiting_message.clear();
  r.hold_until = {};
  if (r.hooked)
    run_hook(container);
  else
    count_as_started(container);
  // While the start is under way its answer plans next; a second plan would only cost time.
  if (!r.busy || record.ending) sync();
}

/// As far as its probes let it.
void pod_state::count_as_started(const std::string& container) {
  auto& r = record_of(container);
  auto spec = node::container_named(*pod, container);
  r.started = !spec.spec.startup_probe();
  r.ready = r.started && !spec.spec.readiness_probe();
  begin_probes(container);
}

void pod_state::run_hook(const std::string& container) {
  auto& r = record_of(container);
  r.started = r.ready = false;
  auto spec = node::container_named(*pod, container);
  const auto hook = spec.spec.lifecycle().post_start();
  runtime::container_id id{r.current->id};
  if (!hook) return hook_ended(container, id, true);
  if (const auto sleep = hook.sleep()) {
    self->delayed_send(self, std::chrono::seconds(sleep.seconds()), start_atom::value, container, id);
    return;
  }
  auto what = node::check_of(hook.document(), spec.spec);
  auto limit = std::holds_alternative<node::exec_check>(what) ? hook_command_limit : hook_request_limit;
  run_check(what, *r.current, limit,
            [this, container, id](bool success, bool, const std::string&) { hook_ended(container, id, success); });
}

void pod_state::hook_ended(const std::string& container, const runtime::container_id& id, bool success) {
  auto& r = record_of(container);
  if (!r.running() || r.current->id != id.value) return; // Its end has released those that wait.
  if (!success) {
    event(true, "FailedPostStartHook", "PostStartHook failed", container);
    return stop_container(container, node::grace_seconds(*pod), "FailedPostStartHook");
  }
  r.hooked = r.holds_next = false;
  count_as_started(container);
  sync();
}

void pod_state::exited(const std::string& container, node::container_run run) {
  auto& r = record_of(container);
  if (r.current && r.current->id == run.id && r.exited()) return;
  if (r.current && r.current->id != run.id) r.stale = false;
  if (r.exited() && r.current->id != run.id) r.previous = std::move(r.current);
  std::erase_if(probes, [&](auto& p) { return p.run_id == run.id; });
  run.replaced = std::exchange(r.replacing, false);
  r.current = std::move(run);
  r.started = r.ready = r.hooked = r.holds_next = false;
  stopping.erase(container);
  sync();
}

void pod_state::look_at(const std::string& container, const runtime::container_id& id) {
  auto runs = [this, container, id] {
    auto& r = record.of(container);
    return r.running() && r.current->id == id.value;
  };
  // If an event tells of its end first, the next start may be under way: this answer must not end that.
  auto overtaken = [runs, ran = runs() && !record.of(container).busy] { return ran && !runs(); };
  self->request(ctx->config.runtime.pods, ctx->config.runtime_timeout, status_atom::value, id)
    .then(
      [this, container, overtaken](const shared<runtime::container_status>& s) {
        if (overtaken()) return;
        record_of(container).busy = false;
        if (s->state == runtime::container_state::running) running(container, run_of(*s));
        if (s->state == runtime::container_state::exited) exited(container, run_of(*s));
        sync();
      },
      [this, container, id, overtaken](caf::error&) {
        if (overtaken()) return;
        // It is gone: what ran is lost, as after the loss of a machine.
        auto& r = record_of(container);
        r.busy = r.holds_next = false;
        if (!r.current || r.current->id != id.value || !r.running()) return sync();
        auto lost = *r.current;
        lost.state = node::run_state::exited;
        lost.exit_code = 137;
        lost.reason = "ContainerStatusUnknown";
        lost.message = "The container could not be located when the pod was terminated";
        lost.finished = now();
        exited(container, std::move(lost));
      });
}

namespace {

network_check network_of(const node::check& what, const std::string& pod_ip, api::duration timeout) {
  network_check out;
  out.timeout_us = timeout.count();
  if (auto* http = std::get_if<node::http_check>(&what)) {
    out.what = http->scheme == "https" ? network_check::kind::https : network_check::kind::http;
    out.host = http->host.empty() ? pod_ip : http->host;
    out.port = http->port;
    out.path = http->path;
    out.headers = http->headers;
  } else if (auto* tcp = std::get_if<node::tcp_check>(&what)) {
    out.host = tcp->host.empty() ? pod_ip : tcp->host;
    out.port = tcp->port;
  } else if (auto* grpc = std::get_if<node::grpc_check>(&what)) {
    out.what = network_check::kind::grpc;
    out.host = pod_ip;
    out.port = grpc->port;
    out.path = grpc->service;
  }
  return out;
}

} // namespace

void pod_state::run_check(const node::check& what, const node::container_run& run, api::duration timeout,
                          check_done done) {
  if (auto* exec = std::get_if<node::exec_check>(&what)) {
    auto milliseconds = static_cast<std::uint32_t>(std::chrono::ceil<std::chrono::milliseconds>(timeout).count());
    auto command = exec->command;
    self->request(ctx->config.runtime.pods, caf::timespan(timeout) + ctx->config.call_timeout, exec_atom::value,
                  runtime::container_id{run.id}, command, milliseconds)
      .then(
        [done, command](const runtime::exec_result& r) {
          if (r.timed_out) return done(false, false, fmt::format("command \"{}\" timed out", fmt::join(command, " ")));
          done(r.exit_code == 0, false, r.out + r.err);
        },
        [done](caf::error& e) { done(false, true, user_text(e)); });
    return;
  }
  if (std::holds_alternative<std::monostate>(what)) return done(true, false, "");
  auto ip = record.ips.empty() ? std::string() : record.ips.front();
  self->request(ctx->config.prober, caf::timespan(timeout) + ctx->config.call_timeout, http_atom::value,
                share(network_of(what, ip, timeout)))
    .then([done](const check_result& r) { done(r.success, false, r.output); },
          [done](caf::error& e) { done(false, true, user_text(e)); });
}

} // namespace troupe::actors::kubelet
