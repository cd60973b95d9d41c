#include "policies/controller_manager/helm/helm_chart.hpp"
#include "policies/api/cel/network_address.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <map>

namespace troupe::policies::helm {

namespace json = api::json;

namespace {

constexpr std::string_view uninstall_finalizer = "troupe.dev/helm-uninstall",
                           binding_prefix = "troupe:helm:", chart_label = "helmcharts.helm.cattle.io/chart",
                           inputs_label = "troupe.dev/helm-inputs";
constexpr std::chrono::minutes stall_limit{6};

std::string short_hash(std::string_view input) {
  return controllers::template_hash(json::object{{"input", input}}, std::nullopt);
}

bool holds_finalizer(const api::object& object, std::string_view name) {
  return std::ranges::any_of(controllers::metadata_of(object).finalizers(), [&](auto each) { return each == name; });
}

bool has_ended_as(const api::object& job, std::string_view type) {
  const auto* found = controllers::condition(job.status(), type);
  return found != nullptr && api::string_at(*found, {"status"}) == "True";
}

/// Returns the Secrets whose changes upgrade the release.
kubectl::words watched_secrets(const table_source& tables, const api::object_key& key) {
  kubectl::words out;
  for (const auto& object : {tables(charts_type).find(key), tables(configs_type).find(key)}) {
    if (!object) continue;
    for (const auto& secret : api::list_at(object->spec(), {"valuesSecrets"}))
      if (!api::bool_at(secret, {"ignoreUpdates"})) out.emplace_back(api::string_at(secret, {"name"}));
  }
  return out;
}

std::string url_hostname(std::string_view address) {
  const auto complete = fmt::format("{}{}", address.find("://") == std::string_view::npos ? "http://" : "", address);
  const auto url = cel::parse_url(complete);
  return url ? std::string(url->hostname) : std::string();
}

struct chart_planner {
  const table_source& tables;
  const api::object_key& key;
  api::time_point now;
  const proxy_settings& proxy;
  api::object_ptr chart = tables(charts_type).find(key), config = tables(configs_type).find(key);
  std::string binding_name = fmt::format("{}{}:{}", binding_prefix, key.ns, key.name);
  controllers::plan out{};

  [[nodiscard]] std::string job_name(bool uninstalls) const {
    const auto name = fmt::format("helm-{}-{}", uninstalls ? "delete" : "install", key.name);
    return name.size() <= 63 ? name : name.substr(0, 52) + short_hash(name);
  }

  /// It covers only the user's input, so that an upgrade of Troupe does not upgrade the releases.
  [[nodiscard]] std::string inputs_hash() const {
    auto inputs = fmt::format("{} {} {}", chart->uid(), chart->generation(), chart->deleting());
    if (chart->deleting()) return short_hash(inputs);
    if (config) inputs += fmt::format(" {} {}", config->uid(), config->generation());
    for (const auto& name : watched_secrets(tables, key))
      if (const auto secret = tables(secrets_type).find({key.ns, name}))
        inputs += fmt::format(" {}", secret->revision());
    return short_hash(inputs);
  }

  [[nodiscard]] json::object dependent(std::string_view version, std::string_view kind, const std::string& name) const {
    json::object body{{"apiVersion", version}, {"kind", kind}};
    controllers::edit_metadata(body).set_name(name).set_namespace(key.ns).set_in_labels(chart_label, key.name);
    controllers::add_owner(body, controllers::controller_reference(*chart, api_version, "HelmChart"));
    return body;
  }

  void write(controllers::step step, bool may_exist = false) {
    step.exists_is_success = may_exist;
    step.on_failure = controllers::event{chart, true, "FailedCreate", "{error}"};
    out.then(std::move(step));
  }

  void revoke_access() {
    if (const auto binding = tables(bindings_type).find({"", binding_name}))
      out.then(controllers::remove(bindings_type, *binding));
  }

  void grant_access(const std::string& account) {
    write(controllers::create({"", "serviceaccounts"}, dependent("v1", "ServiceAccount", account)), true);
    auto body = api::parse_or_empty(R"({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
      "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"}})");
    controllers::edit_metadata(body).set_name(binding_name);
    const json::array subjects(1, json::object{{"kind", "ServiceAccount"}, {"name", account}, {"namespace", key.ns}});
    body["subjects"] = subjects;
    const auto present = tables(bindings_type).find({"", binding_name});
    if (present && text::equal_json(api::list_at(present->body(), {"subjects"}), subjects)) return;
    revoke_access();
    write(controllers::create(bindings_type, std::move(body)));
  }

  /// The variables are in the Job's Secret, because the URL of a proxy can contain a password.
  void add_proxy_files(json::object& files) {
    auto direct = proxy.cluster_destinations;
    for (const auto& variable : proxy.variables) {
      const auto [spelling, value] = kubectl::cut(variable, "=");
      const auto name = text::upper(spelling), host = url_hostname(value);
      if (value.empty() || files.contains(name)) continue;
      const bool is_loopback = host == "localhost" || host == "::1" || host.starts_with("127.");
      if (name == "NO_PROXY")
        direct.append(",").append(value);
      else if (is_loopback && !api::bool_at(chart->spec(), {"bootstrap"}))
        out.events.push_back(
            {chart, true, "ProxyIgnored",
             fmt::format("Helm connects directly, because a pod cannot reach the loopback address in {}", spelling)});
      else
        files[name] = text::encode_base64(value);
    }
    if (!files.contains("HTTP_PROXY") && !files.contains("HTTPS_PROXY")) return;
    // A proxy cannot resolve the short name of a Service.
    for (const auto url : {api::string_at(chart->spec(), {"repo"}), api::string_at(chart->spec(), {"chart"})})
      if (const auto host = url_hostname(url);
          url.find("://") != std::string_view::npos && host.find('.') == std::string::npos)
        direct.append(",").append(host);
    files["NO_PROXY"] = text::encode_base64(direct);
  }

  void start_job() {
    // The hash keeps an existing ServiceAccount from getting the permissions.
    const auto account = fmt::format("helm-{}-{}", key.name, short_hash(chart->uid()));
    const json::object no_config;
    const auto pod = pod_for(*chart, config ? config->spec() : no_config, account,
                             tables(endpoints_type).find({"default", "kubernetes"}));
    auto secret = dependent("v1", "Secret", account);
    secret["data"] = pod.files;
    if (!chart->deleting()) add_proxy_files(secret["data"].as_object());
    // The old Secret may be partial, and an update step needs the complete object.
    if (const auto old = tables(secrets_type).find({key.ns, account}))
      out.then(controllers::remove(secrets_type, *old));
    write(controllers::create(secrets_type, std::move(secret)));
    grant_access(account);
    auto job = dependent("batch/v1", "Job", job_name(chart->deleting()));
    controllers::edit_metadata(job).set_in_labels(inputs_label, inputs_hash());
    api::set_at(job, {"spec", "backoffLimit"}, api::int_at(chart->spec(), {"backOffLimit"}, 1000));
    api::set_at(job, {"spec", "podReplacementPolicy"}, "Failed");
    api::ensure_object(job, {"spec", "template", "metadata", "labels"})[chart_label] = key.name;
    api::set_at(job, {"spec", "template", "spec"}, pod.spec);
    write(controllers::create(jobs_type, std::move(job)));
    if (!chart->deleting() && api::string_at(chart->spec(), {"helmVersion"}) == "v2")
      out.events.push_back(
          {chart, true, "UnsupportedVersion", "spec.helmVersion is ignored; the Job does not use Helm 2"});
    for (const auto& object : {chart, config})
      for (const auto& field : object ? object->spec() : no_config)
        if (const std::string name = field.key(); !is_spec_field(object == chart ? charts_type : configs_type, name))
          out.events.push_back({object, true, "UnknownField", fmt::format("spec.{} is ignored", name)});
  }

  void set_status(const std::string& reason, std::string message = "") {
    const auto job = job_name(chart->deleting());
    if (message.empty()) message = fmt::format("See 'kubectl logs -n {} job/{}'", key.ns, job);
    json::object status(chart->status(), json::storage_ptr());
    status["jobName"] = job;
    status["observedGeneration"] = chart->generation();
    const auto set = [&](const char* type, bool value) {
      return controllers::set_condition(status, {type, value ? "True" : "False", reason, message}, now);
    };
    set("JobCreated", reason != "Pending" && reason != "Invalid");
    const bool failed = reason == "Failed" || reason == "Invalid";
    set("Failed", failed);
    if (set("Ready", reason == "Installed") && (failed || reason == "Stalled"))
      out.events.push_back({chart, true, reason, "Helm has not succeeded. " + message});
    if (!text::equal_json(status, chart->status()))
      out.then(controllers::update_status(charts_type, *chart, std::move(status)));
  }

  void release() {
    revoke_access();
    if (!chart || !chart->deleting() || !holds_finalizer(*chart, uninstall_finalizer)) return;
    auto body = controllers::editable(*chart);
    controllers::remove_finalizer(body, uninstall_finalizer);
    out.then(controllers::update(charts_type, std::move(body)));
  }

  /// The Event is about `cause`, because a terminating namespace accepts no Events either.
  void abandon(const api::object_ptr& cause) {
    const auto target = kubectl::or_else(std::string(api::string_at(chart->spec(), {"targetNamespace"})), key.ns);
    if (chart->deleting() && holds_finalizer(*chart, uninstall_finalizer))
      out.events.push_back({cause, true, "ReleaseNotUninstalled",
                            fmt::format("Helm did not run for the deleted HelmChart {}, so objects of the release may "
                                        "remain; see 'helm status -n {} {}'",
                                        key.text(), target, key.name)});
    release();
  }

  void follow_job(const api::object& job) {
    const bool complete = has_ended_as(job, "Complete");
    if (complete && chart->deleting()) return release();
    if (complete || has_ended_as(job, "Failed")) {
      revoke_access();
      return set_status(complete ? "Installed" : "Failed");
    }
    const auto due = api::parse_time(api::string_at(job.metadata(), {"creationTimestamp"})).value_or(now) + stall_limit;
    if (now >= due) return set_status("Stalled");
    out.look_again_after(due - now);
    set_status(chart->deleting() ? "Uninstalling" : "Installing");
  }

  void run() {
    const auto definition = tables(crds_type).find({"", charts_type.text()});
    const auto ns = tables(namespaces_type).find({"", key.ns});
    if (!chart || !definition || !is_own_definition(*definition)) return release();
    // A terminating namespace accepts no Job. Deleting the CRD must not uninstall every release.
    if (definition->deleting()) return abandon(definition);
    if (ns && ns->deleting()) return abandon(ns);
    if (!holds_finalizer(*chart, uninstall_finalizer)) {
      if (chart->deleting()) return release();
      auto body = controllers::editable(*chart);
      controllers::edit_metadata(body).add_to_finalizers(uninstall_finalizer);
      return out.then(controllers::update(charts_type, std::move(body)));
    }
    // The garbage collector would delete a new Job.
    if (chart->deleting() && holds_finalizer(*chart, "foregroundDeletion")) return;
    for (const bool uninstalls : {false, true}) {
      const auto job = tables(jobs_type).find({key.ns, job_name(uninstalls)});
      if (!job || controllers::label_of(*job, chart_label) != key.name) continue;
      if (job->deleting()) return set_status("Pending");
      if (controllers::label_of(*job, inputs_label) == inputs_hash()) return follow_job(*job);
      auto removal = controllers::remove(jobs_type, *job);
      removal.policy = controllers::propagation::foreground;
      return out.then(std::move(removal));
    }
    if (!chart->deleting() && api::string_at(chart->spec(), {"chart"}).empty() &&
        api::string_at(chart->spec(), {"chartContent"}).empty()) {
      revoke_access();
      return set_status("Invalid", "Set spec.chart or spec.chartContent");
    }
    set_status("Pending");
    start_job();
  }
};

} // namespace

std::vector<api::object_key> affected_charts(const table_source& tables, const api::group_resource& type,
                                             const api::object& changed) {
  std::vector<api::object_key> out;
  if (type == charts_type || type == configs_type) out.push_back(changed.key());
  if (const auto name = controllers::label_of(changed, chart_label); type == jobs_type && !name.empty())
    out.push_back({std::string(changed.ns()), std::string(name)});
  if (type == bindings_type && changed.name().starts_with(binding_prefix)) {
    const auto [ns, name] = kubectl::cut(changed.name().substr(binding_prefix.size()), ":");
    out.push_back({ns, name});
  }
  if (type != crds_type && type != namespaces_type && type != secrets_type) return out;
  for (const auto& chart : tables(charts_type))
    if (changed.name() == charts_type.text() || changed.name() == chart->ns() ||
        (changed.ns() == chart->ns() && kubectl::contains(watched_secrets(tables, chart->key()), changed.name())))
      out.push_back(chart->key());
  return out;
}

controllers::plan plan_chart(const table_source& tables, const api::object_key& key, api::time_point now,
                             const proxy_settings& proxy) {
  chart_planner planner{tables, key, now, proxy};
  planner.run();
  return std::move(planner.out);
}

using kubectl::view;

namespace {

constexpr std::string_view default_image = "rancher/klipper-helm:v0.9.8-build20250709";

// The shell is process 1 and ignores SIGTERM, so a replaced Job can finish its operation. A failed release is never
// uninstalled, because that would delete its PVCs.
constexpr std::string_view helm_script = R"sh(set -eu
cd /tmp
helm=$(command -v helm || command -v helm_v3) || { echo "The image has no helm command"; exit 1; }
if [ "$0" = delete ]; then "$helm" uninstall "$NAME" --ignore-not-found --wait "$@"; exit; fi
case $CHART in *%{KUBERNETES_API}%*) echo "The API server serves no charts; use spec.chartContent"; exit 1; esac
for name in HTTP_PROXY HTTPS_PROXY; do if [ -f /chart/$name ]; then export "$name=$(cat /chart/$name)"; fi; done
if [ -f /chart/NO_PROXY ]; then export "NO_PROXY=$(cat /chart/NO_PROXY),${KUBERNETES_SERVICE_HOST:-}"; fi
has_status() { "$helm" status "$NAME" 2>/dev/null | grep -Eq "^STATUS: ($1)"; }
if [ "$FAILURE_POLICY" = abort ] && has_status 'failed|pending'; then
  echo "The last operation failed and failurePolicy is abort; run 'helm rollback' or 'helm uninstall'"; exit 1
fi
if has_status pending-install; then "$helm" rollback "$NAME" 1; fi
if has_status pending; then "$helm" rollback "$NAME"; fi
for file in /chart/ca.pem /ca/*; do if [ -f "$file" ]; then cat "$file"; echo; fi; done >ca.pem
ca=; if [ -s ca.pem ]; then ca=--ca-file=/tmp/ca.pem; fi
if [ -f /chart/registry.json ]; then cat /chart/registry.json >"$HELM_REGISTRY_CONFIG"; fi
with_login() { "$helm" "$@" $ca --username "$(cat /auth/username)" --password-stdin </auth/password; }
if [ -n "$REPO" ] && [ -f /auth/username ]; then
  with_login repo add --force-update source "$REPO" $INSECURE $PASS_CREDENTIALS
elif [ -n "$REPO" ] && [ -f /auth/tls.crt ]; then
  "$helm" repo add --force-update source "$REPO" $INSECURE $PASS_CREDENTIALS $ca \
    --cert-file /auth/tls.crt --key-file /auth/tls.key
elif [ -n "$REPO" ]; then
  "$helm" repo add --force-update source "$REPO" $INSECURE $ca
elif [ -f /auth/username ]; then
  set -- "$@" --username "$(cat /auth/username)" --password "$(cat /auth/password)"
fi
for file in /chart/values-*; do if [ -f "$file" ]; then set -- "$@" --values "$file"; fi; done
"$helm" upgrade --install --reset-values $ca $INSECURE $PASS_CREDENTIALS "$@" -- "$NAME" "$CHART"
exit
)sh";

/// The kubelet expands $(NAME) in commands and variables.
std::string unexpanded(std::string_view value) { return text::replace_all(std::string(value), "$", "$$"); }

struct pod_builder {
  void add_argument(std::string_view value) { command.emplace_back(unexpanded(value)); }
  void set_variable(std::string_view name, std::string_view value) {
    variables.push_back(json::object{{"name", name}, {"value", unexpanded(value)}});
  }
  void add_secret_file(view reference, std::string_view key, std::string_view path) {
    if (reference["name"] == "") return;
    const json::object item{{"key", key}, {"path", path}};
    const json::object secret{{"name", reference["name"].text()},
                              {"optional", reference["ignoreUpdates"].truth()},
                              {"items", json::array(1, item)}};
    sources.push_back(json::object{{"secret", secret}});
  }
  void add_volume(const std::string& name, std::string_view type, const json::object& source) {
    json::object volume{{"name", name}};
    volume[type] = source;
    volumes.push_back(std::move(volume));
    mounts.push_back(json::object{{"name", name}, {"mountPath", "/" + name}});
  }
  /// Helm gets the files in the order of their names, and a later one wins.
  void add_values(view spec) {
    const auto next_name = [&] { return fmt::format("values-{:06}.yaml", values_count++); };
    for (const auto* field : {"valuesContent", "values"})
      if (spec[field]) files[next_name()] = text::encode_base64(spec[field].text());
    for (const auto secret : spec["valuesSecrets"].items())
      for (const auto& key : secret["keys"].texts())
        add_secret_file(secret, key, next_name());
  }

  json::array command, variables, sources, volumes, mounts;
  json::object files;
  int values_count = 0;
};

void add_chart_source(pod_builder& pod, view spec) {
  auto chart = spec["chart"].text();
  auto repo = spec["repo"].text(chart.starts_with("stable/") ? "https://charts.helm.sh/stable" : "");
  if (auto content = spec["chartContent"].text(); !content.empty()) {
    std::erase_if(content, [](char c) { return c == ' ' || c == '\n' || c == '\r'; });
    pod.files["chart.tgz"] = content;
    chart = "/chart/chart.tgz";
  }
  if (chart.starts_with('/') || kubectl::has(chart, "://")) repo.clear();
  pod.set_variable("REPO", repo);
  pod.set_variable("CHART", repo.empty() ? chart : fmt::format("source/{}", chart.substr(chart.find('/') + 1)));
  pod.set_variable("INSECURE", spec["insecureSkipTLSVerify"].truth() ? "--insecure-skip-tls-verify" : "");
  pod.set_variable("PASS_CREDENTIALS", spec["authPassCredentials"].truth() ? "--pass-credentials" : "");
  if (spec["repoCA"] != "") pod.files["ca.pem"] = text::encode_base64(spec["repoCA"].text());
  if (spec["repoCAConfigMap.name"] != "")
    pod.add_volume("ca", "configMap", spec["repoCAConfigMap"].value().as_object());
  if (spec["authSecret.name"] != "")
    pod.add_volume("auth", "secret", json::object{{"secretName", spec["authSecret.name"].text()}});
  pod.add_secret_file(spec["dockerRegistrySecret"], ".dockerconfigjson", "registry.json");
}

/// Helm splits a value at each comma that is not escaped yet.
std::string escape_commas(std::string_view value) {
  std::string out;
  bool escaped = false;
  for (const char c : value) {
    if (c == ',' && !escaped) out += '\\';
    out += c;
    escaped = c == '\\' && !escaped;
  }
  return out;
}

void add_install_flags(pod_builder& pod, view spec) {
  if (spec["version"] != "") pod.add_argument(fmt::format("--version={}", spec["version"]));
  if (spec["createNamespace"].truth()) pod.add_argument("--create-namespace");
  if (spec["takeOwnership"].truth()) pod.add_argument("--take-ownership");
  if (spec["plainHTTP"].truth()) pod.add_argument("--plain-http");
  std::map<std::string, view> sorted; // Keys can overlap, and k3s passes them in this order.
  for (const auto& [key, value] : spec["set"].members())
    sorted.emplace(key, value);
  for (const auto& [key, value] : sorted) {
    if (!value.value().is_string()) {
      // --set-json turns every number into a float, so it is only for the types that k3s rejects.
      const bool needs_json = value.value().is_structured() || value.value().is_double();
      pod.add_argument(
          fmt::format("{}={}={}", needs_json ? "--set-json" : "--set", key, json::serialize(value.value())));
      continue;
    }
    const bool typed = kubectl::contains({"true", "false", "null"}, text::lower(value.text()));
    const auto escaped = escape_commas(value.text());
    pod.add_argument(fmt::format("{}={}={}", typed ? "--set" : "--set-string", key, escaped));
  }
}

/// A bootstrap chart may provide the pod network, the Service proxy or DNS, so its Job uses none of them.
void use_host_network(json::object& spec, pod_builder& pod, const api::object_ptr& api_endpoints) {
  spec["hostNetwork"] = true;
  spec["dnsPolicy"] = "Default";
  spec["tolerations"] = api::parse_or_null(R"([{"key": "node.kubernetes.io/not-ready", "operator": "Exists"},
    {"effect": "NoSchedule", "operator": "Exists"}, {"key": "CriticalAddonsOnly", "operator": "Exists"}])");
  if (!api_endpoints || api::list_at(api_endpoints->body(), {"subsets"}).empty()) return;
  const view subset = api::list_at(api_endpoints->body(), {"subsets"}).front();
  pod.set_variable("KUBERNETES_SERVICE_HOST", subset["addresses"].item(0)["ip"].text());
  pod.set_variable("KUBERNETES_SERVICE_PORT", subset["ports"].item(0)["port"].text());
}

} // namespace

helm_pod pod_for(const api::object& chart, const json::object& config, const std::string& account,
                 const api::object_ptr& api_endpoints) {
  const json::value chart_spec = json::object(chart.spec(), json::storage_ptr()),
                    config_spec = json::object(config, json::storage_ptr());
  const view spec = chart_spec;
  pod_builder pod;
  pod.command = kubectl::array_of({"sh", "-c", unexpanded(helm_script), chart.deleting() ? "delete" : "install"});
  pod.add_argument(fmt::format("--timeout={}", spec["timeout"].text("300s")));
  pod.set_variable("NAME", chart.name());
  pod.set_variable("HOME", "/tmp");
  pod.set_variable("HELM_NAMESPACE", spec["targetNamespace"].text(chart.ns()));
  pod.set_variable("HELM_DRIVER", spec["driver"].text("secret"));
  pod.set_variable("HELM_REGISTRY_CONFIG", "/tmp/registry.json");
  pod.add_volume("tmp", "emptyDir", {});
  if (!chart.deleting()) {
    pod.set_variable("FAILURE_POLICY", view(config_spec)["failurePolicy"].text(spec["failurePolicy"].text()));
    add_chart_source(pod, spec);
    add_install_flags(pod, spec);
    pod.add_values(spec);
    pod.add_values(config_spec);
    pod.sources.push_back(json::object{{"secret", json::object{{"name", account}}}});
    pod.add_volume("chart", "projected", json::object{{"sources", pod.sources}});
  }
  auto out = api::parse_or_empty(R"({"restartPolicy": "OnFailure", "terminationGracePeriodSeconds": 300,
    "enableServiceLinks": false,
    "securityContext": {"runAsNonRoot": true, "runAsUser": 1000, "seccompProfile": {"type": "RuntimeDefault"}}})");
  auto container = api::parse_or_empty(R"({"name": "helm", "terminationMessagePolicy": "FallbackToLogsOnError",
    "securityContext": {"allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true,
                        "capabilities": {"drop": ["ALL"]}}})");
  if (spec["bootstrap"].truth()) use_host_network(out, pod, api_endpoints);
  if (spec["podSecurityContext"]) out["securityContext"] = spec["podSecurityContext"].value();
  if (spec["securityContext"]) container["securityContext"] = spec["securityContext"].value();
  container["image"] = spec["jobImage"].text(default_image);
  container["imagePullPolicy"] = "IfNotPresent";
  container["command"] = pod.command;
  container["env"] = pod.variables;
  container["volumeMounts"] = pod.mounts;
  out["containers"] = json::array(1, container);
  out["volumes"] = pod.volumes;
  out["serviceAccountName"] = account;
  return {std::move(out), std::move(pod.files)};
}

} // namespace troupe::policies::helm
