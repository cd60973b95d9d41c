#include "actors/framework/base/caller.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/blocking/answer.hpp"
#include "actors/runtime/pods.hpp"
#include "actors/runtime/process_arguments.hpp"
#include <csignal>
#include <fmt/format.h>
#include <utility>

namespace troupe::actors::runtime {

caf::result<container_id> pods_state::create(const std::string& sandbox, const shared<container_config>& config) {
  auto answer = self->make_promise<container_id>();
  container_record wanted;
  wanted.status.id = fresh_id();
  wanted.status.sandbox = sandbox;
  wanted.status.config = *config;
  pool->submit(sandbox, [=, this, m = machine]() mutable -> job_work {
    if (!ready(sandbox)) {
      answer.deliver(make_error(errc::not_found, fmt::format("failed to find sandbox id \"{}\": not found", sandbox)));
      return {};
    }
    return [=, this, record = ready(sandbox)->record]() -> then {
      auto made = m->meters.create([&] { return m->make_container(record, wanted); });
      return [=, this]() mutable {
        if (!made) return answer.deliver(make_error(errc::runtime_failed, made.error().message()));
        drop_process_arguments(made->status.config);
        containers[made->status.id].record = *made;
        answer.deliver(container_id{made->status.id});
      };
    };
  });
  return answer;
}

caf::result<void> pods_state::start(const std::string& id) {
  if (!containers.contains(id)) return no_container(id);
  auto answer = self->make_promise<void>();
  pool->submit(lane_of(id), [=, this, m = machine]() mutable -> job_work {
    auto found = containers.find(id);
    if (found == containers.end()) {
      answer.deliver(no_container(id));
      return {};
    }
    auto record = found->second.record;
    if (record.status.state == container_state::running) {
      answer.deliver();
      return {};
    }
    if (record.status.state == container_state::exited || !ready(record.status.sandbox)) {
      answer.deliver(make_error(errc::invalid_argument, fmt::format("container \"{}\" can no longer be started", id)));
      return {};
    }
    return [=, this]() -> then {
      auto started = m->meters.start([&] { return m->start_container(record); });
      return [=, this]() mutable {
        auto at = containers.find(id);
        if (at == containers.end()) return;
        if (started) {
          at->second.record = *started;
          notify(container_event::kind::started, started->status);
          answer.deliver();
          return;
        }
        auto failed = record;
        failed.status.state = container_state::exited;
        failed.status.exit_code = 128;
        failed.status.reason = "StartError";
        failed.status.message = started.error().message();
        failed.status.finished_us = env->now().time_since_epoch().count();
        set_exited(id, failed);
        answer.deliver(make_error(errc::runtime_failed, started.error().message()));
      };
    };
  });
  return answer;
}

void pods_state::signal(const std::string& id, int number) {
  pool->submit(lane_of(id), [=, this, m = machine]() -> job_work {
    if (!running(id)) return {};
    auto record = running(id)->record;
    if (tracing::is_active()) running(id)->exit_cause = tracing::current();
    auto sent = number == 0 ? record.stop_signal : number;
    return [=]() -> then {
      m->report(m->meters.stop([&] { return m->signal(record, sent); }), "signal the container", id);
      return {};
    };
  });
}

caf::result<void> pods_state::stop(const std::string& id, std::uint32_t grace_seconds) {
  if (!containers.contains(id)) return caf::unit;
  auto answer = self->make_promise<void>();
  // In the lane, so that a start under way has come to its end.
  pool->submit(lane_of(id), [=, this]() mutable -> job_work {
    if (!running(id)) {
      answer.deliver();
      return {};
    }
    auto& e = *running(id);
    e.stopping.push_back(answer);
    if (grace_seconds == 0) {
      signal(id, SIGKILL);
      return {};
    }
    if (!std::exchange(e.signalled, true)) signal(id, 0);
    // Several stops leave several timers; the first to fire kills, the others find nothing to do.
    self->after("kill_container", std::chrono::seconds(grace_seconds), [this, id] {
      tracing::set_detail("termination grace period");
      signal(id, SIGKILL);
    });
    return {};
  });
  return answer;
}

void pods_state::ended(const std::string& id) {
  if (sandboxes.contains(id)) return sandbox_broke(id);
  const auto* entry = running(id);
  const tracing::scope span(entry ? entry->exit_cause : tracing::context(), "exit", tracing::category::outside);
  if (entry && tracing::is_active()) tracing::set_detail("container " + entry->record.status.config.name);
  collect(id, retry_clock::now() + std::chrono::seconds(3)); // By then, the backend reports the exit again.
}

void pods_state::collect(const std::string& id, retry_clock::time_point deadline) {
  if (!containers.contains(id)) return;
  pool->submit(lane_of(id), [=, this, m = machine]() -> job_work {
    if (!running(id)) return {};
    auto record = running(id)->record;
    return [=, this]() -> then {
      tracing::set_detail("collect exit status");
      auto now = m->collect(record);
      return [=, this]() {
        if (now.status.state == container_state::exited) return set_exited(id, now);
        if (now.is_exit_pending && retry_clock::now() < deadline)
          self->after("collect_exit", std::chrono::milliseconds(10), [=, this] { collect(id, deadline); });
      };
    };
  });
}

void pods_state::set_exited(const std::string& id, const container_record& record) {
  auto found = containers.find(id);
  if (found == containers.end()) return;
  auto& e = found->second;
  e.record = record;
  if (record.status.reason == "OOMKilled") notify(container_event::kind::oom, record.status);
  notify(container_event::kind::exited, record.status);
  for (auto& p : std::exchange(e.stopping, {})) p.deliver();
  auto sandbox = record.status.sandbox;
  if (e.removing) remove_now(id);
  advance_stop(sandbox);
}

caf::result<void> pods_state::remove(const std::string& id) {
  if (!containers.contains(id)) return caf::unit;
  auto answer = self->make_promise<void>();
  pool->submit(lane_of(id), [=, this]() mutable -> job_work {
    auto at = containers.find(id);
    if (at == containers.end()) {
      answer.deliver();
      return {};
    }
    auto& e = at->second;
    e.removing_for.push_back(answer);
    e.removing = true;
    if (e.record.status.state == container_state::running)
      signal(id, SIGKILL);
    else
      remove_now(id);
    return {};
  });
  return answer;
}

void pods_state::remove_now(const std::string& id) {
  pool->submit(lane_of(id), [=, this, m = machine]() -> job_work {
    auto found = containers.find(id);
    if (found == containers.end()) return {};
    auto record = found->second.record;
    return [=, this]() -> then {
      auto done = m->meters.remove([&] { return m->remove_container(record); });
      return [=, this]() {
        auto at = containers.find(id);
        if (at == containers.end()) return;
        auto waiting = std::exchange(at->second.removing_for, {});
        if (done) {
          notify(container_event::kind::removed, at->second.record.status);
          containers.erase(at);
        } else {
          m->report(done, "remove the container", id);
        }
        for (auto& p : waiting) fulfil(p, done);
      };
    };
  });
}

caf::result<shared<container_status>> pods_state::status(const std::string& id) const {
  auto found = containers.find(id);
  if (found == containers.end()) return no_container(id);
  return share(found->second.record.status);
}

caf::result<exec_result> pods_state::exec(const std::string& id, const std::vector<std::string>& command,
                                          std::uint32_t limit_ms) {
  auto found = containers.find(id);
  if (found == containers.end()) return no_container(id);
  if (found->second.record.status.state != container_state::running)
    return make_error(errc::invalid_argument, fmt::format("container \"{}\" is not running", id));
  if (command.empty()) return make_error(errc::invalid_argument, "no command specified");
  const auto caller = caller_id(*self);
  auto answer = self->make_promise<exec_result>();
  auto ticket = ++tickets;
  const auto& started = execs.emplace(ticket, running_command{answer, id, caller}).first->second;
  machine->exec(found->second.record, command, limit_ms, started.stop.get_token(),
                [ticket, owner = weak_handle<pods_actor>(self)](exec_result result) {
                  owner.notify(exec_done_atom::value, ticket, std::move(result));
                });
  return answer;
}

void pods_state::cancel_commands(const std::string& container) {
  for (auto& [ticket, command] : execs)
    if (command.container == container && command.caller == caller_id(*self)) command.stop.request_stop();
}

void pods_state::exec_done(std::uint64_t ticket, const exec_result& result) {
  auto found = execs.find(ticket);
  if (found == execs.end()) return;
  found->second.response.deliver(result);
  execs.erase(found);
}

caf::result<void> pods_state::rotate(const std::string& id, std::uint32_t keep) {
  if (!containers.contains(id)) return no_container(id);
  auto answer = self->make_promise<void>();
  pool->submit(lane_of(id), [=, this, m = machine]() mutable -> job_work {
    if (!running(id)) {
      answer.deliver(make_error(errc::invalid_argument, fmt::format("container \"{}\" is not running", id)));
      return {};
    }
    return [=, record = running(id)->record]() -> then {
      return [answer, done = m->rotate_log(record, keep)] { fulfil(answer, done); };
    };
  });
  return answer;
}

} // namespace troupe::actors::runtime
