#include "tools/kubectl/verbs.hpp"
#include <algorithm>
#include <thread>

// Which pod and container a command is about.
namespace troupe::tools::kubectl {

namespace {

/// Smaller is better: on a node, running, ready for long, often restarted, old.
auto usefulness(const item& pod) {
  const auto ready = pod["status.conditions"].item_with("type", "Ready");
  const bool is_ready = ready["status"] == "True";
  std::int64_t restarts = 0;
  for (const auto each : pod["status.containerStatuses"].items())
    restarts = std::max(restarts, each["restartCount"].number());
  return std::tuple(static_cast<bool>(pod["metadata.deletionTimestamp"]), pod["spec.nodeName"] == "",
                    pod["status.phase"] != "Running", !is_ready, is_ready ? ready["lastTransitionTime"].text() : "",
                    -restarts, pod["metadata.creationTimestamp"].text());
}

} // namespace

std::vector<item> pods_of(session& s, const item& what) {
  if (what.type.kind == "Pod") return {what};
  const auto selector = selector_query(what["spec.selector"]);
  if (selector.empty()) fail("cannot find the pods of {}: it has no selector", what.title());
  const auto until = in(s.flags.duration("pod-running-timeout", s.command == "logs" ? 20s : 60s));
  for (;; std::this_thread::sleep_for(200ms)) {
    auto out = select_items(s, builtin("v1", "Pod"), what.ns, selector);
    std::stable_sort(out.begin(), out.end(), [](auto& a, auto& b) { return usefulness(a) < usefulness(b); });
    if (!out.empty()) return out;
    if (std::chrono::steady_clock::now() >= until) fail("timed out waiting for the condition");
  }
}

view find_container(view pod, const std::string& name, bool status) {
  for (const std::string kind : {"container", "initContainer", "ephemeralContainer"})
    if (const auto found = pod[status ? "status." + kind + "Statuses" : "spec." + kind + "s"].item_with("name", name))
      return found;
  return {};
}

std::string container_of(session& s, const item& pod) {
  if (auto named = s.flags.text("container"); !named.empty()) return named;
  auto usual = pod["metadata.annotations"].member("kubectl.kubernetes.io/default-container").text();
  if (!usual.empty() && find_container(pod.object, usual)) return usual;
  words all;
  for (const auto each : pod["spec.containers"].items())
    all.push_back(each["name"].text());
  for (const auto each : pod["spec.ephemeralContainers"].items())
    all.push_back(each["name"].text() + " (ephem)");
  for (const auto each : pod["spec.initContainers"].items())
    all.push_back(each["name"].text() + " (init)");
  if (all.size() > 1 && !s.flags.on("quiet"))
    remark("Defaulted container {} out of: {}\n", quote(all[0]), join(all, ", "));
  return all.at(0);
}

} // namespace troupe::tools::kubectl
