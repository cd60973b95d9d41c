#include "actors/kubelet/pod/pod.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/kubelet/pod/container_image.hpp"
#include "actors/kubelet/pod/container_start.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include "policies/kubelet/pod/pod_status.hpp"
#include "policies/kubelet/pod/stream_target.hpp"
#include "policies/kubelet/pod/termination.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace node = policies::node;

api::time_point time_of(std::int64_t us) { return api::time_point(std::chrono::microseconds(us)); }

node::container_run run_of(const runtime::container_status& s) {
  node::container_run run;
  run.id = s.id;
  run.attempt = s.config.attempt;
  run.state = static_cast<node::run_state>(s.state);
  run.created = time_of(s.created_us);
  run.started = time_of(s.started_us);
  run.finished = time_of(s.finished_us);
  run.exit_code = s.exit_code;
  run.reason = s.reason;
  run.message = s.message;
  run.image_id = s.image_ref.empty() ? s.image_id : s.image_ref;
  run.image = s.config.image;
  run.pid = s.pid;
  return run;
}

std::string user_text(const caf::error& e) {
  auto& context = e.context();
  if (code_of(e) != errc::none && context.size() > 0 && context.match_element<std::string>(0))
    return context.get_as<std::string>(0);
  return text_of(e);
}

node::container_record& pod_state::record_of(const std::string& container) { return record.containers[container]; }

std::string pod_state::directory() const { return node::pod_directory(ctx->config.pods_dir, *pod); }

apiserver::user pod_state::node_user() const { return apiserver::node(ctx->config.facts.name); }

response_of<shared<apiserver::reply>> pod_state::call_api(const shared<apiserver::call>& call) const {
  return self->request(kubelet, ctx->config.call_timeout, call_atom::value, call).as<shared<apiserver::reply>>();
}

void pod_state::event(bool warning, std::string_view reason, std::string message, std::string_view container) const {
  auto& c = ctx->config;
  ctx->env->note({"", "pods"}, pod->key(), policies::inspection::stage::reported, "kubelet",
                 fmt::format("{}: {}", reason, message));
  if (!c.recorder) return;
  std::string path;
  if (!container.empty())
    if (auto ref = node::container_named(*pod, container); ref.spec) path = node::field_path(ref);
  events::record(c.recorder, apiserver::node(c.facts.name), "kubelet", c.facts.name, *pod, warning, reason,
                 std::move(message), path);
}

void pod_state::begin(const std::vector<runtime::sandbox_status>& sandboxes,
                      const std::vector<runtime::container_status>& runs) {
  begun = now();
  seen_since = steady_now();
  ctx->env->note({"", "pods"}, pod->key(), policies::inspection::stage::seen, "kubelet", ctx->config.facts.name,
                 pod->revision());
  record = node::record_of(*pod);
  record.host_ips = ctx->config.facts.addresses;
  record.runtime = ctx->config.runtime_name;
  const runtime::sandbox_status* newest = nullptr;
  for (auto& s : sandboxes)
    if (!newest || s.config.attempt >= newest->config.attempt) newest = &s;
  for (auto& s : sandboxes)
    if (&s != newest) actors::notify(ctx->config.runtime.pods, remove_atom::value, runtime::sandbox_id{s.id});
  if (newest) {
    record.sandbox_id = newest->id;
    record.sandbox_attempts = newest->config.attempt + 1;
    record.sandbox_ready = newest->ready;
    record.ips = newest->config.host_network ? record.host_ips : newest->ips;
    volumes.assume_mounted();
    arm_usage(ctx->config.usage_interval);
  } else {
    for (auto& [container, r] : record.containers) r.stale = r.current.has_value();
  }
  for (auto& s : runs) {
    if (!newest || s.sandbox != newest->id) continue;
    auto& r = record_of(s.config.name);
    auto run = run_of(s);
    if (!r.current || r.current->attempt < run.attempt || r.current->id == run.id || r.current->id.empty()) {
      if (r.current && r.current->attempt < run.attempt) r.previous = r.current;
      r.current = std::move(run);
    } else if (r.current->attempt == run.attempt) {
      r.current = std::move(run); // What the status said of it was older.
    } else if (!r.previous || r.previous->attempt <= run.attempt) {
      r.previous = std::move(run);
    }
  }
  // A container that runs keeps what its probes had found out, so that a restart of the kubelet is not seen outside.
  std::set<std::string> known;
  const auto status = view().status();
  for (auto list :
       {status.init_container_statuses(), status.container_statuses(), status.ephemeral_container_statuses()})
    for (auto each : list) {
      auto found = record.containers.find(each.name());
      if (found == record.containers.end() || !found->second.running() || !each.state().running()) continue;
      if (each.container_id() != record.runtime + "://" + found->second.current->id) continue;
      found->second.started = each.started().value_or(false);
      found->second.ready = each.ready();
      known.insert(found->first);
    }
  // Of one that started while nobody looked the hook does not run again.
  for (auto& [container, r] : record.containers)
    if (r.running()) known.contains(container) ? begin_probes(container) : count_as_started(container);
  if (record.start_time == api::time_point{}) record.start_time = begun;
  admit();
  sources.watch();
  if (volumes.mounted()) volumes.refresh();
  sync();
}

void pod_state::desired(const object_handle& fresh) {
  if (!fresh) {
    gone = true;
    record.ending = true;
  } else if (fresh->revision() > pod->revision()) {
    bool renamed = fresh->labels() != pod->labels() || fresh->annotations() != pod->annotations();
    pod = fresh;
    if (renamed) volumes.refresh(); // Downward API volumes show both.
  }
  sync();
}

void pod_state::happened(const runtime::container_event& e) {
  auto& s = e.status;
  if (e.what == runtime::container_event::kind::broken) return sandbox_broke(s.sandbox);
  auto found = record.containers.find(s.config.name);
  bool older = found != record.containers.end() && found->second.current && found->second.current->id != s.id &&
               found->second.current->attempt >= s.config.attempt &&
               found->second.current->state != node::run_state::created;
  if (s.sandbox != record.sandbox_id || older) return;
  if (e.what == runtime::container_event::kind::started) running(s.config.name, run_of(s));
  if (e.what == runtime::container_event::kind::exited) exited(s.config.name, run_of(s));
}

void pod_state::sync() {
  if (pod->deleting() || gone) record.ending = true;
  if (record.ending) return end_step();
  show_pull_backoffs(*this);
  look_at_deadline();
  record.note_ends(now(), steady_now());
  auto plan = node::plan_pod(*pod, record, steady_now());
  if (plan.restart_all) return restart_all(plan.kills);
  for (auto& w : plan.waits) {
    auto& r = record_of(w.name);
    if (r.waiting_reason != w.reason)
      event(true, "BackOff",
            fmt::format("Back-off restarting failed container {} in pod {}", w.name, node::pod_text(*pod)), w.name);
    r.waiting_reason = w.reason;
    r.waiting_message = w.message;
  }
  if (plan.make_sandbox) make_sandbox();
  for (auto& s : plan.starts) start_task(start_container(*this, s));
  if (!record.reason.empty())
    for (auto& c : plan.kills)
      stop_container(c, std::min(node::last_grace_seconds(*pod, record.reason), grace_max), node::stopping_text(c));
  else if (!plan.kills.empty())
    stop_container(plan.kills.front(), node::grace_seconds(*pod), node::stopping_text(plan.kills.front()));
  for (auto& c : plan.changed) {
    record_of(c).replacing = true;
    stop_container(c, node::grace_seconds(*pod), node::changed_text(c));
  }
  if (plan.kills.empty() && plan.finished && record.sandbox_ready) stop_sandbox();
  if (plan.wake) wake_in(*plan.wake - steady_now());
  resize();
  report();
}

api::time_point pod_state::steady_now() const {
  return api::time_point(std::chrono::duration_cast<api::duration>(self->system().clock().now().time_since_epoch()));
}

void pod_state::wake_at(api::time_point when) { wake_in(when - now()); }

void pod_state::wake_in(api::duration pause) {
  auto when = steady_now() + pause;
  if (wake != api::time_point{} && wake <= when && wake > steady_now()) return;
  wake = when;
  self->delayed_send(self, caf::timespan(std::max(pause, api::duration(1000))), tick_atom::value, ++wake_generation);
}

void pod_state::woken(std::uint64_t generation) {
  if (generation != wake_generation) return;
  wake = {};
  sync();
}

caf::result<caf::actor> pod_state::open(const shared<streams::request>& request, const caf::actor& client) {
  auto refuse = [](const node::stream_refusal& why) {
    using kind = node::stream_refusal::kind;
    auto code = why.what == kind::bad_request ? errc::invalid_argument
                : why.what == kind::not_found ? errc::not_found
                                              : errc::runtime_failed;
    return make_error(code, why.message);
  };
  auto ask = runtime::session_request{*request, record.sandbox_id, {}, {}};
  if (request->what == streams::kind::port_forward) {
    if (!record.sandbox_ready)
      return make_error(errc::invalid_argument,
                        fmt::format("unable to forward port because pod is not running. Current status={}",
                                    view().status().phase().empty() ? "Pending" : view().status().phase()));
  } else {
    auto chosen = node::choose_container(*pod, request->container);
    if (!chosen) return refuse(chosen.error());
    bool logs = request->what == streams::kind::logs;
    auto run = logs ? node::run_for_logs(*pod, record, *chosen, request->previous)
                    : node::run_for_exec(*pod, record, *chosen);
    if (!run) return refuse(run.error());
    ask.what.container = *chosen;
    ask.container = run->id;
    if (logs) ask.log_files = {node::log_file(ctx->config.logs_dir, *pod, *chosen, run->attempt)};
  }
  auto promise = self->make_promise<caf::actor>();
  self->request(ctx->config.runtime.sessions, ctx->config.call_timeout, open_atom::value, share(std::move(ask)), client)
    .then([promise](const caf::actor& end) mutable { promise.deliver(end); },
          [promise](caf::error& e) mutable { promise.deliver(std::move(e)); });
  return promise;
}

namespace {

api::json::object describe(const policies::node::container_record& c) {
  api::json::object out{{"ready", c.ready}, {"busy", c.busy}};
  if (!c.waiting_reason.empty()) out["waiting"] = c.waiting_reason;
  if (!c.current) return out;
  constexpr std::string_view states[] = {"created", "running", "exited"};
  out["state"] = states[static_cast<std::size_t>(c.current->state)];
  out["id"] = c.current->id;
  out["restarts"] = c.current->attempt;
  if (c.exited()) out["exitCode"] = c.current->exit_code;
  return out;
}

api::json::object describe(const pod_state& s) {
  auto& r = s.record;
  return {{"pod", s.pod ? s.pod->key().text() : std::string()},
          {"uid", s.pod ? s.pod->uid() : std::string_view()},
          {"sandbox", api::json::object{{"id", r.sandbox_id},
                                        {"made", r.sandbox_attempts},
                                        {"ready", r.sandbox_ready},
                                        {"busy", r.sandbox_busy}}},
          {"ips", api::json::array(r.ips.begin(), r.ips.end())},
          {"reason", r.reason},
          {"ending", r.ending},
          {"gone", s.gone},
          {"volumesMounted", s.volumes.mounted()},
          {"writingStatus", s.writing},
          {"containers", listed(r.containers, [](auto& each) {
             auto out = describe(each.second);
             out["name"] = each.first;
             return out;
           })}};
}

} // namespace

caf::behavior pod(pod_state::self_pointer self, node_context_ptr ctx, caf::actor kubelet, object_handle object,
                  std::vector<runtime::sandbox_status> sandboxes, std::vector<runtime::container_status> runs,
                  std::optional<policies::node::refusal> misfit) {
  auto& s = self->state;
  s.ctx = std::move(ctx);
  s.kubelet = std::move(kubelet);
  s.pod = std::move(object);
  s.misfit = std::move(misfit);
  s.begin(sandboxes, runs);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](changed_atom, const object_handle& fresh) { self->state.desired(fresh); },
      [self](changed_atom) {
        self->state.volumes.refresh();
        // What waited for an object may go on.
        for (auto& [name, r] : self->state.record.containers)
          if (r.waiting_reason == "CreateContainerConfigError") r.hold_until = {};
        self->state.record.sandbox_hold_until = {};
        self->state.sync();
      },
      [self](event_atom, const shared<runtime::container_event>& e) { self->state.happened(*e); },
      [self](open_atom, const shared<streams::request>& r, const caf::actor& client) {
        return self->state.open(r, client);
      },
      [self](tick_atom, std::uint64_t generation) { self->state.woken(generation); },
      [self](tick_atom, const std::string& run_id, std::uint32_t kind) { self->state.probe(run_id, kind); },
      [self](retry_atom) { self->state.volumes.refresh(); },
      [self](stats_atom) { self->state.look_at_usage(); },
      [self](write_atom) {
        self->state.writing = false;
        // An end that could not be told is told again; there is no other step left that would do it.
        if (self->state.cleaned) return self->state.take_leave();
        self->state.sync();
      },
      [self](start_atom, const std::string& container, const runtime::container_id& id) {
        self->state.hook_ended(container, id, true); // It was one that sleeps.
      },
      [self](stop_atom, const std::string& why) { self->state.evict(why); },
      [self](stop_atom, std::int64_t seconds) { self->state.end_with_machine(seconds); },
      [self](stop_atom, const std::string& container, const runtime::container_id& id, std::int64_t grace) {
        self->state.kill_container(container, id, static_cast<std::uint32_t>(std::max<std::int64_t>(2, grace)));
      },
  };
}

} // namespace troupe::actors::kubelet
