#include "tools/kubectl/verbs.hpp"

// `run` and `expose`.
namespace troupe::tools::kubectl {

namespace {

json::value container_to_run(session& s) {
  const auto& line = s.flags;
  json::value out = json::object{{"name", line.operands[0]}, {"image", line.text("image")}};
  if (!line.after_dash.empty()) place(out, line.on("command") ? "command" : "args") = array_of(line.after_dash);
  if (line.given("port"))
    array_place(out, "ports").push_back(json::object{{"containerPort", number_or_name(line.text("port"))}});
  for (const auto& each : line.all("env")) {
    if (!has(each, "=") || each[0] == '=') fail("invalid env: {}", each);
    array_place(out, "env").push_back(json::object{{"name", cut(each, "=").first}, {"value", cut(each, "=").second}});
  }
  object_place(out, "resources");
  if (line.given("image-pull-policy")) place(out, "imagePullPolicy") = line.text("image-pull-policy");
  if (line.on("privileged")) place(out, "securityContext.privileged") = true;
  if (line.on("stdin")) place(out, "stdin") = true;
  if (line.on("stdin") && !line.on("leave-stdin-open")) place(out, "stdinOnce") = true;
  if (line.on("tty")) place(out, "tty") = true;
  return out;
}

void check_run_flags(session& s, bool attach) {
  auto& line = s.flags;
  if (line.operands.empty()) s.misuse("NAME is required for run");
  line.after_dash.insert(line.after_dash.begin(), line.operands.begin() + 1, line.operands.end());
  line.operands.resize(1);
  if (line.text("image").empty()) fail("required flag(s) \"image\" not set");
  check_image(line.text("image"));
  if (line.on("tty") && !line.on("stdin")) s.misuse("-i/--stdin is required for containers with -t/--tty=true");
  if (line.on("expose") && !line.given("port")) s.misuse("--port must be set when exposing a service");
  if (!contains({"Always", "OnFailure", "Never"}, line.text("restart", "Always")))
    s.misuse("invalid restart policy: " + line.text("restart"));
  if (line.on("rm") && !attach) s.misuse("--rm should only be used for attached containers");
  if (attach && s.dry() != dry_run::none)
    s.misuse("--dry-run=[server|client] can't be used with attached containers options (--attach, --stdin, or --tty)");
}

/// Ends as the container has, if it is not to start again.
void follow_to_end(session& s, item& pod) {
  const auto name = pod["spec.containers"].item(0)["name"].text();
  attach_when_started(s, pod, name);
  if (pod["spec.restartPolicy"] == "Always" || s.flags.on("leave-stdin-open")) return;
  wait_until(s, pod, never, [&](view object) {
    if (!object) fail("pod {} was deleted", quote(pod.name));
    pod.object = json::value(object.value());
    return object["status.phase"] == "Succeeded" || object["status.phase"] == "Failed";
  });
  if (pod["status.phase"] == "Succeeded") return;
  const auto end = find_container(pod.object, name, true)["state.terminated"];
  if (end["exitCode"].number() == 0) fail("pod {}/{} failed with unknown exit code", pod.ns, pod.name);
  throw failure::verbatim(fmt::format("pod {}/{} terminated ({})\n{}", pod.ns, pod.name, end["reason"], end["message"]),
                          static_cast<int>(end["exitCode"].number()));
}

void run_pod(session& s) {
  const bool attach = s.flags.on("attach", s.flags.on("stdin"));
  check_run_flags(s, attach);
  auto made = new_object(s, "v1", "Pod");
  const auto labels =
      map_of(s.flags.given("labels") ? s.flags.all("labels") : words(1, "run=" + s.flags.operands[0]), "label");
  place(made, "metadata.labels") = labels;
  if (s.flags.given("annotations"))
    place(made, "metadata.annotations") = map_of(s.flags.all("annotations"), "annotation");
  array_place(made, "spec.containers").push_back(container_to_run(s));
  place(made, "spec.restartPolicy") = s.flags.text("restart", "Always");
  place(made, "spec.dnsPolicy") = "ClusterFirst";
  object_place(made, "status");
  std::vector<item> created(1, create_generated(s, overridden(s, made), "kubectl-run", true));
  printer out(s);
  out.struct_order = true;
  if (s.flags.on("expose")) {
    auto service = new_object(s, "v1", "Service");
    const auto port = number_or_name(s.flags.text("port"));
    if (s.flags.given("labels")) place(service, "metadata.labels") = labels;
    array_place(service, "spec.ports")
        .push_back(json::object{{"protocol", "TCP"}, {"port", port}, {"targetPort", port}});
    place(service, "spec.selector") = labels;
    object_place(service, "status.loadBalancer");
    created.push_back(create_generated(s, service, "kubectl-run", true));
    out.print(created.back().object, "created");
  }
  if (!attach) return out.print(created[0].object, "created");
  try {
    follow_to_end(s, created[0]);
  } catch (const failure& why) {
    s.failures.push_back(why);
  }
  if (!s.flags.on("rm")) return;
  for (const auto& each : created) {
    delete_item(s, each);
    if (!s.flags.on("quiet")) tell_deleted(s, each);
  }
}

json::array ports_to_expose(session& s, const item& what) {
  std::vector<std::pair<std::string, std::string>> found; // Number and protocol.
  for (const auto each : what["spec.ports"].items())
    found.emplace_back(each["port"].text(), each["protocol"].text("TCP"));
  if (what.type.kind != "Service")
    for (const auto container : what[pod_spec_path(what)]["containers"].items())
      for (const auto each : container["ports"].items())
        found.emplace_back(each["containerPort"].text(), each["protocol"].text("TCP"));
  if (s.flags.given("port")) {
    std::erase_if(found, [&](const auto& each) { return each.first != s.flags.text("port"); });
    if (found.empty()) found.emplace_back(s.flags.text("port"), "TCP");
  }
  if (found.empty() && s.flags.text("cluster-ip") != "None")
    s.misuse("couldn't find port via --port flag or introspection");
  json::array out;
  for (const auto& [port, protocol] : found) {
    json::object entry;
    if (found.size() > 1) entry["name"] = fmt::format("port-{}", out.size() + 1);
    entry["protocol"] = s.flags.text("protocol", protocol);
    entry["port"] = number_or_name(port);
    entry["targetPort"] = number_or_name(s.flags.text("target-port", port));
    out.push_back(std::move(entry));
  }
  return out;
}

json::value selector_to_expose(session& s, const item& what) {
  const auto own = what[what.type.kind == "Pod"   ? "metadata.labels"
                        : what.type.group.empty() ? "spec.selector"
                                                  : "spec.selector.matchLabels"];
  std::string reason;
  if (what["spec.selector.matchExpressions"].size() != 0)
    reason = "a Service cannot use the matchExpressions of the selector";
  else if (own.size() == 0 && what.type.kind == "Pod")
    reason = "the pod has no labels and cannot be exposed";
  else if (own.size() == 0)
    reason = "invalid " + lower(what.type.kind) + ": no selectors, therefore cannot be exposed";
  if (!reason.empty()) s.misuse("couldn't retrieve selectors via --selector flag or introspection: " + reason);
  return own.value();
}

void run_expose(session& s) {
  const auto selector = map_of(split(s.flags.text("selector"), ','), "selector");
  s.flags.set("selector", ""); // Here it selects the pods of the Service, not the objects to expose.
  for (const auto& each : given_items(s, s.flags.operands)) {
    if (!contains({"Pod", "Service", "ReplicationController", "Deployment", "ReplicaSet"}, each.type.kind))
      fail("cannot expose a {}{}", each.type.kind, each.type.group.empty() ? "" : "." + each.type.group);
    s.flags.operands.assign(1, s.flags.text("name", each.name.substr(0, 63)));
    auto made = new_object(s, "v1", "Service");
    if (!s.offline()) place(made, "metadata.namespace") = each.ns;
    if (s.flags.given("labels"))
      place(made, "metadata.labels") = map_of(s.flags.all("labels"), "label");
    else if (each["metadata.labels"])
      place(made, "metadata.labels") = each["metadata.labels"].value();
    if (auto ports = ports_to_expose(s, each); !ports.empty()) place(made, "spec.ports") = std::move(ports);
    place(made, "spec.selector") = selector.empty() ? selector_to_expose(s, each) : json::value(selector);
    for (const auto& [name, field] : {std::pair("cluster-ip", "spec.clusterIP"),
                                      {"type", "spec.type"},
                                      {"session-affinity", "spec.sessionAffinity"},
                                      {"load-balancer-ip", "spec.loadBalancerIP"}})
      if (s.flags.given(name)) place(made, field) = s.flags.text(name);
    if (s.flags.given("external-ip")) place(made, "spec.externalIPs") = array_of(s.flags.all("external-ip"));
    object_place(made, "status.loadBalancer");
    s.attempt([&] { create_generated(s, overridden(s, made), "kubectl-expose"); });
  }
}

} // namespace

void add_run(commands& to) {
  to.push_back({"run", "NAME [-- ARGUMENT...]", "Run an image in a new pod",
                "web --image=nginx --port=80\nshell --image=busybox -it --rm --restart=Never -- sh",
                "@write @removal @terminal annotations attach command env expose image image-pull-policy labels "
                "leave-stdin-open "
                "override-type overrides port privileged record restart rm save-config",
                run_pod});
  to.push_back(
      {"expose", "TYPE NAME | TYPE/NAME", "Create a Service for a workload or pod",
       "deploy web --port=80 --target-port=8080\npod web-1 --type=NodePort --name=front",
       "@write @files cluster-ip external-ip labels load-balancer-ip name override-type overrides port protocol "
       "record save-config selector#pods session-affinity target-port type",
       run_expose});
}

} // namespace troupe::tools::kubectl
