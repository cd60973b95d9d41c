#include "policies/kubelet/stats/node_pages.hpp"
#include "policies/framework/metrics/exposition.hpp"
#include <functional>

namespace troupe::policies::metrics {

namespace {

constexpr double second_ns = 1e9, second_us = 1e6;

double seconds(std::uint64_t ns) { return static_cast<double>(ns) / second_ns; }
double whole(std::uint64_t n) { return static_cast<double>(n); }

using figure = std::function<double(const usage&)>;

/// One family with a sample for each container.
void of_containers(exposition& out, const node_stats& n, const figure& value) {
  for (auto& p : n.pods)
    for (auto& c : p.containers)
      out.add({{"container", c.name}, {"namespace", p.ns}, {"pod", p.name}}, value(c.now), c.now.sampled_us);
}

void of_pods(exposition& out, const node_stats& n, const figure& value) {
  for (auto& p : n.pods)
    if (p.whole) out.add({{"namespace", p.ns}, {"pod", p.name}}, value(*p.whole), p.whole->sampled_us);
}

/// Of memory: whoever reads this page often does not pay for accounts of whole pods.
void sums_of_pods(exposition& out, const node_stats& n, const figure& value) {
  for (auto& p : n.pods) {
    if (p.containers.empty()) continue;
    double sum = 0;
    for (auto& c : p.containers)
      sum += value(c.now);
    out.add({{"namespace", p.ns}, {"pod", p.name}}, sum, p.containers.front().now.sampled_us);
  }
}

const figure cpu_seconds = [](const usage& u) { return seconds(u.cpu_ns); };
const figure working_set = [](const usage& u) { return whole(u.working_set_bytes); };
const figure swapped = [](const usage& u) { return whole(u.swap_bytes); };

/// A family of cAdvisor: for the machine ("/"), each pod and each container.
struct family {
  std::string_view name, type, help;
  figure value;
  std::string_view extra_name, extra_value; ///< a label of its own
};

const std::vector<family>& families() {
  auto waited = [](pressure usage::* what, stall pressure::* part) -> figure {
    return [=](const usage& u) { return static_cast<double>((u.*what.*part).total_us) / second_us; };
  };
  static const std::vector<family> all{
      {"container_cpu_usage_seconds_total", "counter", "Cumulative cpu time consumed in seconds.", cpu_seconds, "cpu",
       "total"},
      {"container_cpu_cfs_periods_total", "counter", "Number of elapsed enforcement period intervals.",
       [](auto& u) { return whole(u.periods); }, "", ""},
      {"container_cpu_cfs_throttled_periods_total", "counter", "Number of throttled period intervals.",
       [](auto& u) { return whole(u.throttled_periods); }, "", ""},
      {"container_cpu_cfs_throttled_seconds_total", "counter", "Total time duration the container has been throttled.",
       [](auto& u) { return seconds(u.throttled_ns); }, "", ""},
      {"container_memory_usage_bytes", "gauge",
       "Current memory usage in bytes, including all memory regardless of when it was accessed",
       [](auto& u) { return whole(u.memory_bytes); }, "", ""},
      {"container_memory_working_set_bytes", "gauge", "Current working set in bytes.", working_set, "", ""},
      {"container_memory_rss", "gauge", "Size of RSS in bytes.", [](auto& u) { return whole(u.rss_bytes); }, "", ""},
      {"container_memory_cache", "gauge", "Number of bytes of page cache memory.",
       [](auto& u) { return whole(u.cache_bytes); }, "", ""},
      {"container_memory_mapped_file", "gauge", "Size of memory mapped files in bytes.",
       [](auto& u) { return whole(u.mapped_bytes); }, "", ""},
      {"container_memory_swap", "gauge", "Container swap usage in bytes.", swapped, "", ""},
      {"container_oom_events_total", "counter", "Number of processes that the kernel killed for lack of memory.",
       [](auto& u) { return whole(u.oom_kills); }, "", ""},
      {"container_processes", "gauge", "Number of processes running inside the container.",
       [](auto& u) { return whole(u.processes); }, "", ""},
      {"container_pressure_cpu_waiting_seconds_total", "counter",
       "Total time duration tasks in the container have waited due to CPU congestion.",
       waited(&usage::cpu, &pressure::some), "", ""},
      {"container_pressure_cpu_stalled_seconds_total", "counter",
       "Total time duration no tasks in the container could make progress due to CPU congestion.",
       waited(&usage::cpu, &pressure::full), "", ""},
      {"container_pressure_memory_waiting_seconds_total", "counter",
       "Total time duration tasks in the container have waited due to memory congestion.",
       waited(&usage::memory, &pressure::some), "", ""},
      {"container_pressure_memory_stalled_seconds_total", "counter",
       "Total time duration no tasks in the container could make progress due to memory congestion.",
       waited(&usage::memory, &pressure::full), "", ""},
      {"container_pressure_io_waiting_seconds_total", "counter",
       "Total time duration tasks in the container have waited due to IO congestion.",
       waited(&usage::io, &pressure::some), "", ""},
      {"container_pressure_io_stalled_seconds_total", "counter",
       "Total time duration no tasks in the container could make progress due to IO congestion.",
       waited(&usage::io, &pressure::full), "", ""},
  };
  return all;
}

template <class Stats> std::string_view id_label(const Stats& of) { return of.cgroup.empty() ? of.id : of.cgroup; }

labels labels_of(std::string_view container, std::string_view id, std::string_view image, std::string_view name,
                 const pod_stats* p) {
  return {{"container", container},
          {"id", id},
          {"image", image},
          {"name", name},
          {"namespace", p ? std::string_view(p->ns) : std::string_view()},
          {"pod", p ? std::string_view(p->name) : std::string_view()}};
}

template <class Usage> struct member_metric {
  std::string_view name, help;
  std::uint64_t Usage::* value;
};

void add_networks(exposition& out, const node_stats& n) {
  constexpr member_metric<interface_usage> columns[] = {
      {"container_network_receive_bytes_total", "Cumulative count of bytes received", &interface_usage::rx_bytes},
      {"container_network_receive_packets_total", "Cumulative count of packets received", &interface_usage::rx_packets},
      {"container_network_receive_errors_total", "Cumulative count of errors encountered while receiving",
       &interface_usage::rx_errors},
      {"container_network_receive_packets_dropped_total", "Cumulative count of packets dropped while receiving",
       &interface_usage::rx_dropped},
      {"container_network_transmit_bytes_total", "Cumulative count of bytes transmitted", &interface_usage::tx_bytes},
      {"container_network_transmit_packets_total", "Cumulative count of packets transmitted",
       &interface_usage::tx_packets},
      {"container_network_transmit_errors_total", "Cumulative count of errors encountered while transmitting",
       &interface_usage::tx_errors},
      {"container_network_transmit_packets_dropped_total", "Cumulative count of packets dropped while transmitting",
       &interface_usage::tx_dropped}};
  for (auto& c : columns) {
    out.family(c.name, "counter", c.help);
    auto add = [&](const interface_usage& i, labels by) {
      by.emplace_back("interface", i.name);
      out.add(by, whole(i.*c.value), n.sampled_us);
    };
    for (auto& i : n.machine.interfaces)
      add(i, labels_of("", "/", "", "", nullptr));
    for (auto& p : n.pods)
      for (auto& i : p.interfaces)
        add(i, labels_of("", id_label(p), "pause", p.id, &p)); // Dashboards select these series with image!="".
  }
}

void add_devices(exposition& out, const node_stats& n) {
  constexpr member_metric<device_usage> columns[] = {
      {"container_fs_reads_total", "Cumulative count of reads completed", &device_usage::reads},
      {"container_fs_writes_total", "Cumulative count of writes completed", &device_usage::writes},
      {"container_fs_reads_bytes_total", "Cumulative count of bytes read", &device_usage::read_bytes},
      {"container_fs_writes_bytes_total", "Cumulative count of bytes written", &device_usage::write_bytes}};
  for (auto& c : columns) {
    out.family(c.name, "counter", c.help);
    for (auto& p : n.pods)
      for (auto& container : p.containers)
        for (auto& d : container.now.devices) {
          auto known = n.machine.devices.find(d.device);
          const auto name = known == n.machine.devices.end() ? std::string() : "/dev/" + known->second;
          auto by = labels_of(container.name, id_label(container), container.image, container.id, &p);
          by.emplace_back("device", name);
          out.add(by, whole(d.*c.value), container.now.sampled_us);
        }
  }
}

/// What containers were given, not what they use.
void add_limits(exposition& out, const node_stats& n) {
  auto each = [&](std::string_view name, std::string_view help, auto value) {
    out.family(name, "gauge", help);
    for (auto& p : n.pods)
      for (auto& c : p.containers)
        if (auto given = value(c); given > 0)
          out.add(labels_of(c.name, id_label(c), c.image, c.id, &p), static_cast<double>(given));
  };
  each("container_spec_cpu_period", "CPU period of the container.", [](auto& c) { return c.cpu_period_us; });
  each("container_spec_cpu_quota", "CPU quota of the container.", [](auto& c) { return c.cpu_quota_us; });
  each("container_spec_cpu_shares", "CPU share of the container.", [](auto& c) { return c.cpu_shares; });
  each("container_spec_memory_limit_bytes", "Memory limit for the container.", [](auto& c) { return c.memory_limit; });
  each("container_start_time_seconds", "Start time of the container since unix epoch in seconds.",
       [](auto& c) { return static_cast<double>(c.started_us) / second_us; });
}

} // namespace

std::string resource_page(const node_stats& n) {
  exposition out;
  out.family("container_cpu_usage_seconds_total", "counter",
             "[STABLE] Cumulative cpu time consumed by the container in core-seconds");
  of_containers(out, n, cpu_seconds);
  out.family("container_memory_working_set_bytes", "gauge", "[STABLE] Current working set of the container in bytes");
  of_containers(out, n, working_set);
  out.family("container_start_time_seconds", "gauge",
             "[STABLE] Start time of the container since unix epoch in seconds");
  for (auto& p : n.pods)
    for (auto& c : p.containers)
      out.add({{"container", c.name}, {"namespace", p.ns}, {"pod", p.name}},
              static_cast<double>(c.started_us) / second_us);
  out.family("container_swap_usage_bytes", "gauge",
             "[ALPHA] Current amount of the container swap usage in bytes. Reported only on non-windows systems");
  of_containers(out, n, swapped);
  auto& m = n.machine.now;
  out.scalar("node_cpu_usage_seconds_total", "counter",
             "[STABLE] Cumulative cpu time consumed by the node in core-seconds", cpu_seconds(m), m.sampled_us);
  out.scalar("node_memory_working_set_bytes", "gauge", "[STABLE] Current working set of the node in bytes",
             working_set(m), m.sampled_us);
  out.scalar("node_swap_usage_bytes", "gauge",
             "[ALPHA] Current swap usage of the node in bytes. Reported only on non-windows systems", swapped(m),
             m.sampled_us);
  out.family("pod_cpu_usage_seconds_total", "counter",
             "[STABLE] Cumulative cpu time consumed by the pod in core-seconds");
  of_pods(out, n, cpu_seconds);
  out.family("pod_memory_working_set_bytes", "gauge", "[STABLE] Current working set of the pod in bytes");
  sums_of_pods(out, n, working_set);
  out.family("pod_swap_usage_bytes", "gauge",
             "[ALPHA] Current amount of the pod swap usage in bytes. Reported only on non-windows systems");
  sums_of_pods(out, n, swapped);
  out.scalar("resource_scrape_error", "gauge",
             "[STABLE] 1 if there was an error while getting container metrics, 0 otherwise", 0);
  return std::move(out).text();
}

std::string volumes_page(const node_stats& n) {
  constexpr member_metric<file_system> columns[] = {
      {"kubelet_volume_stats_available_bytes", "[ALPHA] Number of available bytes in the volume",
       &file_system::available_bytes},
      {"kubelet_volume_stats_capacity_bytes", "[ALPHA] Capacity in bytes of the volume", &file_system::capacity_bytes},
      {"kubelet_volume_stats_inodes", "[ALPHA] Maximum number of inodes in the volume", &file_system::inodes},
      {"kubelet_volume_stats_inodes_free", "[ALPHA] Number of free inodes in the volume", &file_system::inodes_free},
      {"kubelet_volume_stats_inodes_used", "[ALPHA] Number of used inodes in the volume", &file_system::inodes_used},
      {"kubelet_volume_stats_used_bytes", "[ALPHA] Number of used bytes in the volume", &file_system::used_bytes}};
  exposition out;
  for (auto& c : columns) {
    out.family(c.name, "gauge", c.help);
    for (auto& p : n.pods)
      for (auto& v : p.volumes)
        out.add({{"namespace", p.ns}, {"persistentvolumeclaim", v.claim}}, whole(v.disk.*c.value));
  }
  return std::move(out).text();
}

std::string cadvisor_page(const node_stats& n) {
  exposition out;
  for (auto& f : families()) {
    out.family(f.name, f.type, f.help);
    auto add = [&](const usage& u, labels by) {
      if (!f.extra_name.empty()) by.emplace_back(f.extra_name, f.extra_value);
      out.add(by, f.value(u), u.sampled_us);
    };
    add(n.machine.now, labels_of("", "/", "", "", nullptr));
    for (auto& p : n.pods) {
      if (p.whole) add(*p.whole, labels_of("", id_label(p), "", "", &p));
      for (auto& c : p.containers)
        add(c.now, labels_of(c.name, id_label(c), c.image, c.id, &p));
    }
  }
  add_networks(out, n);
  add_devices(out, n);
  add_limits(out, n);
  out.scalar("machine_cpu_cores", "gauge", "Number of logical CPU cores.",
             whole(static_cast<std::uint64_t>(n.milli_cpu / 1000)));
  out.scalar("machine_memory_bytes", "gauge", "Amount of memory installed on the machine.",
             whole(n.machine.memory_capacity));
  return std::move(out).text();
}

} // namespace troupe::policies::metrics
