#include "policies/api/selector.hpp"
#include "policies/text/digest.hpp"
#include "tools/kubectl/verbs.hpp"

// `create KIND`: objects made of flags. Empty members are there as kubectl prints them for a dry run.
namespace troupe::tools::kubectl {

namespace {

using entries = std::map<std::string, std::string>;

std::string required(session& s, std::string_view name) {
  if (s.flags.text(name).empty()) fail("required flag(s) {} not set", quote(name));
  return s.flags.text(name);
}

std::string base_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

entries data_of_flags(session& s, std::string_view kind) {
  entries out;
  const auto add = [&](const std::string& key, std::string value) {
    if (key.empty() ||
        key.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") != key.npos)
      fail("{} is not a valid key name for a {}: use only letters, digits, '-', '_' and '.'", quote(key), kind);
    if (!out.emplace(key, std::move(value)).second)
      fail("cannot add key {}, another key by that name already exists in Data for {} {}", quote(key), kind,
           quote(s.flags.operands[0]));
  };
  if (s.flags.given("from-env-file") && (s.flags.given("from-file") || s.flags.given("from-literal")))
    fail("from-env-file cannot be combined with from-file or from-literal");
  for (const auto& source : s.flags.all("from-file")) {
    const auto [key, path] = has(source, "=") ? cut(source, "=") : std::pair(base_name(source), source);
    if (!path_exists(path)) fail("error reading {}: no such file or directory", path);
    if (!is_folder(path))
      add(key, read_file(path));
    else if (has(source, "="))
      fail("cannot give a key name for a directory path");
    else
      for (const auto& file : folder_entries(path))
        if (!is_folder(file)) add(base_name(file), read_file(file));
  }
  for (const auto& literal : s.flags.all("from-literal")) {
    if (!has(literal, "=") || literal[0] == '=') fail("invalid literal source {}, expected key=value", literal);
    add(cut(literal, "=").first, cut(literal, "=").second);
  }
  for (const auto& file : s.flags.all("from-env-file"))
    for (auto line : split(replace_all(replace_all(read_file(file), "\r\n", "\n"), "\ufeff", ""), '\n')) {
      line.erase(0, line.find_first_not_of(" \t"));
      if (line.empty() || line[0] == '#') continue;
      add(cut(line, "=").first, has(line, "=") ? cut(line, "=").second : environment(line.c_str()));
    }
  return out;
}

/// With --append-hash, gives a ConfigMap or Secret the same name suffix as kubectl does.
void append_hash(const session& s, json::value& made) {
  if (!s.flags.on("append-hash")) return;
  const view object = made;
  const auto name = object["metadata.name"].text();
  json::object content{{"kind", object["kind"].value()}, {"name", name}};
  content["data"] = object["data"] ? object["data"].value() : json::value(json::object());
  if (object["binaryData"]) content["binaryData"] = object["binaryData"].value();
  if (object["kind"] == "Secret") content["type"] = object["type"].text();
  auto hash = text::sha256_hex(go_json(content)).substr(0, 10);
  for (auto& digit : hash) // Without vowels and the digits that resemble them, a hash cannot spell a word.
    if (const auto at = std::string_view("013ae").find(digit); at != std::string_view::npos) digit = "ghkmt"[at];
  place(made, "metadata.name") = name + "-" + hash;
}

void create_config_map(session& s) {
  auto made = new_object(s, "v1", "ConfigMap");
  for (const auto& [key, value] : data_of_flags(s, "ConfigMap")) {
    boost::system::error_code not_text; // The reader of JSON takes only UTF-8.
    std::ignore = json::parse(go_json(json::value(value)), not_text);
    object_place(made, not_text ? "binaryData" : "data")[key] = not_text ? encode_base64(value) : value;
  }
  append_hash(s, made);
  create_generated(s, made);
}

void create_secret(session& s, const std::string& type, const std::function<entries()>& data) {
  auto made = new_object(s, "v1", "Secret");
  for (const auto& [key, value] : data())
    object_place(made, "data")[key] = encode_base64(value);
  if (!type.empty()) place(made, "type") = type;
  append_hash(s, made);
  create_generated(s, made);
}

entries registry_login(session& s) {
  const auto user = s.flags.text("docker-username"), password = s.flags.text("docker-password");
  if (s.flags.given("from-file")) {
    const auto source = s.flags.text("from-file");
    return {{".dockerconfigjson", read_file(has(source, "=") ? cut(source, "=").second : source)}};
  }
  if (user.empty() || password.empty())
    fail("either --from-file or the combination of --docker-username, --docker-password and --docker-server is "
         "required");
  json::object login{{"username", user}, {"password", password}};
  if (s.flags.given("docker-email")) login["email"] = s.flags.text("docker-email");
  login["auth"] = encode_base64(user + ":" + password);
  json::value config;
  object_place(config, "auths")[s.flags.text("docker-server", "https://index.docker.io/v1/")] = login;
  return {{".dockerconfigjson", go_json(config, {.sorted = false})}};
}

json::value container_of_flags(session& s, const std::string& name, const std::string& image, bool with_port = false) {
  json::value out = json::object{{"name", name}, {"image", image}};
  if (!s.flags.after_dash.empty()) place(out, "command") = array_of(s.flags.after_dash);
  if (with_port && s.flags.given("port"))
    array_place(out, "ports").push_back(json::object{{"containerPort", number_or_name(s.flags.text("port"))}});
  object_place(out, "resources");
  return out;
}

void create_deployment(session& s) {
  auto made = new_object(s, "apps/v1", "Deployment");
  required(s, "image");
  if (s.flags.all("image").size() > 1 && !s.flags.after_dash.empty())
    fail("cannot specify multiple --image options and command");
  const json::object labels{{"app", s.flags.operands[0]}};
  place(made, "metadata.labels") = labels;
  place(made, "spec.replicas") = s.flags.integer("replicas", 1);
  place(made, "spec.selector.matchLabels") = labels;
  place(made, "spec.template.metadata.labels") = labels;
  for (const auto& image : s.flags.all("image")) {
    auto name = cut(cut(base_name(image), ":").first, "@").first;
    if (has(name, "_") || has(name, "."))
      name = replace_all(replace_all(name, "_", "-"), ".", "-") + "-" + random_suffix();
    auto& containers = array_place(made, "spec.template.spec.containers");
    containers.push_back(container_of_flags(s, name, image, containers.empty()));
  }
  object_place(made, "spec.strategy");
  object_place(made, "status");
  create_generated(s, made);
}

json::value job_spec(session& s, const std::string& restart) {
  json::value out;
  object_place(out, "template.metadata");
  array_place(out, "template.spec.containers")
      .push_back(container_of_flags(s, s.flags.operands[0], required(s, "image")));
  place(out, "template.spec.restartPolicy") = restart;
  return out;
}

void create_job(session& s) {
  auto made = new_object(s, "batch/v1", "Job");
  if (s.flags.given("image") == s.flags.given("from")) fail("either --image or --from must be specified");
  if (s.flags.given("from")) {
    if (!s.flags.after_dash.empty()) fail("cannot specify --from and command");
    const auto origin = one_item(s, s.flags.text("from"));
    if (origin.type.kind != "CronJob") fail("--from must be an existing cronjob");
    for (const std::string part : {"labels", "annotations"})
      if (const auto map = origin["spec.jobTemplate.metadata"][part]) place(made, "metadata." + part) = map.value();
    object_place(made, "metadata.annotations").emplace("cronjob.kubernetes.io/instantiate", "manual");
    array_place(made, "metadata.ownerReferences")
        .push_back(json::object{{"apiVersion", "batch/v1"},
                                {"kind", "CronJob"},
                                {"name", origin.name},
                                {"uid", origin["metadata.uid"].text()},
                                {"controller", true}});
    place(made, "spec") = origin["spec.jobTemplate.spec"].value();
  } else {
    place(made, "spec") = job_spec(s, "Never");
  }
  object_place(made, "status");
  create_generated(s, made);
}

void create_cron_job(session& s) {
  auto made = new_object(s, "batch/v1", "CronJob");
  place(made, "spec.schedule") = required(s, "schedule");
  place(made, "spec.jobTemplate.metadata.name") = s.flags.operands[0];
  place(made, "spec.jobTemplate.spec") = job_spec(s, s.flags.text("restart", "OnFailure"));
  object_place(made, "status");
  create_generated(s, made);
}

void create_service(session& s, const std::string& type) {
  auto made = new_object(s, "v1", "Service");
  if (!s.flags.given("tcp") && s.flags.text("clusterip") != "None" && type != "ExternalName")
    fail("at least one tcp port specifier must be provided");
  for (const auto& ports : s.flags.all("tcp")) {
    const auto [port, target] = cut(ports, ":");
    const auto number = parse_integer(port);
    if (!number) fail("invalid port {}", quote(port));
    json::object entry{{"name", replace_all(ports, ":", "-")},
                       {"protocol", "TCP"},
                       {"port", *number},
                       {"targetPort", number_or_name(or_else(target, port))}};
    if (s.flags.given("node-port")) entry["nodePort"] = s.flags.integer("node-port", 0);
    array_place(made, "spec.ports").push_back(std::move(entry));
  }
  place(made, "metadata.labels.app") = s.flags.operands[0];
  place(made, "spec.selector.app") = s.flags.operands[0];
  if (s.flags.given("clusterip")) place(made, "spec.clusterIP") = s.flags.text("clusterip");
  place(made, "spec.type") = type;
  if (type == "ExternalName") place(made, "spec.externalName") = required(s, "external-name");
  object_place(made, "status.loadBalancer");
  create_generated(s, made);
}

json::value backend_of(const std::string& text) {
  const auto [name, port] = cut(text, ":");
  if (name.empty() || port.empty()) fail("backend {} should be in format servicename:serviceport", text);
  json::value out;
  place(out, "service.name") = name;
  place(out, parse_integer(port) ? "service.port.number" : "service.port.name") = number_or_name(port);
  return out;
}

/// The element of a list that has this text in a member, which is left out where it is empty; made if there is none.
json::value& element_with(json::array& list, std::string_view member, const std::string& text) {
  for (auto& each : list)
    if (view(each)[member] == text) return each;
  return list.emplace_back(text.empty() ? json::object() : json::object{{member, text}});
}

void create_ingress(session& s) {
  auto made = new_object(s, "networking.k8s.io/v1", "Ingress");
  if (!s.flags.given("rule") && !s.flags.given("default-backend"))
    fail("not enough information provided: every ingress has to either specify a default-backend (which catches all "
         "traffic) or a list of rules (which catch specific paths)");
  if (s.flags.given("annotation"))
    place(made, "metadata.annotations") = map_of(s.flags.all("annotation"), "annotation");
  if (s.flags.given("class")) place(made, "spec.ingressClassName") = s.flags.text("class");
  if (s.flags.given("default-backend"))
    place(made, "spec.defaultBackend") = backend_of(s.flags.text("default-backend"));
  for (const auto& rule : s.flags.all("rule")) {
    const auto [where, rest] = cut(rule, "=");
    const auto [backend, tls] = cut(rest, ",");
    if (!has(where, "/") || !has(backend, ":") || (!tls.empty() && cut(tls, "=").first != "tls"))
      fail("rule {} is invalid and should be in format host/path=svcname:svcport[,tls[=secret]]", rule);
    const auto [host, path] = cut(where, "/");
    array_place(element_with(array_place(made, "spec.rules"), "host", host), "http.paths")
        .push_back(json::object{{"path", "/" + replace_all(path, "*", "")},
                                {"pathType", path.ends_with('*') ? "Prefix" : "Exact"},
                                {"backend", backend_of(backend)}});
    if (tls.empty()) continue;
    auto& secured = element_with(array_place(made, "spec.tls"), "secretName", cut(tls, "=").second);
    if (!host.empty() && !contains(view(secured)["hosts"].texts(), host))
      array_place(secured, "hosts").emplace_back(host);
  }
  object_place(made, "status.loadBalancer");
  create_generated(s, made);
}

void create_quota(session& s) {
  auto made = new_object(s, "v1", "ResourceQuota");
  object_place(made, "spec");
  if (s.flags.given("hard")) place(made, "spec.hard") = map_of(s.flags.all("hard"), "limit");
  if (s.flags.given("scopes")) place(made, "spec.scopes") = array_of(s.flags.all("scopes"));
  object_place(made, "status");
  create_generated(s, made);
}

json::value selector_of_flag(session& s) {
  using op = api::label_selector::op;
  const auto selector = api::label_selector::parse(required(s, "selector"));
  if (!selector) throw failure(selector.error().message);
  json::value out = json::object();
  for (const auto& each : selector->requirements()) {
    if (each.operation == op::greater_than || each.operation == op::less_than)
      fail("the operators < and > are not supported in label selectors");
    if (each.operation == op::equals) {
      object_place(out, "matchLabels")[each.key] = each.values.at(0);
      continue;
    }
    json::object expression{{"key", each.key}};
    expression["operator"] = each.operation == op::in               ? "In"
                             : each.operation == op::exists         ? "Exists"
                             : each.operation == op::does_not_exist ? "DoesNotExist"
                                                                    : "NotIn";
    if (!each.values.empty()) expression["values"] = array_of(each.values);
    array_place(out, "matchExpressions").push_back(std::move(expression));
  }
  return out;
}

void create_budget(session& s) {
  auto made = new_object(s, "policy/v1", "PodDisruptionBudget");
  const bool least = s.flags.given("min-available");
  if (least == s.flags.given("max-unavailable")) fail("one of min-available or max-unavailable must be specified");
  place(made, least ? "spec.minAvailable" : "spec.maxUnavailable") =
      number_or_name(s.flags.text(least ? "min-available" : "max-unavailable"));
  place(made, "spec.selector") = selector_of_flag(s);
  for (const auto* count : {"disruptionsAllowed", "currentHealthy", "desiredHealthy", "expectedPods"})
    object_place(made, "status")[count] = 0;
  create_generated(s, made);
}

void create_priority_class(session& s) {
  auto made = new_object(s, "scheduling.k8s.io/v1", "PriorityClass");
  place(made, "value") = s.flags.integer("value", 0);
  if (s.flags.on("global-default")) place(made, "globalDefault") = true;
  if (s.flags.given("description")) place(made, "description") = s.flags.text("description");
  place(made, "preemptionPolicy") = s.flags.text("preemption-policy", "PreemptLowerPriority");
  create_generated(s, made);
}

void create_namespace(session& s) {
  auto made = new_object(s, "v1", "Namespace");
  object_place(made, "spec");
  object_place(made, "status");
  create_generated(s, made);
}

void add_secrets_and_services(commands& to) {
  to.push_back({"create secret", "COMMAND", "Create a Secret", "generic login --from-literal=password=x", ""});
  to.push_back({"create secret generic", "NAME", "Create a Secret from files or values",
                "login --from-literal=user=me --from-file=key=id_ed25519",
                "@create append-hash from-file from-literal from-env-file type", [](session& s) {
                  create_secret(s, s.flags.text("type"), [&] { return data_of_flags(s, "Secret"); });
                }});
  to.push_back({"create secret tls", "NAME", "Create a TLS Secret from a certificate and its key",
                "shop --cert=tls.crt --key=tls.key", "@create append-hash cert key", [](session& s) {
                  create_secret(s, "kubernetes.io/tls", [&] {
                    const auto certificate = read_file(required(s, "cert")), key = read_file(required(s, "key"));
                    const auto pair = net::tls::context::server({.certificate_pem = certificate, .key_pem = key});
                    if (!pair) fail("tls: {}", pair.error().message());
                    return entries{{"tls.crt", certificate}, {"tls.key", key}};
                  });
                }});
  to.push_back(
      {"create secret docker-registry", "NAME", "Create a Secret for pulling images",
       "pull --docker-server=registry.example --docker-username=me --docker-password=x",
       "@create append-hash docker-server docker-username docker-password docker-email from-file",
       [](session& s) { create_secret(s, "kubernetes.io/dockerconfigjson", [&] { return registry_login(s); }); }});
  to.push_back({"create service|svc", "COMMAND", "Create a Service", "clusterip web --tcp=80:8080", ""});
  to.push_back({"create service clusterip", "NAME", "Create a ClusterIP Service", "web --tcp=80:8080",
                "@create tcp clusterip", [](session& s) { create_service(s, "ClusterIP"); }});
  to.push_back({"create service nodeport", "NAME", "Create a NodePort Service", "web --tcp=80:8080",
                "@create tcp node-port", [](session& s) { create_service(s, "NodePort"); }});
  to.push_back({"create service loadbalancer", "NAME", "Create a LoadBalancer Service", "web --tcp=80:8080",
                "@create tcp", [](session& s) { create_service(s, "LoadBalancer"); }});
  to.push_back({"create service externalname", "NAME", "Create an ExternalName Service",
                "db --external-name=db.example", "@create tcp external-name",
                [](session& s) { create_service(s, "ExternalName"); }});
}

} // namespace

void add_generators(commands& to) {
  to.push_back({"create namespace|ns", "NAME", "Create a Namespace", "shop", "@create", create_namespace});
  to.push_back({"create configmap|cm", "NAME", "Create a ConfigMap from files or values",
                "settings --from-literal=mode=fast --from-file=conf/",
                "@create append-hash from-file from-literal from-env-file", create_config_map});
  to.push_back({"create deployment|deploy", "NAME [-- COMMAND...]", "Create a Deployment",
                "web --image=nginx --replicas=3 --port=80", "@create image replicas port", create_deployment});
  to.push_back({"create job", "NAME [-- COMMAND...]", "Create a Job",
                "once --image=busybox -- date\nnow --from=cronjob/nightly", "@create image from", create_job});
  to.push_back({"create cronjob|cj", "NAME [-- COMMAND...]", "Create a CronJob",
                "nightly --image=busybox --schedule='0 3 * * *' -- date", "@create image schedule restart",
                create_cron_job});
  to.push_back({"create ingress|ing", "NAME", "Create an Ingress", "shop --rule='shop.example/*=web:80,tls=shop'",
                "@create class rule default-backend annotation", create_ingress});
  to.push_back({"create quota|resourcequota", "NAME", "Create a ResourceQuota", "small --hard=pods=10,cpu=2",
                "@create hard scopes", create_quota});
  to.push_back({"create poddisruptionbudget|pdb", "NAME", "Create a PodDisruptionBudget",
                "web --selector=app=web --min-available=2", "@create selector#pods min-available max-unavailable",
                create_budget});
  to.push_back({"create priorityclass|pc", "NAME", "Create a PriorityClass", "high --value=1000",
                "@create value description global-default preemption-policy", create_priority_class});
  add_secrets_and_services(to);
}

} // namespace troupe::tools::kubectl
