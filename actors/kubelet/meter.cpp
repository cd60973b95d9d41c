#include "actors/kubelet/meter.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/periodic_call.hpp"
#include "policies/framework/health/problems/volume_unresponsive.hpp"
#include "policies/framework/metrics/exposition.hpp"
#include "policies/framework/tracing/pod_steps.hpp"
#include "policies/kubelet/stats/api_objects.hpp"
#include "policies/kubelet/stats/cpu_load.hpp"
#include "policies/kubelet/stats/node_pages.hpp"
#include "policies/kubelet/stats/summary.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>
#include <tuple>

namespace troupe::actors::kubelet {

namespace measures = policies::metrics;
using runtime::detail;

namespace {
/// Rates of what has not been seen for so long are forgotten.
constexpr std::int64_t remembered_us = 120'000'000;
constexpr std::string_view node_id = "/";
constexpr std::chrono::seconds volume_stats_timeout{2};

/// Where the machine itself is not measured: the sum of its pods.
void add_up(measures::machine_usage& m, const measures::usage& u) {
  m.now.cpu_ns += u.cpu_ns;
  m.now.memory_bytes += u.memory_bytes;
  m.now.working_set_bytes += u.working_set_bytes;
  m.now.rss_bytes += u.rss_bytes;
  m.now.processes += u.processes;
}

measures::cpu_rates::rate sum_of_rates(const std::vector<measures::pod_stats>& pods) {
  measures::cpu_rates::rate sum{0, 1'000'000};
  for (const auto& p : pods)
    for (const auto& c : p.containers)
      if (c.cpu) {
        sum.nano_cores += c.cpu->nano_cores;
        sum.window_us = std::max(sum.window_us, c.cpu->window_us);
      }
  return sum;
}

std::string listeners_page(const measures::node_stats& node) {
  api::json::object by_uid;
  for (const auto& pod : node.pods)
    if (pod.listeners) by_uid[pod.uid] = api::json::array(pod.listeners->begin(), pod.listeners->end());
  return api::json::serialize(by_uid);
}
} // namespace

std::int64_t meter_state::steady_us() const {
  return std::chrono::duration_cast<api::duration>(self->clock().now().time_since_epoch()).count();
}

bool meter_state::clock_was_set() { return wall.note(now_us(), steady_us()); }

void meter_state::measure(detail wanted, on_measured then) {
  auto fresh = std::chrono::duration_cast<api::duration>(config.fresh).count();
  if (last && last_detail >= wanted && steady_us() - last_us < fresh) return then(last);
  waiting.push_back({wanted, std::move(then)});
  if (!busy) start_task(collect());
}

task<> meter_state::collect() {
  busy = true;
  const auto wanted = std::ranges::max_element(waiting, {}, &question::wanted)->wanted;
  std::shared_ptr<measures::node_stats> result;
  try {
    const auto all = co_await cri().list();
    clock_was_set();
    const auto used = co_await cri().stats(wanted);
    result = assemble(*all, *used);
    if (config.machine) co_await oom_kills.update(cri(), health::reporter(*self), *result, steady_us());
    if (wanted >= detail::all) {
      co_await add_images(*result);
      co_await add_volumes(*result);
    }
  } catch (const request_error& error) {
    spdlog::warn("kubelet: not_measured node={} why=\"{}\"", config.node, error.what());
  }
  finish(wanted, result);
}

task<> meter_state::add_images(measures::node_stats& result) {
  try {
    const auto d = co_await cri().image_disk_usage();
    if (d.capacity_bytes > 0)
      result.images = measures::file_system{.capacity_bytes = d.capacity_bytes,
                                            .available_bytes = d.available_bytes,
                                            .used_bytes = d.used_bytes,
                                            .inodes = d.capacity_inodes,
                                            .inodes_free = d.available_inodes,
                                            .inodes_used = d.used_inodes};
  } catch (const request_error& error) {
    spdlog::debug("kubelet: images_not_measured node={} why=\"{}\"", config.node, error.what());
  }
}

task<> meter_state::add_volumes(measures::node_stats& result) {
  if (!config.disk) co_return;
  const disk_client files(self->core(), config.disk, volume_stats_timeout);
  auto places = claims; // They can change while this task waits.
  std::set<std::string> failed;
  for (auto& pod : result.pods) {
    for (const auto& each : places[pod.uid]) {
      const auto& place = each.second;
      try {
        const auto usage = co_await files.file_system_usage(place.path);
        if (usage.capacity_bytes > 0) pod.volumes.push_back({place.volume, place.claim, usage});
      } catch (const request_error& error) {
        const auto subject = fmt::format("pods/{}/{}", pod.ns, pod.name);
        const auto cause = fmt::format("cannot measure volume {}: {}", place.volume, error.what());
        health::reporter(*self).set(health::volume_unresponsive, subject, cause);
        failed.insert(subject);
      }
    }
  }
  for (const auto& subject : std::exchange(unresponsive, failed))
    if (!failed.contains(subject)) health::reporter(*self).set(health::volume_unresponsive, subject, "");
}

/// Questions that came meanwhile and want more are asked next.
void meter_state::finish(detail wanted, const measured& result) {
  busy = false;
  if (result) {
    last = result;
    last_us = steady_us();
    last_detail = wanted;
  }
  auto asked = std::exchange(waiting, {});
  for (auto& q : asked)
    q.wanted <= wanted ? q.then(result) : waiting.push_back(std::move(q));
  if (!waiting.empty() && !busy) start_task(collect());
}

std::shared_ptr<measures::node_stats> meter_state::assemble(const runtime::inventory& all,
                                                            const std::vector<runtime::container_usage>& used) {
  auto out = std::make_shared<measures::node_stats>();
  // Nobody can say how long before a new time of the clock something was.
  const bool counts = !clock_was_set();
  auto now = now_us();
  out->name = config.node;
  out->sampled_us = now;
  out->milli_cpu = config.milli_cpu;
  std::map<std::string_view, measures::pod_stats> pods; ///< by sandbox
  for (auto& s : all.sandboxes)
    if (s.ready)
      pods[s.id] = {
          .name = s.config.name, .ns = s.config.ns, .uid = s.config.uid, .id = s.id, .started_us = s.created_us};
  std::map<std::string_view, const runtime::container_status*> containers;
  for (auto& c : all.containers)
    containers.emplace(c.id, &c);
  if (config.machine) out->machine = config.machine();
  for (auto& u : used) {
    auto pod = pods.find(u.sandbox);
    if (pod == pods.end()) continue;
    auto& p = pod->second;
    if (counts) {
      auto at = wall.steady(u.now.sampled_us);
      rates.add(u.id.empty() ? u.sandbox : u.id, at, u.now.cpu_ns,
                u.ran_us > 0 ? std::optional(at - u.ran_us) : std::nullopt);
    }
    if (u.id.empty()) {
      p.cpu = rates.of(u.sandbox);
      p.whole = u.now;
      p.cgroup = u.cgroup;
      p.interfaces = u.interfaces;
      if (u.has_listeners) p.listeners = u.listeners;
      continue;
    }
    auto found = containers.find(u.id);
    if (found == containers.end()) continue;
    auto& c = *found->second;
    auto& limits = c.config.limits;
    if (!config.machine) add_up(out->machine, u.now);
    p.containers.push_back({.name = c.config.name,
                            .id = c.id,
                            .image = c.config.image,
                            .started_us = c.started_us,
                            .memory_limit = limits.memory_limit_bytes,
                            .cpu_quota_us = limits.cpu_quota_us,
                            .cpu_period_us = limits.cpu_period_us,
                            .cpu_shares = limits.cpu_shares,
                            .now = u.now,
                            .cpu = rates.of(c.id),
                            .cgroup = u.cgroup});
    if (counts) throttling.add(p.uid, p.containers.back(), wall.steady(u.now.sampled_us), u.ran_us);
  }
  for (auto& [id, p] : pods) {
    std::ranges::sort(p.containers, {}, &measures::container_stats::name);
    out->pods.push_back(std::move(p));
  }
  std::ranges::sort(out->pods, [](auto& a, auto& b) { return std::tie(a.ns, a.name) < std::tie(b.ns, b.name); });
  auto& m = out->machine;
  m.now.sampled_us = now;
  if (config.machine) {
    rates.add(node_id, steady_us(), m.now.cpu_ns);
    out->cpu = rates.of(node_id);
  } else {
    // The sum of counters falls when a container ends; the sum of rates is right at once.
    m.memory_capacity = static_cast<std::uint64_t>(config.memory_bytes);
    out->cpu = sum_of_rates(out->pods);
  }
  throttling.retain(out->pods, steady_us());
  rates.forget_before(steady_us() - remembered_us);
  return out;
}

caf::result<std::uint32_t, std::string, std::string> meter_state::page(const std::string& target) {
  auto path = target.substr(0, target.find('?'));
  const bool brief = target.find("only_cpu_and_memory=true") != target.npos;
  using writer = std::function<std::string(const measures::node_stats&)>;
  std::string type(measures::exposition_type);
  writer write;
  auto wanted = detail::all;
  if (path == "/stats/summary") {
    type = "application/json";
    write = [=](auto& n) { return api::json::serialize(measures::summary(n, brief)); };
  } else if (path == "/metrics/resource") {
    write = measures::resource_page;
    wanted = detail::resources;
  } else if (path == "/listeners") {
    type = "application/json";
    write = listeners_page;
    wanted = detail::listeners;
  } else if (path == "/throttling") {
    type = "application/json";
    write = [this](const measures::node_stats&) { return api::json::serialize(throttling.document()); };
    wanted = detail::cpu;
  } else if (path == policies::inspection::cpu_load_path) {
    type = "application/json";
    write = [this](auto& n) { return api::json::serialize(api::encode_document(cpu_load_of(n, throttling))); };
    wanted = detail::cpu;
  } else if (path == "/metrics") {
    if (claims.empty()) return {std::uint32_t{200}, std::move(type), std::string()};
    write = measures::volumes_page;
  } else {
    write = measures::cadvisor_page;
  }
  auto answer = self->make_promise<std::uint32_t, std::string, std::string>();
  measure(wanted, [=](const measured& n) mutable {
    if (n)
      answer.deliver(std::uint32_t{200}, type, write(*n));
    else
      answer.deliver(std::uint32_t{500}, std::string("text/plain; charset=utf-8"),
                     std::string("the container runtime did not respond\n"));
  });
  return answer;
}

caf::result<std::string> meter_state::objects() {
  auto answer = self->make_promise<std::string>();
  measure(detail::resources, [=](const measured& n) mutable {
    if (n)
      answer.deliver(api::json::serialize(measures::api_objects(*n)));
    else
      answer.deliver(make_error(errc::unavailable, "the container runtime did not respond"));
  });
  return answer;
}

void meter_state::observe_start(const std::string& uid) {
  if (!tracing::is_active() || !config.machine || starts.contains(uid)) return;
  starts.emplace(uid, traced_start{tracing::current(), {uid, config.machine().now, steady_us()}});
  schedule_start_sample();
}

void meter_state::schedule_start_sample() {
  const tracing::scope untraced({}, "sample_starts"); // All pods share the samples.
  if (!starts.empty()) start_timer.start(std::chrono::milliseconds(500));
}

void meter_state::sample_starts() {
  if (starts.empty()) return;
  last.reset();
  measure(detail::cpu, [this](const measured& node) {
    if (node)
      for (auto& [uid, start] : starts)
        for (const auto& line : start.delays.add(*node, steady_us())) {
          const tracing::scope traced(start.cause, tracing::pod_step::observation, tracing::category::timer);
          tracing::set_detail(line);
        }
    std::erase_if(starts, [this](const auto& each) { return each.second.delays.is_over(steady_us()); });
    schedule_start_sample();
  });
}

namespace {

api::json::object describe(const meter_state& s) {
  return {{"node", s.config.node},
          {"waiting", s.waiting.size()},
          {"rates", s.rates.size()},
          {"pods", s.last ? s.last->pods.size() : 0}};
}

} // namespace

meter_actor::behavior_type meter(meter_state::self_pointer self, environment_ptr env, meter_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = std::move(config);
  const auto sample = [&s] { s.measure(s.unresponsive.empty() ? detail::cpu : detail::all, [](auto&) {}); };
  // Rates need a first reading.
  if (s.config.interval.count() > 0) periodic_call{self->core(), "measure", s.config.interval, sample}.start_now();
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](read_atom, const std::string& target) { return self->state.page(target); },
      [=](stats_atom) { return self->state.objects(); },
      [&s](add_volume_atom, const std::string& uid, const std::string& volume, const std::string& claim,
           const std::string& path) { s.claims[uid][volume] = {volume, claim, path}; },
      [&s](remove_volume_atom, const std::string& uid, const std::string& volume) {
        s.claims[uid].erase(volume);
        if (s.claims[uid].empty()) s.claims.erase(uid);
      },
      [&s](observe_start_atom, const std::string& uid) { s.observe_start(uid); },
      [&s](end_start_atom, const std::string& uid) { s.starts.erase(uid); },
  };
}

} // namespace troupe::actors::kubelet
