#include "policies/api/cli/portable.hpp"
#include "policies/api/cli/yaml_output.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/cloud_controller/load_balancer/address_book.hpp"
#include "policies/cluster/k3s/chart_versions.hpp"
#include "policies/cluster/k3s/local_path.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/framework/helm_types.hpp"
#include "policies/proxy/ingress/translation.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include "policies/text/base64.hpp"
#include "storage/files/replace.hpp"
#include "tools/import/k3s_config.hpp"
#include "tools/import/report.hpp"
#include "tools/import/volume_import.hpp"
#include "tools/kubectl/command.hpp"
#include <algorithm>
#include <map>
#include <span>
#include <thread>

namespace troupe::tools::kubectl::importing {

namespace k3s = policies::k3s;

namespace {

/// An object on its way, and what is to be said about it.
struct candidate {
  item what;
  bool exists = false;
  std::string refusal{};
  words remarks{};
  bool needs_data = false;       ///< It is a PVC that must bind only to the copy of its volume.
  json::value original_volume{}; ///< Null if the source lacks it
  volume_import data{};
};
using candidates = std::vector<candidate>;

bool requests_address(view object) {
  return object["kind"] == "Service" &&
         !policies::load_balancer::address_request_of(object.value().as_object()).addresses.empty();
}

candidate candidate_of(const json::value& object) {
  const view seen = object;
  item what{builtin(seen["apiVersion"].text(), seen["kind"].text()), seen["metadata.namespace"].text(),
            seen["metadata.name"].text()};
  words remarks;
  if (what.type.kind == "PersistentVolumeClaim" && seen["status.phase"] == "Bound")
    remarks.emplace_back("the data of its volume is not copied");
  if (what.type.kind == "ServiceAccount" && what.name == "default")
    remarks.emplace_back("each namespace gets a new default ServiceAccount: add the imagePullSecrets to it afterwards");
  if (what.type.kind == "PersistentVolume" && !k3s::directory_of(seen).empty())
    remarks.push_back(fmt::format("pods use {} in place; it is not copied", k3s::directory_of(seen)));
  if (what.type.kind == "StorageClass" && seen["provisioner"] == k3s::local_path_provisioner)
    remarks.push_back(
        fmt::format("new PVCs need that provisioner; Troupe's is {}", policies::volumes::local_provisioner));
  if (what.type.kind == "ConfigMap" && what.name == "coredns-custom")
    remarks.emplace_back("the built-in DNS server reads the ConfigMap kube-dns instead");
  if (what.type.kind == "HelmChartConfig" && what.name == "traefik")
    remarks.emplace_back("it has no effect unless you install Traefik with a HelmChart of this name");
  if (what.type.kind == "NetworkPolicy" &&
      (has(seen["spec.ingress"].text(), "traefik") || has(seen["spec.ingress"].text(), "kube-system")))
    remarks.emplace_back("no selector matches the built-in ingress proxy; to allow it, add an ipBlock for the nodes");
  if (what.type.kind == "HelmChart" && has(seen["spec.chart"].text(), "%{KUBERNETES_API}%"))
    remarks.emplace_back("the API server serves no charts; put the archive in spec.chartContent");
  if (k3s::lacks_chart_version(seen)) remarks.emplace_back("it has no version, so Helm installs the latest one");
  if (const auto address = seen["status.loadBalancer.ingress"].item(0)["ip"];
      address && what.type.kind == "Service" && !requests_address(seen))
    remarks.push_back(fmt::format("its address {} may change; to keep a pool address, set loadBalancerIP", address));
  // A manifest that somebody wrote means its addresses and nodes; one that a cluster has printed does not.
  what.object = seen["metadata.uid"] || seen["metadata.resourceVersion"] ? portable(object) : object;
  return {.what = std::move(what), .remarks = std::move(remarks)};
}

/// Removes the objects of system namespaces, except those that clearly belong to the user.
void drop_system_objects(const session& s, std::vector<json::value>& objects) {
  const auto is_chart = [](view object) { return object["apiVersion"] == policies::helm::api_version; };
  std::set<std::string> chart_inputs;
  for (const view each : objects) {
    if (!is_chart(each)) continue;
    for (const auto* field : {"authSecret", "dockerRegistrySecret", "repoCAConfigMap"})
      chart_inputs.insert(each["spec"][field]["name"].text());
    for (const auto secret : each["spec.valuesSecrets"].items())
      chart_inputs.insert(secret["name"].text());
  }
  std::erase_if(objects, [&](view each) {
    const auto name = each["metadata.name"].text();
    const bool is_input = contains({"Secret", "ConfigMap"}, each["kind"].text()) &&
                          (chart_inputs.contains(name) || name == "coredns-custom");
    const auto ns = each["metadata.namespace"].text();
    if (!is_system_namespace(ns) || is_chart(each) || is_input || is_from_user_manifest(each) ||
        k3s::is_local_path_claim(each))
      return false;
    if ((each["spec.template"] || each["spec.jobTemplate"]) && !stays_behind(each) && !name.starts_with("svclb-"))
      inform(s.flags, "Skipped {} {}, because it is in {}\n", each["kind"], name, ns);
    return true;
  });
}

/// Without a version, the first Job in this cluster would upgrade the release.
void pin_chart_versions(const session& s, std::vector<json::value>& objects) {
  for (auto& each : objects) {
    const auto version = k3s::lacks_chart_version(each) ? k3s::deployed_version(each, objects) : "";
    if (version.empty()) continue;
    place(each, "spec.version") = version;
    inform(s.flags, "Set the version of HelmChart {} to {}, which is installed\n", view(each)["metadata.name"],
           version);
  }
}

std::vector<json::value> objects_of_cluster(session& target) {
  arguments flags;
  for (const std::string name : {"kubeconfig", "context"})
    if (target.flags.given("from-" + name)) flags.set(name, target.flags.text("from-" + name));
  for (const std::string name : {"kubeconfig", "request-timeout", "cache-dir"})
    if (!flags.given(name) && target.flags.given(name)) flags.set(name, target.flags.text(name));
  session source("import", flags, target.last_resort);
  source.server().on_warning = [](const std::string&) {}; // Of types that are deprecated there.
  if (!target.flags.given("export") && source.server().to().server == target.server().to().server)
    fail("the source and the target are the same cluster: {}", target.server().to().server);
  const auto named = target.flags.all("from-namespace");
  std::vector<json::value> out;
  for (const auto& name : named)
    out.push_back(source.server().get(item{builtin("v1", "Namespace", false), "", name}.path()));
  for (const auto& type : preferred_versions(source.types(true))) {
    if (!contains(type.verbs, "list") || !contains(type.verbs, "create") || is_cluster_state(type.resource_name()))
      continue;
    if (!named.empty() && !type.namespaced) continue;
    for (const auto& ns : named.empty() ? words(1) : named)
      target.attempt([&] {
        for (auto& each : select_items(source, type, ns, "")) {
          if (!named.empty() && !target.flags.on("empty-volumes") && k3s::is_local_path_claim(each.object))
            out.push_back(source.server().get("/api/v1/persistentvolumes/" + each["spec.volumeName"].text()));
          out.push_back(std::move(each.object));
        }
      });
  }
  pin_chart_versions(target, out);
  if (named.empty()) drop_system_objects(target, out);
  return out;
}

void export_cluster(session& s) {
  const auto objects = objects_of_cluster(s);
  if (!s.failures.empty() && !s.flags.on("force"))
    throw failure::verbatim("Nothing was exported. Use --force to export the readable objects anyway.");
  std::string content;
  for (auto each : objects) {
    erase(each, "metadata.managedFields");
    content += fmt::format("---\n{}", go_yaml(each));
  }
  const auto file = std::filesystem::absolute(s.flags.text("export"));
  if (std::filesystem::exists(file)) fail("{} already exists; delete it, or choose another file", file.string());
  const auto done = storage::files::replace(file, content, storage::files::durability::power_failure);
  if (!done) throw failure(done.error().message);
  inform(s.flags, "Exported {} objects to {}. Keep it private, because it contains Secrets.\n", objects.size(),
         file.string());
  print_report(s.flags, json::object{{"file", file.string()}, {"exported", objects.size()}}, {});
}

/// Moves the PVCs of local-path volumes out of `objects`, and leaves nulls. They keep the name of their volume, so
/// that no provisioner gives them an empty one.
candidates take_claims_with_data(const session& s, std::vector<json::value>& objects) {
  std::map<std::string, json::value> unclaimed;
  std::set<std::string> other_volumes;
  for (const view each : objects) {
    if (k3s::is_local_path_volume(each))
      unclaimed[each["metadata.name"].text()] = each.value();
    else if (each["kind"] == "PersistentVolume")
      other_volumes.insert(each["metadata.name"].text());
  }
  candidates out;
  const auto take = [&](view each) {
    if (k3s::is_local_path_volume(each)) return true;
    const auto name = each["spec.volumeName"].text();
    if (other_volumes.contains(name)) return false;
    if (!k3s::is_local_path_claim(each) && !(k3s::has_lasting_data(each) && unclaimed.contains(name))) return false;
    out.push_back({.what = candidate_of(each.value()).what, .needs_data = true, .original_volume = unclaimed[name]});
    place(out.back().what.object, "spec.volumeName") = name;
    unclaimed.erase(name);
    return true;
  };
  for (auto& each : objects)
    if (take(each)) each = nullptr;
  for (const auto& [name, volume] : unclaimed)
    inform(s.flags, "{} is not copied, because no imported PVC uses the volume {}\n", quote(k3s::directory_of(volume)),
           quote(name));
  return out;
}

/// k3s installs Traefik in kube-system, which is not imported.
bool is_bundled_ingress_class(view object) {
  return object["kind"] == "IngressClass" && object["metadata.name"] == "traefik" &&
         object["metadata.annotations"].member("meta.helm.sh/release-namespace") == "kube-system";
}

std::string ingress_class_of(view object) {
  if (object["kind"] != "Ingress") return {};
  return object["spec.ingressClassName"].text(
      object["metadata.annotations"].member("kubernetes.io/ingress.class").text());
}

std::set<std::string> storage_classes_of(view object) {
  std::set<std::string> out;
  if (object["kind"] == "PersistentVolumeClaim") out.insert(object["spec.storageClassName"].text());
  if (object["kind"] == "StatefulSet")
    for (const auto claim : object["spec.volumeClaimTemplates"].items())
      out.insert(claim["spec.storageClassName"].text());
  out.erase("");
  return out;
}

bool is_helm_definition(view object) {
  return object["kind"] == "CustomResourceDefinition" && object["spec.group"] == policies::helm::charts_type.group;
}

/// Adds the classes and CRDs of k3s under their own names, so that charts and manifests still match the imported
/// objects.
void add_k3s_classes(session& s, candidates& all, bool source_has_helm) {
  const auto add = [&](bool used, const json::value& object, const std::string& remark) {
    auto added = candidate_of(object);
    const auto& what = added.what;
    const auto same = [&](auto& each) { return each.what.type.kind == what.type.kind && each.what.name == what.name; };
    if (!used || std::ranges::any_of(all, same)) return;
    if (!s.server().find(item{builtin(what.type.api_version(), what.type.kind, false), "", what.name}.path()).is_null())
      return;
    added.remarks.push_back(remark);
    all.push_back(std::move(added));
  };
  const bool uses_helm = std::ranges::any_of(all, [](auto& each) { return each.what.type.group == "helm.cattle.io"; });
  // CRDs in a manifest belong to another controller, so the built-in one needs no permissions.
  const bool has_other_helm = std::ranges::any_of(all, [](auto& each) { return is_helm_definition(each.what.object); });
  for (const auto& definition : policies::helm::definitions())
    add(((uses_helm || source_has_helm) && !has_other_helm) || s.flags.on("helm-crds"), definition,
        "is added for the built-in Helm controller");
  json::value traefik = policies::ingress::own_class(false);
  place(traefik, "metadata.name") = "traefik";
  add(std::ranges::any_of(all, [](auto& each) { return ingress_class_of(each.what.object) == "traefik"; }), traefik,
      "is added: the built-in proxy serves this class, without Traefik's annotations");
  add(std::ranges::any_of(all, [](auto& each) { return storage_classes_of(each.what.object).contains("local-path"); }),
      json::object{{"apiVersion", "storage.k8s.io/v1"},
                   {"kind", "StorageClass"},
                   {"metadata", json::object{{"name", "local-path"}}},
                   {"provisioner", policies::volumes::local_provisioner},
                   {"volumeBindingMode", "WaitForFirstConsumer"}},
      "is added: the built-in local storage provides this class");
}

candidates gather(session& s, std::size_t& left_out) {
  std::vector<json::value> objects;
  if (s.flags.given("from-kubeconfig") || s.flags.given("from-context")) objects = objects_of_cluster(s);
  words sources(objects.size());
  for (auto& each : read_named_files(s)) {
    objects.push_back(std::move(each.object));
    sources.push_back(std::move(each.source));
  }
  pin_chart_versions(s, objects);
  const auto key = [](view object) {
    return fmt::format("{}/{}", object["metadata.namespace"], object["metadata.name"]);
  };
  std::set<std::string> selecting; // Services whose Endpoints a controller writes.
  for (const view each : objects)
    if (each["kind"] == "Service" && each["spec.selector"].size() != 0) selecting.insert(key(each));
  auto out = s.flags.on("empty-volumes") ? candidates() : take_claims_with_data(s, objects);
  for (std::size_t i = 0; i < objects.size(); ++i) {
    if (objects[i].is_null()) continue;
    const view seen = objects[i];
    const bool made = stays_behind(seen) || is_bundled_ingress_class(seen) ||
                      (seen["kind"] == "Endpoints" && selecting.contains(key(seen)));
    if ((seen["metadata.uid"] && made) || is_bundled_chart(seen))
      ++left_out;
    else
      out.emplace_back(candidate_of(objects[i])).what.source = sources[i];
  }
  add_k3s_classes(s, out, std::ranges::any_of(objects, is_helm_definition));
  // Other Services could get the requested addresses first.
  std::ranges::stable_partition(out, [](const auto& each) { return requests_address(each.what.object); });
  std::stable_sort(out.begin(), out.end(),
                   [](auto& a, auto& b) { return creation_rank(a.what.type.kind) < creation_rank(b.what.type.kind); });
  return out;
}

/// Finds candidates without a scan of the whole import.
class candidate_index {
public:
  explicit candidate_index(const candidates& all) {
    for (const auto& each : all)
      by_kind_[each.what.type.kind].push_back(&each);
  }
  [[nodiscard]] std::span<const candidate* const> of_kind(const std::string& kind) const {
    const auto found = by_kind_.find(kind);
    if (found == by_kind_.end()) return {};
    return found->second;
  }

  /// Records a candidate that has passed its check, which also determines its namespace.
  void accept(const item& what) { accepted_.try_emplace({what.ns, what.title()}, &what); }
  /// Returns the first accepted definition of the same object, or null.
  [[nodiscard]] const item* first_definition(const item& what) const {
    const auto found = accepted_.find({what.ns, what.title()});
    return what.name.empty() || found == accepted_.end() ? nullptr : found->second;
  }

private:
  std::map<std::string, std::vector<const candidate*>> by_kind_;
  std::map<std::pair<std::string, std::string>, const item*> accepted_;
};

/// Whether the import will create the object.
bool is_coming(const candidate_index& all, const std::string& kind, const std::string& ns, const std::string& name) {
  return std::ranges::any_of(all.of_kind(kind), [&](const candidate* each) {
    return each->what.ns == ns && each->what.name == name && !each->exists && each->refusal.empty();
  });
}

std::optional<resource_type> coming_type(const candidate_index& all, const resource_type& wanted) {
  for (const auto* each : all.of_kind("CustomResourceDefinition")) {
    const auto spec = each->what["spec"];
    if (!each->refusal.empty() || spec["group"] != wanted.group || spec["names.kind"] != wanted.kind ||
        !spec["versions"].item_with("name", wanted.version))
      continue;
    return resource_type{wanted.group, wanted.version, spec["names.plural"].text(),
                         "",           wanted.kind,    spec["scope"] == "Namespaced"};
  }
  return std::nullopt;
}

/// Lets the server judge the object. What it refers to and is not there yet is kept out of that.
void rehearse(session& s, const candidate_index& all, const item& what) {
  auto trial = what.object;
  const auto ns = is_coming(all, "Namespace", "", what.ns) ? "default" : what.ns;
  if (what.type.namespaced) place(trial, "metadata.namespace") = ns;
  if (what.type.kind == "Pod") {
    if (ns != what.ns || is_coming(all, "ServiceAccount", what.ns, what["spec.serviceAccountName"].text())) {
      erase(trial, "spec.serviceAccountName");
      erase(trial, "spec.serviceAccount");
    }
    if (is_coming(all, "PriorityClass", "", what["spec.priorityClassName"].text()))
      erase(trial, "spec.priorityClassName");
    if (is_coming(all, "RuntimeClass", "", what["spec.runtimeClassName"].text())) erase(trial, "spec.runtimeClassName");
  }
  try {
    s.server().send("POST", what.type.path(ns) + "?dryRun=All&fieldValidation=Strict", trial);
  } catch (const failure& why) {
    if (ns == what.ns || view(why.status)["reason"] != "AlreadyExists") throw;
  }
}

/// Returns the objects of a type that a namespace will have after the import.
api::object_table future_objects(session& s, const candidate_index& all, const resource_type& type,
                                 const std::string& ns) {
  api::object_table out;
  for (const auto& each : select_items(s, type, ns, ""))
    out.put(api::object::make(each.object.as_object()));
  for (const auto* each : all.of_kind(type.kind)) {
    if (each->what.ns != ns || each->exists || !each->refusal.empty()) continue;
    auto body = each->what.object.as_object();
    if (const auto* plain = api::object_at(each->what.object, {"stringData"}))
      for (const auto& [key, value] : api::string_map(*plain))
        api::ensure_object(body, {"data"})[key] = troupe::text::encode_base64(value);
    out.put(api::object::make(std::move(body)));
  }
  return out;
}

/// Adds the events that the proxy would report for this Ingress alone.
void check_served_ingress(session& s, const candidate_index& all, const api::object_table& classes, candidate& one) {
  namespace model = policies::ingress;
  const auto secrets = future_objects(s, all, builtin("v1", "Secret"), one.what.ns);
  api::object_table served;
  if (auto copy = model::served_copy(*api::object::make(one.what.object.as_object()), classes, secrets))
    served.put(api::object::make(std::move(*copy)));
  const auto found = model::translate(served, future_objects(s, all, builtin("v1", "Service"), one.what.ns), {},
                                      [](auto data) { return troupe::text::decode_base64_strict(data).value_or(""); });
  // The dry run has already warned about some of them, and a canary needs its main Ingress.
  const bool closed = std::ranges::any_of(one.remarks, [](auto& each) { return has(each, "status 503"); });
  for (const auto& [ingress, reason, message] : found.problems)
    if (reason != "CanaryNotUsed" && !contains(one.remarks, message) &&
        !(closed && reason == "AccessControlNotEnforced"))
      one.remarks.push_back(message);
}

void check_ingress(session& s, const candidate_index& all, candidate& one) {
  const auto classes = future_objects(s, all, builtin("networking.k8s.io/v1", "IngressClass", false), "");
  const auto ingress = api::object::make(one.what.object.as_object());
  const auto name = ingress_class_of(one.what.object);
  if (policies::ingress::is_served(*ingress, classes)) {
    check_served_ingress(s, all, classes, one);
  } else if (name.empty()) {
    one.remarks.emplace_back("it has no class, and the built-in proxy is not the default");
  } else if (const auto found = classes.find({"", name})) {
    one.remarks.push_back(fmt::format("it is served only if the controller {} runs in this cluster",
                                      quote(std::string(api::string_at(found->body(), {"spec", "controller"})))));
  } else {
    one.remarks.push_back(fmt::format("there is no IngressClass {}, so it will not be served", quote(name)));
  }
}

/// Reports what the object needs from a class or a controller that this cluster may lack.
void check_providers(session& s, const candidate_index& all, candidate& one) {
  const auto& what = one.what;
  const auto missing = [&](const std::string& api_version, const std::string& kind, const std::string& name) {
    return !is_coming(all, kind, "", name) &&
           s.server().find(item{builtin(api_version, kind, false), "", name}.path()).is_null();
  };
  for (const auto& name : storage_classes_of(what.object))
    if (!one.needs_data && missing("storage.k8s.io/v1", "StorageClass", name))
      one.remarks.push_back(fmt::format("there is no StorageClass {}, so the PVC will stay Pending", quote(name)));
  if (const auto host = what["spec.template.spec.nodeSelector"].member("kubernetes.io/hostname").text();
      !host.empty() && missing("v1", "Node", host))
    one.remarks.push_back(fmt::format("its pods select the node {}, which is not in this cluster", quote(host)));
  if (what.type.kind == "Ingress" && what.type.group == "networking.k8s.io") check_ingress(s, all, one);
  if (const auto name = what["spec.gatewayClassName"].text();
      what.type.kind == "Gateway" && !name.empty() && missing(what.type.api_version(), "GatewayClass", name))
    one.remarks.push_back(fmt::format("there is no GatewayClass {}, so it will not be served", quote(name)));
}

void check_data(session& s, candidate& claim) {
  const auto name = claim.what["spec.volumeName"].text();
  const auto present = s.server().find(claim.what.path());
  if (!present.is_null() && view(present)["spec.volumeName"] != name)
    fail("it already exists with another volume, so its data cannot be imported; delete it first");
  claim.data = plan_volume_import(s, name, claim.original_volume);
}

void check(session& s, const candidate_index& all, candidate& one) {
  auto& what = one.what;
  if (what.type.group == "kustomize.config.k8s.io" || (what.type.kind.empty() && has(what.source, "kustomization.y")))
    fail("it is a kustomization; import its directory with -k instead of -f");
  if (what.type.kind.empty() || what.type.version.empty()) fail("it has no apiVersion or no kind");
  const auto served = s.type_of(what.type.api_version(), what.type.kind);
  const auto type = served ? served : coming_type(all, what.type);
  if (!type) fail("this cluster has no kind {} in {}", what.type.kind, what.type.api_version());
  what.type = *type;
  what.ns = type->namespaced ? or_else(what.ns, s.ns()) : "";
  if (type->namespaced) place(what.object, "metadata.namespace") = what.ns;
  if (const auto* first = all.first_definition(what); first && first->object != what.object)
    one.remarks.push_back(
        fmt::format("its definition in {} is ignored, because {} has another one", what.source, first->source));
  if (what.type.group == "traefik.io" || what.type.group == "traefik.containo.us")
    one.remarks.emplace_back("it has no effect unless Traefik runs in this cluster");
  if (!served) return one.remarks.push_back("cannot be validated until its CRD is created");
  if (one.needs_data) check_data(s, one);
  one.exists = !what.name.empty() && !s.server().find(what.path()).is_null();
  if (one.exists) return;
  s.server().on_warning = [&](const std::string& text) { one.remarks.push_back(text); };
  rehearse(s, all, what);
  check_providers(s, all, one);
}

void report_objects(const session& s, const candidates& all, std::size_t left_out) {
  json::array rows;
  std::size_t refused = 0, existing = 0;
  for (const auto& each : all) {
    const auto add = [&](std::string_view verdict, const std::string& text) {
      rows.push_back(json::object{{"verdict", verdict},
                                  {"namespace", each.what.ns},
                                  {"object", each.what.title()},
                                  {"reason", text},
                                  {"file", each.what.source}});
    };
    refused += each.refusal.empty() ? 0 : 1;
    existing += each.exists ? 1 : 0;
    if (!each.refusal.empty())
      add("refused", each.what.source.empty() || each.what.source == "STDIN"
                         ? each.refusal
                         : fmt::format("{} (in {})", each.refusal, each.what.source));
    if (each.exists) add("exists", "already exists and is not changed");
    if (!each.data.remark.empty()) add(each.data.volume.is_null() ? "waits" : "copy", each.data.remark);
    for (const auto& text : each.exists ? words() : each.remarks)
      add("differs", text);
  }
  json::array errors;
  for (const auto& each : s.failures)
    errors.emplace_back(each.message);
  print_report(s.flags,
               json::object{{"items", rows},
                            {"errors", errors},
                            {"toCreate", all.size() - refused - existing},
                            {"present", existing},
                            {"refused", refused},
                            {"skipped", left_out}},
               {"verdict", "namespace", "object", "reason"});
  inform(s.flags, "{} to create, {} already present, {} refused, {} skipped as managed by the source cluster\n",
         all.size() - refused - existing, existing, refused, left_out);
}

void create(session& s, const item& what) {
  // A new type, and the service account of a new namespace, take a moment to appear.
  for (const auto until = in(10s);; std::this_thread::sleep_for(100ms)) {
    try {
      const auto made =
          s.server().send("POST", s.write_path(what.type.path(what.ns), "troupe-import", true), what.object);
      return inform(s.flags, "{} created{}\n", title_of(made), what.ns.empty() ? "" : " in " + what.ns);
    } catch (const failure& why) {
      if (view(why.status)["reason"] == "AlreadyExists")
        return inform(s.flags, "{} was created in the meantime and is not changed\n", what.title());
      const bool early = (why.not_found() && what.type.singular.empty()) ||
                         (why.code == 403 && has(why.message, "serviceaccount \"default\" not found"));
      if (!early || std::chrono::steady_clock::now() >= until) throw why.during("creating", what.title());
    }
  }
}

void create_all(session& s, const candidates& all) {
  for (const auto& each : all)
    if (!each.data.volume.is_null()) each.data.copy();
  for (const auto& each : all) {
    if (!each.data.volume.is_null()) {
      auto volume = candidate_of(each.data.volume).what;
      volume.type = s.type_named("persistentvolumes");
      create(s, volume);
      each.data.publish();
    }
    if (each.exists || !each.refusal.empty()) continue;
    // Without this PVC, a StatefulSet or a chart would create an empty one, so a failure stops the import.
    if (each.needs_data)
      create(s, each.what);
    else
      s.attempt([&] { create(s, each.what); });
  }
  const auto waiting =
      std::ranges::count_if(all, [](auto& each) { return each.data.volume.is_null() && !each.data.remark.empty(); });
  if (waiting != 0) inform(s.flags, "PVCs that still wait for their data: {}. See \"waits\" above.\n", waiting);
}

void import_selected(session& s) {
  const bool from_cluster = s.flags.given("from-kubeconfig") || s.flags.given("from-context");
  if (s.flags.given("output") && !contains({"json", "yaml"}, s.flags.text("output")))
    fail("--output must be json or yaml");
  if (s.flags.given("export") && (!from_cluster || s.flags.on("check")))
    fail("--export needs --from-kubeconfig or --from-context, and cannot be used with --check");
  if (s.flags.given("k3s-config")) {
    if (from_cluster || s.flags.given("filename")) fail("use --k3s-config first, and import the objects separately");
    return import_k3s_config(s.flags);
  }
  for (const std::string name : {"output-dir", "k3s-service"})
    if (s.flags.given(name)) fail("--{} needs --k3s-config", name);
  const bool only_crds = !from_cluster && s.flags.on("helm-crds");
  if ((from_cluster == s.flags.given("filename") && !only_crds) || (!from_cluster && s.flags.given("from-namespace")))
    fail("specify either files with -f, or a cluster with --from-kubeconfig or --from-context\n"
         "See 'troupe import --help' for usage.");
  if (s.flags.given("export")) return export_cluster(s);
  std::size_t left_out = 0;
  auto all = gather(s, left_out);
  std::ignore = s.types(true); // The verdicts must not rest on what an earlier command has seen.
  candidate_index index(all);
  for (auto& each : all) {
    try {
      check(s, index, each);
      index.accept(each.what);
    } catch (const failure& why) {
      if (why.bare || why.code == 401) throw;
      each.refusal = why.message;
    }
    s.server().on_warning = [](const std::string&) {}; // They are told once, in the report.
  }
  report_objects(s, all, left_out);
  if (std::ranges::any_of(all, [](auto& each) { return each.needs_data && !each.refusal.empty(); }))
    throw failure::verbatim("Nothing was created. Fix the refused PVCs, or use --empty-volumes to import no data.");
  const bool clean =
      s.failures.empty() && std::all_of(all.begin(), all.end(), [](auto& each) { return each.refusal.empty(); });
  if (!clean && (s.flags.on("check") || !s.flags.on("force")))
    throw failure::verbatim("Nothing was created. Use --force to import the valid objects anyway.");
  if (!s.flags.on("check")) create_all(s, all);
}

void run_import(session& s) {
  try {
    import_selected(s);
  } catch (const std::filesystem::filesystem_error& error) {
    fail("cannot read {}: {}", error.path1().string(), error.code().message());
  } catch (const command_error& error) {
    throw failure(error.what());
  }
}

} // namespace

command import_command() {
  return {
      "import",
      "",
      "Import manifests, or the objects of another cluster. All objects are validated first. If one is rejected,\n"
      "nothing is created unless you use --force. From k3s, it also imports the configuration and local-path volumes",
      "-f manifests/ -R --check\n--from-kubeconfig /etc/rancher/k3s/k3s.yaml\n--from-context kind-kind "
      "--from-namespace shop\n--k3s-config /etc/rancher/k3s\n"
      "--from-kubeconfig /etc/rancher/k3s/k3s.yaml --export k3s-export.yaml\n-f k3s-export.yaml",
      "@files check force#import from-context from-kubeconfig from-namespace export#import k3s-config "
      "output-dir#import data-dir#import empty-volumes helm-crds k3s-service output#import",
      run_import};
}

} // namespace troupe::tools::kubectl::importing
