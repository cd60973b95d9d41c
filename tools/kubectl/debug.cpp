#include "policies/api/cli/manifests.hpp"
#include "policies/api/cli/three_way.hpp"
#include "tools/kubectl/verbs.hpp"

namespace troupe::tools::kubectl {

namespace {

std::string profile_of(const session& s) { return s.flags.text("profile", "general"); }

void apply_profile(const session& s, json::value& container, bool on_node) {
  const auto profile = profile_of(s);
  if (profile == "baseline") erase(container, "securityContext");
  if (profile == "general" && !on_node)
    array_place(container, "securityContext.capabilities.add").emplace_back("SYS_PTRACE");
  if (profile == "netadmin")
    for (const auto* capability : {"NET_ADMIN", "NET_RAW"})
      array_place(container, "securityContext.capabilities.add").emplace_back(capability);
  if (profile == "sysadmin") place(container, "securityContext.privileged") = true;
  if (profile == "restricted")
    place(container, "securityContext") = parse_json(R"({"runAsNonRoot":true,"allowPrivilegeEscalation":false,
        "capabilities":{"drop":["ALL"]},"seccompProfile":{"type":"RuntimeDefault"}})");
}

void apply_custom_profile(const session& s, json::value& container) {
  auto custom = read_document(read_file(s.flags.text("custom")));
  if (!custom.is_object()) fail("{} does not contain a container spec", s.flags.text("custom"));
  for (const auto* field : {"name", "command", "image", "lifecycle", "volumeDevices"})
    if (view(custom)[field])
      fail("name, command, image, lifecycle and volume devices are not modifiable via custom profile");
  place(custom, "name") = view(container)["name"].text();
  // A strategic merge needs the type of a whole object.
  json::value pod = json::object{{"apiVersion", "v1"}, {"kind", "Pod"}}, patch;
  array_place(pod, "spec.containers").push_back(container);
  array_place(patch, "spec.containers").push_back(std::move(custom));
  pod = patched(pod, patch, "strategic");
  container = view(pod)["spec.containers"].item(0).value();
}

void warn_about_user(const item& pod, view container) {
  const auto security = container["securityContext"];
  if (pod["spec.securityContext.runAsUser"].number() != 0 && security["runAsUser"].number(-1) != 0 &&
      (security["privileged"].truth() || security["capabilities.add"].size() != 0))
    write_err("Warning: Non-root user is configured for the entire target Pod, and some capabilities granted by debug "
              "profile may not work. Please consider using \"--custom\" with a custom profile that specifies "
              "\"securityContext.runAsUser: 0\".\n");
}

void fill_debugger(session& s, json::value& container, bool on_node) {
  if (s.flags.given("image")) place(container, "image") = s.flags.text("image");
  if (!view(container)["image"]) fail("you must specify --image when creating a new container");
  if (!s.flags.after_dash.empty()) {
    erase(container, "args");
    place(container, s.flags.on("arguments-only") ? "args" : "command") = array_of(s.flags.after_dash);
  }
  for (const auto& each : map_of(s.flags.all("env"), "variable"))
    array_place(container, "env").push_back(json::object{{"name", each.key()}, {"value", each.value()}});
  if (s.flags.given("image-pull-policy")) place(container, "imagePullPolicy") = s.flags.text("image-pull-policy");
  place(container, "stdin") = s.flags.on("stdin");
  place(container, "tty") = s.flags.on("tty");
  apply_profile(s, container, on_node);
  if (s.flags.given("custom")) apply_custom_profile(s, container);
}

std::string debugger_name(session& s) {
  if (s.flags.given("container")) return s.flags.text("container");
  auto out = "debugger-" + random_suffix();
  if (!s.flags.on("quiet")) remark("Defaulting debug container name to {}.\n", out);
  return out;
}

item create_debug_pod(session& s, const std::string& ns, json::value pod) {
  place(pod, "apiVersion") = "v1";
  place(pod, "kind") = "Pod";
  item out{builtin("v1", "Pod"), ns, view(pod)["metadata.name"].text()};
  out.object = s.server().send("POST", out.type.path(ns), pod);
  return out;
}

// Each of the three ways leaves the pod to attach to in `what`, and gives the container.
std::string debug_in_place(session& s, item& what) {
  if (s.flags.given("target") && !s.flags.on("quiet"))
    say("Targeting container {}. If you don't see processes from this container it may be because the container "
        "runtime "
        "doesn't support this feature.\n",
        quote(s.flags.text("target")));
  const auto name = debugger_name(s);
  if (find_container(what.object, name)) fail("pod {} already has a container named {}", what.name, quote(name));
  auto wanted = what.object;
  auto& container = array_place(wanted, "spec.ephemeralContainers").emplace_back(json::object{{"name", name}});
  fill_debugger(s, container, false);
  warn_about_user(what, container);
  if (s.flags.given("target")) place(container, "targetContainerName") = s.flags.text("target");
  // The patch includes the order of the list; without it, the server puts the new container first.
  const auto patch = three_way_patch(what.object, wanted, what.object);
  s.server().call({"PATCH", what.path("ephemeralcontainers"), go_json(patch.body), patch.content_type()});
  return name;
}

std::string debug_copy(session& s, item& what) {
  json::value copy = json::object{{"spec", what["spec"].value()}};
  place(copy, "metadata.name") = s.flags.text("copy-to");
  erase(copy, "spec.ephemeralContainers");
  if (!s.flags.on("same-node")) erase(copy, "spec.nodeName");
  // The legacy profile ignores the --keep-* flags: it removes the labels and nothing else.
  const bool legacy = profile_of(s) == "legacy";
  if (s.flags.given("share-processes") || (!legacy && !what["spec.shareProcessNamespace"]))
    place(copy, "spec.shareProcessNamespace") = s.flags.on("share-processes", true);
  if (!legacy && s.flags.on("keep-labels")) place(copy, "metadata.labels") = what["metadata.labels"].value();
  if (legacy || s.flags.on("keep-annotations"))
    place(copy, "metadata.annotations") = what["metadata.annotations"].value();
  if (!legacy && !s.flags.on("keep-init-containers", true)) erase(copy, "spec.initContainers");
  auto& containers = array_place(copy, "spec.containers");
  const json::value images = map_of(s.flags.all("set-image"), "image");
  const bool adds = s.flags.given("image") || s.flags.given("container");
  if (!adds && (!s.flags.after_dash.empty() || s.flags.on("stdin") || view(images).size() == 0))
    fail("you must specify --image, --set-image or an existing container");
  const auto name = adds ? debugger_name(s) : "";
  if (adds && !what["spec.containers"].item_with("name", name)) containers.push_back(json::object{{"name", name}});
  for (auto& each : containers) {
    const auto own = view(each)["name"].text();
    if (const auto image = view(images).member(view(images).member(own) ? own : "*"); image && view(each)["image"])
      place(each, "image") = image.value();
    for (const std::string probe : {"liveness", "readiness", "startup"})
      if (!legacy && !s.flags.on("keep-" + probe)) erase(each, probe + "Probe");
    if (own != name) continue;
    fill_debugger(s, each, false);
    warn_about_user(what, each);
  }
  auto made = create_debug_pod(s, what.ns, copy);
  if (s.flags.on("replace")) delete_item(s, what);
  what = std::move(made);
  return name;
}

std::string debug_node(session& s, item& what) {
  const auto name = s.flags.text("container", "debugger"), profile = profile_of(s);
  json::value container = json::object{{"name", name}};
  fill_debugger(s, container, true);
  auto pod = parse_json(R"({"spec":{"restartPolicy":"Never","tolerations":[{"operator":"Exists"}]}})");
  place(pod, "metadata.name") = "node-debugger-" + what.name + "-" + random_suffix();
  object_place(pod, "metadata.labels")["app.kubernetes.io/managed-by"] = "kubectl-debug";
  place(pod, "spec.nodeName") = what.name;
  if (profile != "baseline" && profile != "restricted")
    for (const auto* shared : {"spec.hostNetwork", "spec.hostPID", "spec.hostIPC"})
      place(pod, shared) = true;
  if (contains({"legacy", "general", "sysadmin"}, profile)) {
    place(pod, "spec.volumes") = parse_json(R"([{"name":"host-root","hostPath":{"path":"/"}}])");
    place(container, "volumeMounts") = parse_json(R"([{"name":"host-root","mountPath":"/host"}])");
  }
  array_place(pod, "spec.containers").push_back(container);
  if (!s.flags.on("quiet"))
    say("Creating debugging pod {} with container {} on node {}.\n", view(pod)["metadata.name"], name, what.name);
  what = create_debug_pod(s, s.ns(), pod);
  return name;
}

void run_debug(session& s) {
  if (s.flags.operands.empty() && !s.flags.given("filename")) fail("NAME or filename is required for debug");
  if (s.flags.given("image")) check_image(s.flags.text("image"));
  if (!contains({"legacy", "general", "baseline", "restricted", "netadmin", "sysadmin"}, profile_of(s)))
    fail("unknown profile: {}", profile_of(s));
  if (s.flags.on("tty") && !s.flags.on("stdin")) fail("-i/--stdin is required for containers with -t/--tty=true");
  const bool copies = s.flags.given("copy-to");
  for (const auto* name : {"replace", "same-node", "set-image", "share-processes"})
    if (s.flags.given(name) && !copies) fail("--{} may only be used with --copy-to.", name);
  if (copies && s.flags.given("target"))
    fail("--target is incompatible with --copy-to. Use --share-processes instead.");
  if (!copies && !s.flags.given("image")) fail("you must specify --image when not using --copy-to.");
  auto targets = s.flags.given("filename") ? live_items(s, {}) : std::vector<item>();
  for (const auto& word : s.flags.operands)
    targets.push_back(one_item(s, word));
  for (auto& what : targets) {
    if (what.type.kind != "Pod" && (what.type.kind != "Node" || copies))
      fail("{} not supported by debug", quote(what.type.kind));
    const auto container = what.type.kind == "Node" ? debug_node(s, what)
                           : copies                 ? debug_copy(s, what)
                                                    : debug_in_place(s, what);
    if (s.flags.on("attach", s.flags.on("stdin")) && !container.empty()) attach_when_started(s, what, container);
  }
}

} // namespace

void add_debug(commands& to) {
  to.push_back(
      {"debug", "POD | node/NAME [-- COMMAND...]", "Run a debug container in a pod, in a copy of a pod, or on a node",
       "web-1 -it --image=busybox --target=main\nweb-1 -it --copy-to=trial -c main -- sh\nnode/host1 -it "
       "--image=busybox",
       "arguments-only attach container copy-to custom env filename image image-pull-policy keep-annotations "
       "keep-init-containers keep-labels keep-liveness keep-readiness keep-startup profile quiet replace same-node "
       "set-image share-processes stdin target tty",
       run_debug});
}

} // namespace troupe::tools::kubectl
