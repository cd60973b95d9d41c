#include "policies/api/quantity.hpp"
#include "tools/kubectl/verbs.hpp"
#include <algorithm>

namespace troupe::tools::kubectl {

namespace {

struct resource_use {
  api::quantity cpu, memory;

  void add(view list) {
    cpu += api::quantity::parse(list["cpu"].text()).value_or(api::quantity());
    memory += api::quantity::parse(list["memory"].text()).value_or(api::quantity());
  }
  [[nodiscard]] std::string cpu_cell() const { return fmt::format("{}m\t", cpu.milli()); }
  [[nodiscard]] std::string memory_cell() const { return fmt::format("{}Mi\t", memory.value() >> 20); }
};

resource_use use_of(view metrics) {
  resource_use out;
  out.add(metrics["usage"]);
  for (const auto each : metrics["containers"].items())
    out.add(each["usage"]);
  return out;
}

std::vector<item> sorted_metrics(session& s, const std::string& plural) {
  const auto order = s.flags.text("sort-by");
  if (!contains({"", "cpu", "memory"}, order)) fail("--sort-by accepts only cpu or memory");
  if (s.flags.operands.size() > 1) s.misuse("at most one NAME is allowed");
  if (!s.flags.operands.empty() && s.flags.given("selector")) fail("only one of NAME or selector can be provided");
  const auto* kind = plural == "pods" ? "PodMetrics" : "NodeMetrics";
  auto type = s.type_of("metrics.k8s.io/v1", kind);
  if (!type) type = s.type_of("metrics.k8s.io/v1beta1", kind);
  if (!type) fail("Metrics API not available");
  std::vector<item> out(1, item{*type, s.scope(), join(s.flags.operands, "")});
  if (out[0].name.empty())
    out = list_items(s, *type, list_path(s, out[0]));
  else
    out[0].object = s.server().get(out[0].path());
  std::sort(out.begin(), out.end(), [&](const item& a, const item& b) {
    if (order.empty()) return std::tie(a.ns, a.name) < std::tie(b.ns, b.name);
    return order == "cpu" ? use_of(a.object).cpu > use_of(b.object).cpu
                          : use_of(a.object).memory > use_of(b.object).memory;
  });
  return out;
}

void top_nodes(session& s) {
  const auto metrics = sorted_metrics(s, "nodes");
  if (metrics.empty()) fail("metrics not available yet");
  std::map<std::string, resource_use> room;
  for (const auto& node : select_items(s, builtin("v1", "Node", false), "", s.flags.text("selector"),
                                       s.flags.operands.empty() ? "" : "metadata.name=" + s.flags.operands[0]))
    room[node.name].add(node[s.flags.on("show-capacity") ? "status.capacity" : "status.allocatable"]);
  const auto share = [](const api::quantity& used, const api::quantity& of) {
    return of.zero() ? "<unknown>\t"
                     : fmt::format("{}%\t", static_cast<int>(static_cast<double>(used.milli()) /
                                                             static_cast<double>(of.milli()) * 100));
  };
  std::string lines = s.flags.on("no-headers") ? "" : "NAME\tCPU(cores)\tCPU(%)\tMEMORY(bytes)\tMEMORY(%)\t\n";
  for (const auto& each : metrics) {
    const auto used = use_of(each.object), all = room[each.name];
    lines += each.name + "\t" + used.cpu_cell() + share(used.cpu, all.cpu) + used.memory_cell() +
             share(used.memory, all.memory) + "\n";
    room.erase(each.name);
  }
  for (const auto& silent : room)
    lines += silent.first + "\t<unknown>\t<unknown>\t<unknown>\t<unknown>\t\n";
  print_table(lines);
}

void top_pods(session& s) {
  const auto metrics = sorted_metrics(s, "pods");
  if (metrics.empty()) return tell_nothing_found(s.scope());
  const bool everywhere = s.flags.on("all-namespaces"), containers = s.flags.on("containers");
  std::string lines = s.flags.on("no-headers")
                          ? ""
                          : fmt::format("{}{}NAME\tCPU(cores)\tMEMORY(bytes)\t\n", everywhere ? "NAMESPACE\t" : "",
                                        containers ? "POD\t" : "");
  resource_use sum;
  for (const auto& pod : metrics) {
    const auto head = (everywhere ? pod.ns + "\t" : "") + pod.name + "\t";
    auto parts = pod["containers"].items();
    std::sort(parts.begin(), parts.end(), [](view a, view b) { return a["name"].text() < b["name"].text(); });
    for (const auto each : parts) {
      sum.add(each["usage"]);
      if (containers)
        lines += head + each["name"].text() + "\t" + use_of(each).cpu_cell() + use_of(each).memory_cell() + "\n";
    }
    if (!containers) lines += head + use_of(pod.object).cpu_cell() + use_of(pod.object).memory_cell() + "\n";
  }
  const std::string indent(1U + (everywhere ? 1U : 0U) + (containers ? 1U : 0U), '\t');
  if (s.flags.on("sum"))
    lines += indent + "________\t________\t\n" + indent + sum.cpu_cell() + sum.memory_cell() + "\n";
  print_table(lines);
}

} // namespace

void add_top(commands& to) {
  to.push_back({"top", "COMMAND", "Show CPU and memory usage", "nodes\npods", ""});
  to.push_back({"top node|nodes|no", "[NAME]", "Show the CPU and memory usage of nodes", "--sort-by=cpu",
                "no-headers selector show-capacity sort-by", top_nodes});
  to.push_back({"top pod|pods|po", "[NAME]", "Show the CPU and memory usage of pods",
                "-A --sort-by=memory\nweb-1 --containers",
                "all-namespaces containers#top field-selector no-headers selector sort-by sum", top_pods});
}

} // namespace troupe::tools::kubectl
