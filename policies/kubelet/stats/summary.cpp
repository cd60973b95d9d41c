#include "policies/kubelet/stats/summary.hpp"
#include "policies/api/time.hpp"

namespace troupe::policies::metrics {

namespace {

namespace json = api::json;

std::string time_text(std::int64_t us) { return api::format_time(api::time_point(api::duration(us))); }

json::object stall_document(const stall& s) {
  constexpr std::uint64_t us_to_ns = 1000;
  return {{"total", s.total_us * us_to_ns}, {"avg10", s.avg10}, {"avg60", s.avg60}, {"avg300", s.avg300}};
}

void add_pressure(json::object& out, const pressure& p) {
  if (p.known) out["psi"] = {{"full", stall_document(p.full)}, {"some", stall_document(p.some)}};
}

json::object cpu_document(const usage& u, const std::optional<cpu_rates::rate>& now) {
  json::object out{{"time", time_text(u.sampled_us)}};
  if (now) out["usageNanoCores"] = now->nano_cores;
  out["usageCoreNanoSeconds"] = u.cpu_ns;
  add_pressure(out, u.cpu);
  return out;
}

/// `limit`: 0 if there is none, and then nobody can say what is left.
json::object memory_document(const usage& u, std::uint64_t limit) {
  json::object out{{"time", time_text(u.sampled_us)}};
  if (limit > 0) out["availableBytes"] = limit - std::min(limit, u.working_set_bytes);
  out["usageBytes"] = u.memory_bytes;
  out["workingSetBytes"] = u.working_set_bytes;
  out["rssBytes"] = u.rss_bytes;
  out["pageFaults"] = u.page_faults;
  out["majorPageFaults"] = u.major_page_faults;
  add_pressure(out, u.memory);
  return out;
}

json::object io_document(const usage& u) {
  json::object out{{"time", time_text(u.sampled_us)}};
  add_pressure(out, u.io);
  return out;
}

json::object interface_document(const interface_usage& i) {
  return {{"name", i.name},
          {"rxBytes", i.rx_bytes},
          {"rxErrors", i.rx_errors},
          {"txBytes", i.tx_bytes},
          {"txErrors", i.tx_errors}};
}

/// The first interface stands for the whole, all are listed behind it.
void add_network(json::object& to, std::int64_t at, const std::vector<interface_usage>& all) {
  if (all.empty()) return;
  json::object out{{"time", time_text(at)}};
  for (auto& member : interface_document(all.front()))
    out.insert(member);
  json::array list;
  for (auto& i : all)
    list.push_back(interface_document(i));
  out["interfaces"] = std::move(list);
  to["network"] = std::move(out);
}

json::object disk_document(std::int64_t at, const file_system& f) {
  return {{"time", time_text(at)},      {"availableBytes", f.available_bytes}, {"capacityBytes", f.capacity_bytes},
          {"usedBytes", f.used_bytes},  {"inodesFree", f.inodes_free},         {"inodes", f.inodes},
          {"inodesUsed", f.inodes_used}};
}

json::object node_document(const node_stats& n, bool brief) {
  auto& m = n.machine;
  json::object out{{"nodeName", n.name},
                   {"startTime", time_text(m.boot_us)},
                   {"cpu", cpu_document(m.now, n.cpu)},
                   {"memory", memory_document(m.now, m.memory_capacity)}};
  if (brief) return out;
  if (m.now.io.known) out["io"] = io_document(m.now);
  add_network(out, n.sampled_us, m.interfaces);
  if (m.disk.capacity_bytes > 0) out["fs"] = disk_document(n.sampled_us, m.disk);
  if (n.images) {
    auto images = disk_document(n.sampled_us, *n.images);
    out["runtime"] = {{"imageFs", images}, {"containerFs", images}};
  }
  if (m.processes_max > 0)
    out["rlimit"] = {{"time", time_text(n.sampled_us)}, {"maxpid", m.processes_max}, {"curproc", m.now.processes}};
  out["swap"] = {{"time", time_text(n.sampled_us)},
                 {"swapAvailableBytes", m.swap_capacity - m.now.swap_bytes},
                 {"swapUsageBytes", m.now.swap_bytes}};
  return out;
}

json::object container_document(const container_stats& c, bool brief) {
  json::object out{{"name", c.name},
                   {"startTime", time_text(c.started_us)},
                   {"cpu", cpu_document(c.now, c.cpu)},
                   {"memory", memory_document(c.now, static_cast<std::uint64_t>(c.memory_limit))}};
  if (brief) return out;
  if (c.now.io.known) out["io"] = io_document(c.now);
  out["swap"] = {{"time", time_text(c.now.sampled_us)}, {"swapUsageBytes", c.now.swap_bytes}};
  return out;
}

json::array volume_documents(const pod_stats& p, std::int64_t at) {
  json::array out;
  for (auto& v : p.volumes) {
    auto volume = disk_document(at, v.disk);
    volume["name"] = v.name;
    volume["pvcRef"] = {{"name", v.claim}, {"namespace", p.ns}};
    out.push_back(std::move(volume));
  }
  return out;
}

json::object pod_document(const pod_stats& p, std::int64_t at, bool brief) {
  json::array containers;
  for (auto& c : p.containers)
    containers.push_back(container_document(c, brief));
  json::object out{{"podRef", {{"name", p.name}, {"namespace", p.ns}, {"uid", p.uid}}},
                   {"startTime", time_text(p.started_us)},
                   {"containers", std::move(containers)}};
  if (!p.whole) return out;
  out["cpu"] = cpu_document(*p.whole, p.cpu);
  out["memory"] = memory_document(*p.whole, 0);
  if (brief) return out;
  if (p.whole->io.known) out["io"] = io_document(*p.whole);
  add_network(out, at, p.interfaces);
  if (!p.volumes.empty()) out["volume"] = volume_documents(p, at);
  out["process_stats"] = {{"process_count", p.whole->processes}};
  out["swap"] = {{"time", time_text(p.whole->sampled_us)}, {"swapUsageBytes", p.whole->swap_bytes}};
  return out;
}

} // namespace

json::object summary(const node_stats& n, bool only_cpu_and_memory) {
  json::array pods;
  for (auto& p : n.pods)
    pods.push_back(pod_document(p, n.sampled_us, only_cpu_and_memory));
  return {{"node", node_document(n, only_cpu_and_memory)}, {"pods", std::move(pods)}};
}

} // namespace troupe::policies::metrics
