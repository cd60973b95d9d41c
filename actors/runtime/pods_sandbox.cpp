#include "actors/framework/base/error.hpp"
#include "actors/framework/blocking/answer.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/pods.hpp"
#include "policies/framework/health/problems/qos_not_applied.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <csignal>
#include <fmt/format.h>
#include <utility>

namespace troupe::actors::runtime {

caf::result<shared<sandbox_status>> pods_state::run_sandbox(const shared<sandbox_config>& config) {
  auto answer = self->make_promise<shared<sandbox_status>>();
  sandbox_record wanted;
  wanted.status.id = fresh_id();
  wanted.status.config = *config;
  make_sandbox(wanted, answer, std::nullopt);
  return answer;
}

void pods_state::make_sandbox(const sandbox_record& wanted, const response_promise<shared<sandbox_status>>& answer,
                              std::optional<retry_clock::time_point> deadline) {
  auto job = [=, this, m = machine]() -> job_work {
    return [=, this]() -> then {
      error_or<> network;
      if (!wanted.status.config.host_network) network = or_error([&] { return m->prepare_network(); });
      const auto until = deadline.value_or(retry_clock::now() + network_load_timeout);
      if (!network && network.error().code() == error_code::unavailable && retry_clock::now() < until)
        return [=, this] {
          self->after("await_network", network_poll_interval, [=, this] { make_sandbox(wanted, answer, until); });
        };
      auto made = m->meters.run_sandbox([&]() -> error_or<sandbox_record> {
        if (!network) return failure(network.error());
        return m->make_sandbox(wanted);
      });
      return [=, this] {
        if (!made) return answer.deliver(make_error(errc::runtime_failed, made.error().message()));
        sandboxes[made->status.id].record = *made;
        answer.deliver(share(made->status));
        update_qos();
        watch_ports();
        // What it tells of its end may have come before this.
        if (made->pause_pid != 0) sandbox_broke(made->status.id);
      };
    };
  };
  // Pods that have a sandbox start first. They are ready sooner, and runc has fewer mounts of other pods to read.
  pool->submit(wanted.status.id, std::move(job), worker_pool::priority::low);
}

namespace {
bool has_ports(const sandbox_record& s) {
  return s.status.ready && !s.pod_cidr.empty() && !s.status.config.ports.empty();
}
} // namespace

void pods_state::update_qos() {
  const tracing::scope untraced({}, "update_qos");
  const std::string lane = "qos";
  if (pool->jobs_in(lane) > 1) return; // The waiting job will see this change too.
  auto job = [this, m = machine]() -> job_work {
    policies::oci::limits_by_cgroup limits;
    for (const auto& [id, entry] : sandboxes)
      if (entry.record.status.ready) limits[entry.record.cgroup] = entry.record.status.config.limits;
    return [m, limits = std::move(limits)]() -> then {
      const auto done = m->update_qos(limits);
      m->problems.set(health::qos_not_applied, {}, done ? "" : done.error().message());
      return {};
    };
  };
  pool->submit(lane, std::move(job), worker_pool::priority::low); // One update then covers a burst of sandboxes.
}

void pods_state::watch_ports() {
  constexpr std::chrono::seconds pause{5};
  auto any = std::any_of(sandboxes.begin(), sandboxes.end(), [](auto& s) { return has_ports(s.second.record); });
  const tracing::scope untraced({}, "check_host_ports");
  if (any) port_timer.start(pause);
}

void pods_state::look_at_ports() {
  for (auto& [key, entry] : sandboxes) {
    if (!has_ports(entry.record)) continue;
    pool->submit(key, [=, this, id = key, m = machine]() -> job_work {
      auto at = sandboxes.find(id);
      if (at == sandboxes.end() || !has_ports(at->second.record)) return {};
      auto record = at->second.record;
      return [=]() -> then {
        m->report(m->keep_ports(record), "restore the host ports", id);
        return {};
      };
    });
  }
  watch_ports();
}

/// This runs in the lane of the sandbox, so a container that is starting is killed after its start.
void pods_state::kill_containers(const std::string& id) {
  pool->submit(id, [=, this]() -> job_work {
    for (auto& [cid, c] : containers)
      if (c.record.status.sandbox == id && c.record.status.state == container_state::running) signal(cid, SIGKILL);
    advance_stop(id);
    return {};
  });
}

caf::result<void> pods_state::stop_sandbox(const std::string& id) {
  auto found = sandboxes.find(id);
  if (found == sandboxes.end() || found->second.stopped) return caf::unit;
  auto answer = self->make_promise<void>();
  auto& e = found->second;
  e.stopping.push_back(answer);
  e.record.status.ready = false; // From now on nothing new starts in it.
  kill_containers(id);
  return answer;
}

void pods_state::sandbox_broke(const std::string& id) {
  pool->submit(id, [=, this, m = machine]() -> job_work {
    if (!ready(id)) return {};
    return [=, this, record = ready(id)->record]() -> then {
      bool lives = m->sandbox_lives(record);
      return [=, this]() {
        if (lives || !ready(id)) return;
        auto& status = ready(id)->record.status;
        status.ready = false;
        container_status about;
        about.sandbox = id;
        about.config.labels = status.config.labels;
        notify(container_event::kind::broken, about);
      };
    };
  });
}

/// When nothing runs in it any more, gives back the sandbox's own resources.
void pods_state::advance_stop(const std::string& id) {
  auto found = sandboxes.find(id);
  if (found == sandboxes.end() || (found->second.stopping.empty() && !found->second.removing)) return;
  for (auto& [cid, c] : containers)
    if (c.record.status.sandbox == id && c.record.status.state == container_state::running) return;
  pool->submit(id, [=, this, m = machine]() -> job_work {
    auto at = sandboxes.find(id);
    if (at == sandboxes.end()) return {};
    auto record = at->second.record;
    bool done_before = at->second.stopped;
    return [=, this]() -> then {
      error_or<> done;
      if (!done_before) done = m->meters.stop_sandbox([&] { return m->stop_sandbox(record); });
      return [=, this]() {
        auto entry = sandboxes.find(id);
        if (entry == sandboxes.end()) return;
        entry->second.stopped = done.has_value();
        update_qos();
        for (auto& p : std::exchange(entry->second.stopping, {})) fulfil(p, done);
        m->report(done, "stop the sandbox", id);
        if (entry->second.removing) finish_remove(id);
      };
    };
  });
}

caf::result<void> pods_state::remove_sandbox(const std::string& id) {
  auto found = sandboxes.find(id);
  if (found == sandboxes.end()) return caf::unit;
  auto answer = self->make_promise<void>();
  auto& e = found->second;
  e.removing_for.push_back(answer);
  if (e.removing) return answer;
  e.removing = true;
  e.record.status.ready = false;
  kill_containers(id);
  return answer;
}

void pods_state::finish_remove(const std::string& id) {
  pool->submit(id, [=, this, m = machine]() -> job_work {
    auto at = sandboxes.find(id);
    if (at == sandboxes.end()) return {};
    auto record = at->second.record;
    std::vector<container_record> inside;
    for (auto& [cid, c] : containers)
      if (c.record.status.sandbox == id) inside.push_back(c.record);
    return [=, this]() -> then {
      error_or<> done;
      for (auto& c : inside)
        if (auto one = m->meters.remove([&] { return m->remove_container(c); }); !one && done) done = one;
      if (done) done = m->meters.remove_sandbox([&] { return m->remove_sandbox(record); });
      return [=, this]() {
        auto entry = sandboxes.find(id);
        if (entry == sandboxes.end()) return;
        auto waiting = std::exchange(entry->second.removing_for, {});
        if (done) {
          for (auto& c : inside) {
            auto gone = containers.find(c.status.id);
            if (gone == containers.end()) continue;
            for (auto& p : gone->second.removing_for) p.deliver();
            notify(container_event::kind::removed, gone->second.record.status);
            containers.erase(gone);
          }
          sandboxes.erase(entry);
        } else {
          entry->second.removing = false;
          m->report(done, "remove the sandbox", id);
        }
        for (auto& p : waiting) fulfil(p, done);
      };
    };
  });
}

caf::result<void> pods_state::resize(const shared<pod_limits>& wanted) {
  auto answer = self->make_promise<void>();
  pool->submit(wanted->sandbox, [=, this, m = machine]() mutable -> job_work {
    if (!ready(wanted->sandbox)) {
      answer.deliver(make_error(errc::not_found, fmt::format("sandbox \"{}\" not found", wanted->sandbox)));
      return {};
    }
    auto pod = ready(wanted->sandbox)->record;
    auto before = std::exchange(pod.status.config.limits, wanted->pod);
    std::vector<container_record> those;
    for (auto& [id, limits] : wanted->containers) {
      if (!running(id)) continue;
      those.push_back(running(id)->record);
      those.back().status.config.limits = limits;
    }
    return [=, this]() -> then {
      auto done = m->meters.update([&] { return m->resize(pod, before, those); });
      return [=, this]() mutable {
        if (auto at = sandboxes.find(pod.status.id); done && at != sandboxes.end())
          at->second.record.status.config.limits = pod.status.config.limits;
        for (auto& c : those)
          if (auto at = containers.find(c.status.id); done && at != containers.end())
            at->second.record.status.config.limits = c.status.config.limits;
        update_qos();
        fulfil(answer, done);
      };
    };
  });
  return answer;
}

} // namespace troupe::actors::runtime
