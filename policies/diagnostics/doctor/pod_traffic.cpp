#include "policies/diagnostics/doctor/pod_traffic.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <limits>
#include <map>

namespace troupe::policies::doctor {

namespace {

namespace json = api::json;

constexpr const char* traffic_check = "pod-traffic";

std::string smallest_image(const json::value& node) {
  std::string out;
  auto smallest = std::numeric_limits<std::int64_t>::max();
  for (const auto& image : api::list_at(node, {"status", "images"})) {
    const auto names = api::strings_at(image, {"names"});
    if (names.empty() || api::int_at(image, {"sizeBytes"}) >= smallest) continue;
    smallest = api::int_at(image, {"sizeBytes"});
    out = names.back(); // Tags follow digests.
  }
  return out;
}

node_probe plan_probe(const json::value& node, const probe_options& options) {
  const std::string name(api::string_at(node, {"metadata", "name"}));
  const auto skip = [&](const char* reason, const char* fix) { return node_probe{name, "", reason, fix}; };
  const auto is_ready = [](const json::value& condition) {
    return api::string_at(condition, {"type"}) == "Ready" && api::string_at(condition, {"status"}) == "True";
  };
  if (api::string_at(node, {"status", "nodeInfo", "containerRuntimeVersion"}).starts_with("hollow:"))
    return skip("simulated nodes run no containers", "Add --skip pod-traffic.");
  if (std::ranges::none_of(api::list_at(node, {"status", "conditions"}), is_ready))
    return skip("the node is not Ready", "Repair the node first.");
  if (api::string_at(node, {"status", "nodeInfo", "architecture"}) != options.architecture)
    return skip("the node has another CPU architecture", "Run the command on a host with that architecture.");
  const auto image = options.image.empty() ? smallest_image(node) : options.image;
  if (image.empty())
    return skip("the node's status lists no image",
                "Set --image, or load any image with 'troupe image load' and wait until the "
                "node's status lists it.");
  return {name, image};
}

/// Each line of the output has the size of the largest packet that returned, and the MTU of the path.
findings check_sender(const node_probe& sender, const std::vector<std::string>& targets, std::vector<int>& mtus) {
  const auto lines = text::split(text::trim(sender.output), '\n');
  std::vector<std::string> unreachable, lossy;
  for (std::size_t i = 0; i < targets.size(); ++i) {
    const auto fields = text::split(lines.size() == targets.size() ? lines[i] : "", ' ');
    const auto returned = text::parse_integer<int>(fields.front()), mtu = text::parse_integer<int>(fields.back());
    if (fields.size() != 2 || !returned || !mtu)
      return {{traffic_check, verdict::skipped, fmt::format("The test pod on {} gave no valid result", sender.node),
               "Run the command again.", sender.output}};
    if (*returned == 0)
      unreachable.push_back(targets[i]);
    else if (*returned < *mtu)
      lossy.push_back(fmt::format("{} ({} bytes)", targets[i], *mtu));
    mtus.push_back(*mtu);
  }
  findings out;
  if (!unreachable.empty())
    out.push_back({traffic_check, verdict::failed,
                   fmt::format("Pods on {} get no reply from pods on {}", sender.node, text::join(unreachable, ", ")),
                   "Allow 8472/UDP between subnets, or 6441/UDP with WireGuard. Otherwise, the network must forward "
                   "packets that have pod addresses."});
  if (!lossy.empty())
    out.push_back({traffic_check, verdict::failed,
                   fmt::format("Full-size packets are lost between pods on {} and pods on {}", sender.node,
                               text::join(lossy, ", ")),
                   "Lower the MTU of the nodes' interfaces to that of the network between them, then restart the "
                   "nodes and their pods."});
  return out;
}

} // namespace

std::vector<node_probe> plan_probes(const json::array& nodes, const probe_options& options) {
  std::vector<node_probe> out;
  for (const auto& node : nodes)
    out.push_back(plan_probe(node, options));
  return out;
}

json::object probe_config_map(std::string_view binary) {
  return {{"apiVersion", "v1"},
          {"kind", "ConfigMap"},
          {"metadata", json::object{{"name", "probe"}}},
          {"binaryData", json::object{{"probe", text::encode_base64(binary)}}}};
}

json::object probe_pod(const std::string& name, const node_probe& probe, const std::vector<std::string>& targets,
                       const probe_options& options) {
  // The pod meets the restricted Pod Security Standard. Without a grace period, a lost node cannot delay its deletion.
  auto pod = json::parse(R"({"apiVersion": "v1", "kind": "Pod", "spec": {
    "restartPolicy": "Never", "terminationGracePeriodSeconds": 0, "tolerations": [{"operator": "Exists"}],
    "automountServiceAccountToken": false, "enableServiceLinks": false,
    "securityContext": {"runAsNonRoot": true, "runAsUser": 65534, "seccompProfile": {"type": "RuntimeDefault"}},
    "volumes": [{"name": "probe", "configMap": {"name": "probe", "defaultMode": 365}}],
    "containers": [{"name": "probe", "command": ["/troupe-doctor/probe"], "workingDir": "/",
      "volumeMounts": [{"name": "probe", "mountPath": "/troupe-doctor"}],
      "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}}}]}})")
                 .as_object();
  api::set_at(pod, {"metadata", "name"}, json::string(name));
  auto& spec = pod["spec"].as_object();
  spec["nodeName"] = probe.node;
  spec["activeDeadlineSeconds"] = 3 * options.timeout.count(); // The pod stops even if the command is killed.
  auto& container = spec["containers"].as_array()[0].as_object();
  container["image"] = probe.image;
  container["imagePullPolicy"] = options.image.empty() ? "Never" : "IfNotPresent";
  container["args"] = json::array(targets.begin(), targets.end());
  return pod;
}

pod_problem probe_pod_problem(const json::object& pod) {
  const auto phase = api::string_at(pod, {"status", "phase"});
  const json::object* cause = api::object_at(pod, {"status"});
  for (const auto& container : api::list_at(pod, {"status", "containerStatuses"}))
    for (const auto* state : {"waiting", "terminated"})
      if (const auto* found = api::object_at(container, {"state", state})) cause = found;
  const auto reason = cause ? api::string_at(*cause, {"reason"}) : "";
  const auto message = cause ? api::string_at(*cause, {"message"}) : "";
  return {phase == "Failed" || reason.find("Image") != std::string_view::npos,
          std::string(text::trim(fmt::format("the pod is {}: {}: {}", phase, reason, message), ": "))};
}

findings check_pod_traffic(const std::vector<node_probe>& probes) {
  if (probes.empty()) return {{traffic_check, verdict::skipped, "The cluster has no Nodes", "Add a worker."}};
  std::vector<std::string> targets;
  for (const auto& probe : probes)
    if (!probe.echo_address.empty()) targets.push_back(probe.node);
  findings out;
  std::vector<int> mtus;
  std::map<std::tuple<std::string, std::string, std::string>, std::vector<std::string>> skipped;
  for (const auto& probe : probes)
    if (probe.skipped.empty())
      append(out, check_sender(probe, targets, mtus));
    else
      skipped[{probe.skipped, probe.fix, probe.detail}].push_back(probe.node);
  if (out.empty() && !mtus.empty())
    out.push_back({traffic_check, verdict::passed,
                   fmt::format("{0} of {0} tested paths between pods carry full-size packets (lowest MTU: {1})",
                               mtus.size(), std::ranges::min(mtus))});
  for (const auto& [cause, nodes] : skipped) {
    const auto& [reason, fix, detail] = cause;
    constexpr std::size_t names_max = 10;
    const auto names = nodes.size() > names_max ? fmt::format("{} nodes", nodes.size()) : text::join(nodes, ", ");
    out.push_back({traffic_check, verdict::skipped, fmt::format("Not checked on {}: {}", names, reason), fix, detail});
  }
  return out;
}

} // namespace troupe::policies::doctor
