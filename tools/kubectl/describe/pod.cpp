#include "policies/api/cli/table_output.hpp"
#include "policies/api/quantity.hpp"
#include "tools/kubectl/describe/page.hpp"
#include <algorithm>

namespace troupe::tools::kubectl {

namespace {

std::string probe_text(view probe) {
  const auto times =
      fmt::format("delay={}s timeout={}s period={}s #success={} #failure={}", probe["initialDelaySeconds"].number(),
                  probe["timeoutSeconds"].number(), probe["periodSeconds"].number(), probe["successThreshold"].number(),
                  probe["failureThreshold"].number());
  if (probe["exec"]) return fmt::format("exec {} {}", bracketed(probe["exec.command"]), times);
  if (const auto http = probe["httpGet"])
    return fmt::format("http-get {}://{}:{}{}{} {}", lower(http["scheme"].text()), http["host"], http["port"],
                       http["path"] == "" || http["path"].text()[0] == '/' ? "" : "/", http["path"], times);
  if (const auto tcp = probe["tcpSocket"]) return fmt::format("tcp-socket {}:{} {}", tcp["host"], tcp["port"], times);
  if (const auto grpc = probe["grpc"]) return fmt::format("grpc <pod>:{} {} {}", grpc["port"], grpc["service"], times);
  return "unknown " + times;
}

void write_state(page& to, std::string_view title, view state) {
  const auto running = state["running"], ended = state["terminated"];
  to.field(2, title, running ? "Running" : ended ? "Terminated" : "Waiting");
  if (running) to.field(3, "Started", long_time(running["startedAt"]));
  to.optional(3, "Reason", state["waiting.reason"]);
  if (!ended) return;
  to.optional(3, "Reason", ended["reason"]);
  to.optional(3, "Message", ended["message"]);
  to.field(3, "Exit Code", ended["exitCode"]);
  if (ended["signal"].number() > 0) to.field(3, "Signal", ended["signal"]);
  to.field(3, "Started", long_time(ended["startedAt"]));
  to.field(3, "Finished", long_time(ended["finishedAt"]));
}

/// What a variable gets of its own pod, as far as that is known without the node.
std::string field_value(view pod, const std::string& path) {
  const auto [map, key] = cut(path, "['");
  if (!key.empty()) return pod[map].member(cut(key, "'").first).text();
  return path.starts_with("metadata.") ? pod[path].text() : "";
}

std::string resource_value(view container, view reference) {
  const auto [side, name] = cut(reference["resource"].text(), ".");
  const auto amount =
      api::quantity::parse(container["resources"][side].member(name).text("0")).value_or(api::quantity());
  auto divisor = api::quantity::parse(reference["divisor"].text("1")).value_or(api::quantity());
  if (divisor.zero()) divisor = api::quantity::from_units(1);
  if (amount.zero() && side == "limits" && (name == "cpu" || name == "memory")) return "node allocatable";
  const auto [whole, part] =
      name == "cpu" ? std::pair(amount.milli(), divisor.milli()) : std::pair(amount.value(), divisor.value());
  return std::to_string(whole / part + (whole % part != 0 ? 1 : 0));
}

void write_environment(page& to, view container, view pod) {
  if (container["envFrom"].size() != 0) to.line(2, "Environment Variables from:");
  for (const auto each : container["envFrom"].items()) {
    const auto source = each[each["secretRef"] ? "secretRef" : "configMapRef"];
    to.line(3, "{}\t{}{}\tOptional: {}", source["name"], each["secretRef"] ? "Secret" : "ConfigMap",
            each["prefix"] == "" ? "" : " with prefix '" + each["prefix"].text() + "'", source["optional"].truth());
  }
  to.line(2, "Environment:{}", container["env"].size() == 0 ? "\t<none>" : "");
  for (const auto each : container["env"].items()) {
    const auto name = each["name"], from = each["valueFrom"];
    if (const auto own = from["fieldRef"])
      to.line(3, "{}:\t{} ({}:{})", name, field_value(pod, own["fieldPath"].text()), own["apiVersion"],
              own["fieldPath"]);
    else if (const auto amount = from["resourceFieldRef"])
      to.line(3, "{}:\t{} ({})", name, resource_value(container, amount), amount["resource"]);
    else if (const auto key = from[from["secretKeyRef"] ? "secretKeyRef" : "configMapKeyRef"])
      to.line(3, "{}:\t<set to the key '{}' {} '{}'>\tOptional: {}", name, key["key"],
              from["secretKeyRef"] ? "in secret" : "of config map", key["name"], key["optional"].truth());
    else
      to.field(3, name.text(), replace_all(each["value"].text(), "\n", "\n      \t"));
  }
}

void write_mounts(page& to, view container) {
  const auto sorted = [&](const char* list, const char* by) {
    auto out = container[list].items();
    std::stable_sort(out.begin(), out.end(), [&](view a, view b) { return a[by].text() < b[by].text(); });
    return out;
  };
  to.line(2, "Mounts:{}", container["volumeMounts"].size() == 0 ? "\t<none>" : "");
  for (const auto each : sorted("volumeMounts", "mountPath"))
    to.line(3, "{} from {} ({}{})", each["mountPath"], each["name"], each["readOnly"].truth() ? "ro" : "rw",
            each["subPath"] == "" ? "" : ",path=" + quote(each["subPath"].text()));
  if (container["volumeDevices"].size() != 0) to.line(2, "Devices:");
  for (const auto each : sorted("volumeDevices", "devicePath"))
    to.line(3, "{} from {}", each["devicePath"], each["name"]);
}

void write_seccomp(page& to, int level, view profile) {
  to.optional(level, "SeccompProfile", profile["type"]);
  to.optional(level, "LocalhostProfile", profile["localhostProfile"]);
}

void write_container(page& to, view container, view status, view pod) {
  if (status) to.field(2, "Container ID", status["containerID"]);
  to.field(2, "Image", container["image"]);
  if (status) to.field(2, "Image ID", status["imageID"]);
  for (const auto& [title, member] : {std::pair("Port", "containerPort"), {"Host Port", "hostPort"}}) {
    words ports;
    for (const auto each : container["ports"].items())
      ports.push_back(fmt::format("{}/{}", each[member].number(), each["protocol"]));
    to.line(2, "{}{}:\t{}", title, ports.size() > 1 ? "s" : "", or_else(join(ports, ", "), "<none>"));
  }
  write_seccomp(to, 2, container["securityContext.seccompProfile"]);
  for (const auto& [title, member] : {std::pair("Command", "command"), {"Args", "args"}}) {
    if (container[member].size() != 0) to.line(2, "{}:", title);
    for (const auto& word : container[member].texts())
      to.line(3, "{}", replace_all(word, "\n", "\n      "));
  }
  if (status) {
    write_state(to, "State", status["state"]);
    if (status["lastState.terminated"]) write_state(to, "Last State", status["lastState"]);
    to.field(2, "Ready", status["ready"].truth() ? "True" : "False");
    to.field(2, "Restart Count", status["restartCount"].text("0"));
  }
  for (const std::string side : {"Limits", "Requests"}) {
    if (container["resources"][lower(side)].size() != 0) to.line(2, "{}:", side);
    for (const auto& [name, amount] : container["resources"][lower(side)].members())
      to.field(3, name, amount);
  }
  for (const std::string kind : {"Liveness", "Readiness", "Startup"})
    if (const auto probe = container[lower(kind) + "Probe"]) to.field(2, kind, probe_text(probe));
  write_environment(to, container, pod);
  write_mounts(to, container);
}

/// `pod` is missing for a template.
void write_containers(page& to, view spec, view pod) {
  for (const auto& [title, kind] : {std::pair<const char*, std::string>("Init Containers", "initContainer"),
                                    {"Containers", "container"},
                                    {"Ephemeral Containers", "ephemeralContainer"}}) {
    if (spec[kind + "s"].size() != 0) to.line(pod ? 0 : 1, "{}:", title);
    for (const auto each : spec[kind + "s"].items()) {
      to.line(1, "{}{}:", pod ? "" : " ", each["name"]);
      write_container(to, each, pod["status"][kind + "Statuses"].item_with("name", each["name"].text()), pod);
    }
  }
}

void write_placement(page& to, int level, view spec) {
  to.list(level, "Node-Selectors", pair_lines(spec["nodeSelector"]));
  auto tolerations = spec["tolerations"].items();
  std::stable_sort(tolerations.begin(), tolerations.end(),
                   [](view a, view b) { return a["key"].text() < b["key"].text(); });
  words lines;
  for (const auto each : tolerations) {
    auto text = each["key"].text() + (each["value"] == "" ? "" : "=" + each["value"].text()) +
                (each["effect"] == "" ? "" : ":" + each["effect"].text());
    if (each["operator"] == "Exists" && each["value"] == "") text += text.empty() ? "op=Exists" : " op=Exists";
    lines.push_back(each["tolerationSeconds"] ? fmt::format("{} for {}s", text, each["tolerationSeconds"]) : text);
  }
  to.list(level, "Tolerations", lines);
}

void write_spread(page& to, int level, view spec) {
  words lines;
  for (const auto each : spec["topologySpreadConstraints"].items())
    lines.push_back(fmt::format(
        "{}:{} when max skew {} is exceeded{}", each["topologyKey"], each["whenUnsatisfiable"], each["maxSkew"],
        each["labelSelector"] ? " for selector " + selector_or(each["labelSelector"], "") : ""));
  std::sort(lines.begin(), lines.end());
  if (!lines.empty()) to.list(level, "Topology Spread Constraints", lines);
}

void write_pod_conditions(page& to, const item& what) {
  if (what["spec.readinessGates"].size() != 0) to.line(0, "Readiness Gates:\n  Type\tStatus");
  for (const auto gate : what["spec.readinessGates"].items())
    to.line(1, "{} \t{} ", gate["conditionType"],
            what["status.conditions"].item_with("type", gate["conditionType"].text())["status"].text("<none>"));
  if (what["status.conditions"].size() != 0) to.line(0, "Conditions:\n  Type\tStatus");
  for (const auto each : what["status.conditions"].items())
    to.line(1, "{} \t{} ", each["type"], each["status"]);
}

} // namespace

void write_template(page& to, view pod) {
  const auto spec = pod["spec"];
  to.line(0, "Pod Template:");
  to.marks(1, pod["metadata"]);
  to.optional(1, "Service Account", spec["serviceAccountName"]);
  write_containers(to, spec, {});
  write_volumes(to, spec["volumes"], "  ");
  write_spread(to, 1, spec);
  to.optional(1, "Priority Class Name", spec["priorityClassName"]);
  write_placement(to, 1, spec);
}

void describe_pod(page& to, session&, const item& what) {
  const auto spec = what["spec"], status = what["status"];
  to.names(what.object);
  to.optional(0, "Priority", spec["priority"]);
  to.optional(0, "Priority Class Name", spec["priorityClassName"]);
  to.optional(0, "Runtime Class Name", spec["runtimeClassName"]);
  to.optional(0, "Service Account", spec["serviceAccountName"]);
  to.field(0, "Node", spec["nodeName"] == "" ? "<none>" : fmt::format("{}/{}", spec["nodeName"], status["hostIP"]));
  if (status["startTime"]) to.field(0, "Start Time", long_time(status["startTime"]));
  to.marks(0, what["metadata"]);
  if (what["metadata.deletionTimestamp"] && status["phase"] != "Succeeded" && status["phase"] != "Failed")
    to.line(0, "Status:\tTerminating (lasts {})\nTermination Grace Period:\t{}s",
            age_of(what["metadata.deletionTimestamp"], now()), what["metadata.deletionGracePeriodSeconds"].number());
  else
    to.field(0, "Status", status["phase"]);
  to.optional(0, "Reason", status["reason"]);
  to.optional(0, "Message", status["message"]);
  write_seccomp(to, 0, spec["securityContext.seccompProfile"]);
  to.field(0, "IP", status["podIP"]);
  to.line(0, "IPs:{}", status["podIPs"].size() == 0 ? "\t<none>" : "");
  for (const auto each : status["podIPs"].items())
    to.field(1, "IP", each["ip"]);
  to.controller(what.object);
  to.optional(0, "NominatedNodeName", status["nominatedNodeName"]);
  write_containers(to, spec, what.object);
  write_pod_conditions(to, what);
  write_volumes(to, spec["volumes"], "");
  to.field(0, "QoS Class", status["qosClass"]);
  write_placement(to, 0, spec);
  write_spread(to, 0, spec);
}

} // namespace troupe::tools::kubectl
