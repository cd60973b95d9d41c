#include "policies/controller_manager/helm/helm_chart.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/template_hash.hpp"
#include "policies/controller_manager/helm/helm_pod.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>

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

struct chart_planner {
  const table_source& tables;
  const api::object_key& key;
  api::time_point now;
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

  void start_job() {
    // The hash keeps an existing ServiceAccount from getting the permissions.
    const auto account = fmt::format("helm-{}-{}", key.name, short_hash(chart->uid()));
    const json::object no_config;
    const auto pod = pod_for(*chart, config ? config->spec() : no_config, account,
                             tables(endpoints_type).find({"default", "kubernetes"}));
    auto secret = dependent("v1", "Secret", account);
    secret["data"] = pod.files;
    // The old Secret may be partial, and an update step needs the complete object.
    if (const auto old = tables(secrets_type).find({key.ns, account}))
      out.then(controllers::remove(secrets_type, *old));
    write(controllers::create(secrets_type, std::move(secret)));
    grant_access(account);
    auto job = dependent("batch/v1", "Job", job_name(chart->deleting()));
    controllers::edit_metadata(job).set_in_labels(inputs_label, inputs_hash());
    api::set_at(job, {"spec", "backoffLimit"}, api::int_at(chart->spec(), {"backOffLimit"}, 1000));
    api::set_at(job, {"spec", "podReplacementPolicy"}, "Failed");
    api::set_at(job, {"spec", "template", "spec"}, pod.spec);
    write(controllers::create(jobs_type, std::move(job)));
    for (const auto& object : {chart, config})
      for (const auto& field : object ? object->spec() : no_config)
        if (const std::string name = field.key(); !is_chart_field(name))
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

controllers::plan plan_chart(const table_source& tables, const api::object_key& key, api::time_point now) {
  chart_planner planner{tables, key, now};
  planner.run();
  return std::move(planner.out);
}

} // namespace troupe::policies::helm
