#include "policies/api/cli/portable.hpp"
#include "policies/api/cli/yaml_output.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/cloud_controller/load_balancer/address_book.hpp"
#include "policies/cluster/k3s/chart_versions.hpp"
#include "policies/cluster/k3s/local_path.hpp"
#include "policies/cluster/k3s/placement.hpp"
#include "policies/cluster/k3s/traefik.hpp"
#include "policies/framework/helm_types.hpp"
#include "policies/proxy/ingress/translation.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include "policies/text/base64.hpp"
#include "storage/files/replace.hpp"
#include "tools/import/k3s_config.hpp"
#include "tools/import/leftovers.hpp"
#include "tools/import/local_validation.hpp"
#include "tools/import/report.hpp"
#include "tools/import/volume_import.hpp"
#include "tools/kubectl/command.hpp"
#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <stdexcept>
#include <thread>
#include <utility>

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
  std::string source_uid{};
  std::vector<json::value> owners{}; ///< The owner references that are not restored yet
  words changes{};                   ///< The fields in which the existing object differs
};
using candidates = std::vector<candidate>;

bool requests_address(view object) {
  return object["kind"] == "Service" &&
         !policies::load_balancer::address_request_of(object.value().as_object()).addresses.empty();
}

candidate candidate_of(const json::value& object) {
  const view seen = object;
  auto what = identity_of(seen);
  words remarks;
  if (what.type.kind == "PersistentVolumeClaim" && seen["status.phase"] == "Bound")
    remarks.emplace_back("the data of its volume is not copied");
  if (what.type.kind == "ServiceAccount" && what.name == "default")
    remarks.emplace_back("each namespace gets a new default ServiceAccount: add the imagePullSecrets to it afterwards");
  if (what.type.kind == "PersistentVolume" && !k3s::directory_of(seen).empty())
    remarks.push_back(fmt::format("pods use {} in place; it is not copied", k3s::directory_of(seen)));
  if (seen["type"] == "helm.sh/release.v1" && seen["metadata.labels.status"].text().starts_with("pending-"))
    remarks.emplace_back("Helm had not finished this revision; run 'helm rollback' before the next upgrade");
  if (const auto rules = seen["spec.ingress"].text();
      what.type.kind == "NetworkPolicy" && has(rules, "traefik") && !has(rules, "kubernetes.io/"))
    remarks.emplace_back("its selectors may not match the built-in ingress proxy; to allow it, select the pod label "
                         "troupe.dev/component=ingress in kube-system");
  if (what.type.kind == "HelmChart" && has(seen["spec.chart"].text(), "%{KUBERNETES_API}%"))
    remarks.emplace_back("the API server serves no charts; put the archive in spec.chartContent");
  if (const auto component = replaced_component(seen); !component.empty())
    remarks.push_back(fmt::format("it conflicts with a built-in component unless Troupe runs with --disable {}; set "
                                  "that, or uninstall this add-on",
                                  component));
  if (k3s::lacks_chart_version(seen)) remarks.emplace_back("it has no version, so Helm installs the latest one");
  if (const auto address = seen["status.loadBalancer.ingress"].item(0)["ip"];
      address && what.type.kind == "Service" && !requests_address(seen)) {
    remarks.push_back(fmt::format("its address {} may change; to keep a pool address, set loadBalancerIP", address));
    // k3s serves it there too, which lets any Service capture the traffic of the host's local servers.
    remarks.emplace_back("it is not served on 127.0.0.1; programs on a node must use its address or node port");
  }
  // A manifest that somebody wrote means its addresses and nodes; one that a cluster has printed does not.
  what.object = seen["metadata.uid"] || seen["metadata.resourceVersion"] ? portable(object) : object;
  candidate out{.what = std::move(what), .remarks = std::move(remarks), .source_uid = seen["metadata.uid"].text()};
  // With the UID of another cluster, a reference would make the garbage collector delete the object.
  for (const auto owner : seen["metadata.ownerReferences"].items())
    out.owners.push_back(owner.value());
  if (!out.owners.empty()) erase(out.what.object, "metadata.ownerReferences");
  return out;
}

/// Removes the objects of system namespaces, except those that clearly belong to the user.
void drop_system_objects(std::vector<json::value>& objects, json::array& skipped) {
  const auto is_chart = [](view object) { return object["apiVersion"] == policies::helm::api_version; };
  std::set<std::string> chart_inputs, custom_groups;
  for (const view each : objects) {
    if (is_chart(each)) chart_inputs.insert(each["spec.repoCAConfigMap.name"].text());
    if (each["kind"] == "CustomResourceDefinition") custom_groups.insert(each["spec.group"].text());
  }
  std::erase_if(objects, [&](view each) {
    const bool is_input = each["kind"] == "ConfigMap" && chart_inputs.contains(each["metadata.name"].text());
    const auto ns = each["metadata.namespace"].text();
    if (!is_system_namespace(ns) || is_chart(each) || is_input || belongs_to_user(each) ||
        k3s::is_local_path_claim(each))
      return false;
    if (custom_groups.contains(identity_of(each).type.group) && custom_resource_belongs_to_user(each)) return false;
    skipped.push_back(report_row("skipped", identity_of(each), system_skip_reason(each)));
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

std::vector<json::value> objects_of_cluster(session& target, json::array& skipped) {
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
    if (!contains(type.verbs, "list") || (!named.empty() && !type.namespaced)) continue;
    if (!contains(type.verbs, "create") || is_cluster_state(type.resource_name())) {
      skipped.push_back(report_row("skipped", item{type, "", "*"}, routine_skip::cluster_state));
      continue;
    }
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
  if (named.empty()) drop_system_objects(out, skipped);
  return out;
}

void export_cluster(session& s) {
  json::array skipped;
  const auto objects = objects_of_cluster(s, skipped);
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
  print_object_report(s.flags, json::object{{"file", file.string()}, {"exported", objects.size()}, {"items", skipped}});
  inform(s.flags, "Exported {} objects to {}. Keep it private, because it contains Secrets.\n", objects.size(),
         file.string());
}

/// Decides which objects of the source are imported, where that depends on other objects.
class source_index {
public:
  source_index(const std::vector<json::value>& objects, bool with_data)
      : with_data_(with_data), has_traefik_(std::ranges::any_of(objects, k3s::installs_traefik)) {
    for (const view each : objects) {
      if (each["kind"] == "PersistentVolume") volumes_[each["metadata.name"].text()] = each;
      if (each["kind"] == "Service" && each["spec.selector"].size() != 0) selecting_.insert(key(each));
    }
    for (const view each : objects)
      if (needs_data(each)) claimed_.insert(each["spec.volumeName"].text());
  }

  [[nodiscard]] view volume_of(view claim) const {
    const auto found = volumes_.find(claim["spec.volumeName"].text());
    return found == volumes_.end() ? view() : found->second;
  }
  [[nodiscard]] bool needs_data(view object) const {
    if (!with_data_ || !k3s::has_lasting_data(object)) return false;
    const auto volume = volume_of(object);
    return volume ? k3s::is_local_path_volume(volume) : k3s::is_local_path_claim(object);
  }
  [[nodiscard]] bool moves_with_claim(view object) const {
    return k3s::is_local_path_volume(object) && claimed_.contains(object["metadata.name"].text());
  }
  [[nodiscard]] std::string reason_to_skip(view object) const {
    if (k3s::is_local_path_volume(object))
      return fmt::format("{} is not copied, because {}", k3s::directory_of(object),
                         with_data_ ? "no imported PVC uses it" : "of --empty-volumes");
    if (needs_data(object) || (!object["metadata.uid"] && !is_bundled_chart(object))) return {};
    // The new release adopts the class. Until then, it keeps the built-in proxy away from Traefik's Ingresses and
    // ports.
    if (has_traefik_ && object["kind"] == "IngressClass" && is_from_bundled_release(object)) return {};
    if (object["kind"] == "Endpoints" && selecting_.contains(key(object))) return routine_skip::recreated;
    return skip_reason(object);
  }

private:
  static std::string key(view object) {
    return fmt::format("{}/{}", object["metadata.namespace"], object["metadata.name"]);
  }

  bool with_data_, has_traefik_;
  std::map<std::string, view> volumes_;
  std::set<std::string> claimed_, selecting_;
};

void drop_missing_owners(candidates& all) {
  std::set<std::string> imported;
  for (const auto& each : all)
    if (!each.source_uid.empty()) imported.insert(each.source_uid);
  for (auto& each : all)
    std::erase_if(each.owners, [&](view owner) {
      if (imported.contains(owner["uid"].text())) return false;
      each.remarks.push_back(
          fmt::format("it loses its owner {} {}, which is not imported", owner["kind"], owner["name"]));
      return true;
    });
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
  add(std::ranges::any_of(all, [](auto& each) { return ingress_class_of(each.what.object) == "traefik"; }) &&
          std::ranges::none_of(all, [](auto& each) { return k3s::installs_traefik(each.what.object); }),
      traefik, "is added: the built-in proxy serves this class, without Traefik's annotations");
  add(std::ranges::any_of(all, [](auto& each) { return storage_classes_of(each.what.object).contains("local-path"); }),
      json::object{{"apiVersion", "storage.k8s.io/v1"},
                   {"kind", "StorageClass"},
                   {"metadata", json::object{{"name", "local-path"}}},
                   {"provisioner", policies::volumes::local_provisioner},
                   {"volumeBindingMode", "WaitForFirstConsumer"}},
      "is added: the built-in local storage provides this class");
}

/// A Service loses its IP families with its addresses, so it would get the cluster's primary family.
void keep_ipv6_family(session& s, view original, candidate& one) {
  if (original["spec.ipFamilies"].item(0) != "IPv6" || one.what["spec.ipFamilies"]) return;
  const auto range = s.server().find("/apis/networking.k8s.io/v1/servicecidrs/kubernetes");
  if (has(view(range)["spec.cidrs"].text(), ":"))
    array_place(one.what.object, "spec.ipFamilies").emplace_back("IPv6");
  else
    one.remarks.emplace_back("it gets an IPv4 address, because this cluster has no IPv6 Service CIDR");
}

/// Each object becomes a candidate, the volume of a candidate, or a row in `skipped`.
candidates gather(session& s, json::array& skipped, json::array& leftovers) {
  std::vector<json::value> objects;
  if (s.flags.given("from-kubeconfig") || s.flags.given("from-context")) objects = objects_of_cluster(s, skipped);
  words sources(objects.size());
  for (auto& each : read_named_files(s)) {
    objects.push_back(std::move(each.object));
    sources.push_back(std::move(each.source));
  }
  pin_chart_versions(s, objects);
  if (const auto version = k3s::use_public_traefik_chart(objects); !version.empty())
    inform(s.flags, "Some objects need Traefik, so the HelmChart traefik installs its public chart {}\n", version);
  leftovers = find_leftovers(s, objects, skipped);
  const source_index source(objects, !s.flags.on("empty-volumes"));
  candidates out;
  for (std::size_t i = 0; i < objects.size(); ++i) {
    const view seen = objects[i];
    if (source.moves_with_claim(seen)) continue;
    if (const auto reason = source.reason_to_skip(seen); !reason.empty()) {
      skipped.push_back(report_row("skipped", identity_of(seen, sources[i]), reason));
      continue;
    }
    auto& added = out.emplace_back(candidate_of(objects[i]));
    added.what.source = sources[i];
    keep_ipv6_family(s, seen, added);
    added.needs_data = source.needs_data(seen);
    // A PVC that named a skipped volume would never bind.
    if (const auto volume = source.volume_of(seen); volume && !source.reason_to_skip(volume).empty())
      erase(added.what.object, "spec.volumeName");
    if (!added.needs_data) continue;
    added.remarks.clear();
    added.original_volume = source.volume_of(seen).value();
    // With the name of its volume, the PVC gets no empty one from a provisioner.
    place(added.what.object, "spec.volumeName") = seen["spec.volumeName"].text();
  }
  drop_missing_owners(out);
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
        !spec["versions"].item_with("name", wanted.version)["served"].truth())
      continue;
    if (each->exists) fail("the existing CRD {} does not serve {}; update it first", each->what.name, wanted.version);
    if (spec["conversion.webhook.clientConfig.service"] &&
        !spec["versions"].item_with("name", wanted.version)["storage"].truth())
      fail("it needs the conversion webhook of its CRD; import with --force, and again when the webhook runs");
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
    for (const auto* each : all.of_kind("Namespace"))
      if (ns != what.ns && each->what.name == what.ns) validate_pod_security(what, each->what);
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

void check_placement(session& s, const candidate_index& all, candidate& one) {
  const auto required = k3s::node_requirements(one.what.object);
  if (required.is_null()) return;
  try {
    if (!k3s::has_matching_node(required, future_objects(s, all, builtin("v1", "Node", false), "")))
      one.remarks.push_back(
          fmt::format("no node matches {}; label or add a node, or edit the object", go_json(required)));
  } catch (const failure& error) {
    if (error.code != 403) throw;
    one.remarks.emplace_back("its node selection is not checked, because you may not list nodes");
  }
}

/// Reports what the object needs from a class or a controller that this cluster may lack.
void check_providers(session& s, const candidate_index& all, candidate& one) {
  const auto& what = one.what;
  const auto missing = [&](const std::string& api_version, const std::string& kind, const std::string& name) {
    return !is_coming(all, kind, "", name) &&
           s.server().find(item{builtin(api_version, kind, false), "", name}.path()).is_null();
  };
  // A PVC that names its volume needs no provisioner.
  for (const auto& name : storage_classes_of(what.object))
    if (what["spec.volumeName"].text().empty() && missing("storage.k8s.io/v1", "StorageClass", name))
      one.remarks.push_back(fmt::format("there is no StorageClass {}, so the PVC will stay Pending", quote(name)));
  if (const auto name = k3s::workload_pod_spec(what.object)["runtimeClassName"].text();
      !name.empty() && missing("node.k8s.io/v1", "RuntimeClass", name))
    one.remarks.push_back(
        fmt::format("there is no RuntimeClass {}, so its pods are rejected until you create it", quote(name)));
  check_placement(s, all, one);
  if (what.type.kind == "Ingress" && what.type.group == "networking.k8s.io") check_ingress(s, all, one);
  if (const auto name = what["spec.gatewayClassName"].text();
      what.type.kind == "Gateway" && !name.empty() && missing(what.type.api_version(), "GatewayClass", name))
    one.remarks.push_back(fmt::format("there is no GatewayClass {}, so it will not be served", quote(name)));
}

void check_data(session& s, const candidate_index& all, space_budget& space, candidate& claim) {
  const auto name = claim.what["spec.volumeName"].text();
  const auto present = s.server().find(claim.what.path());
  if (!present.is_null() && view(present)["spec.volumeName"] != name)
    fail("it already exists with another volume, so its data cannot be imported; delete it first");
  const auto classes = future_objects(s, all, builtin("storage.k8s.io/v1", "StorageClass", false), "");
  json::value storage_class;
  if (const auto found = classes.find({"", claim.what["spec.storageClassName"].text()})) storage_class = found->body();
  try {
    claim.data = plan_volume_import(s, claim.what, claim.original_volume, storage_class, space);
  } catch (const std::runtime_error& error) {
    fail("cannot copy its data: {}", error.what());
  }
  if (!claim.data.conflict.empty() && !s.flags.on("force")) throw failure(claim.data.conflict);
}

/// A dry run fills in the defaults, so that the comparison also finds fields that the source has removed.
words changes_from(session& s, const item& what, view present) {
  auto trial = what.object;
  place(trial, "metadata.resourceVersion") = present["metadata.resourceVersion"].text();
  // The default class is filled in only on creation.
  if (what.type.kind == "Ingress" && ingress_class_of(trial).empty() && present["spec.ingressClassName"])
    place(trial, "spec.ingressClassName") = present["spec.ingressClassName"].text();
  try {
    return changed_fields(s.server().send("PUT", what.path() + "?dryRun=All", trial), present, true);
  } catch (const failure& error) {
    if (error.code == 0) throw;
    return changed_fields(what.object, present, false);
  }
}

void check_helm_release(session& s, candidate& one) {
  const auto& what = one.what;
  if (what["type"] != "helm.sh/release.v1" || what["metadata.labels.status"] != "deployed") return;
  if (!select_items(s, what.type, what.ns, "owner=helm,status=deployed,name=" + what["metadata.labels.name"].text())
           .empty())
    one.remarks.emplace_back("another revision of this release is installed; run 'helm upgrade' to update its objects");
}

/// A dry run allocates nothing, so it cannot find a conflict within the import.
void check_node_ports(const candidate_index& all, const candidate& one) {
  for (const auto port : one.what["spec.ports"].items()) {
    if (port["nodePort"].number() == 0) continue;
    for (const auto* other : all.of_kind("Service")) {
      if (other->what.ns == one.what.ns && other->what.name == one.what.name) break;
      if (!other->exists && other->refusal.empty() &&
          other->what["spec.ports"].item_with("nodePort", port["nodePort"].text()))
        fail("the Service {}/{} also has the node port {}", other->what.ns, other->what.name, port["nodePort"]);
    }
  }
}

void check_coming_resource(session& s, const candidate_index& all, candidate& one) {
  const auto& ns = one.what.ns;
  if (!ns.empty() && !is_coming(all, "Namespace", "", ns))
    s.server().get(item{builtin("v1", "Namespace", false), "", ns}.path());
  for (const auto* each : all.of_kind("CustomResourceDefinition")) {
    if (!each->refusal.empty() || each->what.name != one.what.type.resource_name()) continue;
    if (!each->what["spec.versions"].item_with("name", one.what.type.version)) continue;
    if (const auto warning = validate_custom_resource(one.what, each->what.object); !warning.empty())
      one.remarks.push_back(warning);
    return;
  }
}

void check_traefik_object(const candidate_index& all, candidate& one) {
  const auto installs = [](const candidate* each) { return k3s::installs_traefik(each->what.object); };
  if (std::ranges::any_of(all.of_kind("HelmChart"), installs)) return;
  if (k3s::is_traefik_group(one.what.type.group))
    one.remarks.emplace_back("it has no effect unless Traefik runs in this cluster");
  if (one.what.type.kind == "HelmChartConfig" && one.what.name == "traefik")
    one.remarks.emplace_back("it has no effect unless you install Traefik with a HelmChart of this name");
}

void check(session& s, const candidate_index& all, space_budget& space, candidate& one) {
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
  check_traefik_object(all, one);
  if (!served) return check_coming_resource(s, all, one);
  if (one.needs_data) check_data(s, all, space, one);
  if (const auto present = what.name.empty() ? json::value() : s.server().find(what.path()); !present.is_null()) {
    if (view(present)["metadata.deletionTimestamp"])
      fail("it is being deleted here; repeat the import when it is gone");
    one.changes = changes_from(s, what, present);
    one.exists = true;
    // An interrupted import may not have restored the owners yet. Other objects must not get any.
    if (view(present)["metadata.ownerReferences"] ||
        !view(present)["metadata.managedFields"].item_with("manager", "troupe-import"))
      one.owners.clear();
    return;
  }
  s.server().on_warning = [&](const std::string& text) { one.remarks.push_back(text); };
  rehearse(s, all, what);
  if (what.type.kind == "Service") check_node_ports(all, one);
  check_helm_release(s, one);
  check_providers(s, all, one);
}

void report_objects(const session& s, const candidates& all, const json::array& skipped, const json::array& leftovers) {
  auto rows = skipped;
  std::size_t refused = 0, existing = 0;
  for (const auto& each : all) {
    const auto add = [&](std::string_view verdict, const std::string& text) {
      rows.push_back(report_row(verdict, each.what, text));
    };
    refused += each.refusal.empty() ? 0 : 1;
    existing += each.exists ? 1 : 0;
    if (!each.refusal.empty())
      add("refused", each.what.source.empty() || each.what.source == "STDIN"
                         ? each.refusal
                         : fmt::format("{} (in {})", each.refusal, each.what.source));
    if (each.exists) add("exists", "already exists and is not changed");
    if (!each.changes.empty())
      add("differs",
          fmt::format("the source has other values in {}; edit the object to adopt them", join(each.changes, ", ")));
    if (each.refusal.empty() && !each.data.conflict.empty()) add("differs", each.data.conflict);
    if (!each.data.remark.empty()) add(each.data.volume.is_null() ? "waits" : "copy", each.data.remark);
    for (const auto& text : each.exists ? words() : each.remarks)
      add("differs", text);
  }
  rows.insert(rows.end(), leftovers.begin(), leftovers.end());
  json::array errors;
  for (const auto& each : s.failures)
    errors.emplace_back(each.message);
  print_object_report(s.flags, json::object{{"items", rows},
                                            {"errors", errors},
                                            {"toCreate", all.size() - refused - existing},
                                            {"present", existing},
                                            {"refused", refused},
                                            {"skipped", skipped.size()}});
  inform(s.flags, "{} to create, {} already present, {} refused, {} skipped\n", all.size() - refused - existing,
         existing, refused, skipped.size());
  if (const auto changed = std::ranges::count_if(all, [](auto& each) { return !each.changes.empty(); }); changed != 0)
    inform(s.flags, "Existing objects that differ from the source and are not updated: {}\n", changed);
}

void create(session& s, candidate& one) {
  const auto& what = one.what;
  s.server().on_warning = [&s, title = what.title(), reported = one.remarks](const std::string& text) {
    if (!contains(reported, text)) inform(s.flags, "Warning: {}: {}\n", title, text);
  };
  // A new type, and the service account of a new namespace, take a moment to appear.
  for (const auto until = in(10s);; std::this_thread::sleep_for(100ms)) {
    try {
      const auto made =
          s.server().send("POST", s.write_path(what.type.path(what.ns), "troupe-import", true), what.object);
      return inform(s.flags, "{} created{}\n", title_of(made), what.ns.empty() ? "" : " in " + what.ns);
    } catch (const failure& why) {
      if (view(why.status)["reason"] == "AlreadyExists") {
        one.owners.clear();
        const auto changes = join(changes_from(s, what, s.server().get(what.path())), ", ");
        return inform(s.flags, "{} was created in the meantime and is not changed{}\n", what.title(),
                      changes.empty() ? "" : "; the source has other values in " + changes);
      }
      const bool early = (why.not_found() && what.type.singular.empty()) ||
                         (why.code == 403 && has(why.message, "serviceaccount \"default\" not found"));
      if (!early || std::chrono::steady_clock::now() >= until) throw why.during("creating", what.title());
    }
  }
}

/// Gives `dependent` its owner references with the new UIDs, once it and all its owners exist.
void restore_owners(session& s, const std::map<std::string, const item*>& by_source_uid, candidate& dependent) {
  const auto exists = [&](view owner) { return by_source_uid.contains(owner["uid"].text()); };
  if (dependent.owners.empty() || !dependent.exists || !std::ranges::all_of(dependent.owners, exists)) return;
  json::value patch = json::object();
  for (auto& owner : std::exchange(dependent.owners, {})) {
    const auto present = s.server().get(by_source_uid.at(view(owner)["uid"].text())->path());
    place(owner, "uid") = view(present)["metadata.uid"].text();
    array_place(patch, "metadata.ownerReferences").push_back(owner);
  }
  s.server().call(
      {"PATCH", s.write_path(dependent.what.path(), "troupe-import"), go_json(patch), "application/merge-patch+json"});
}

void create_all(session& s, candidates& all) {
  std::map<std::string, std::vector<candidate*>> dependents;
  for (auto& each : all) {
    if (!each.data.volume.is_null()) each.data.copy();
    for (const view owner : each.owners)
      dependents[owner["uid"].text()].push_back(&each);
  }
  std::map<std::string, const item*> by_source_uid;
  for (auto& each : all) {
    if (!each.refusal.empty()) continue;
    if (!each.data.volume.is_null()) each.data.publish(s);
    const auto step = [&] {
      if (!each.exists) create(s, each);
      each.exists = true;
      by_source_uid[each.source_uid] = &each.what;
      restore_owners(s, by_source_uid, each);
      for (auto* dependent : dependents[each.source_uid])
        restore_owners(s, by_source_uid, *dependent);
    };
    // A controller would replace a missing PVC with an empty one, or generate a new password, so the import stops.
    if (each.needs_data || (each.what.type.kind == "Secret" && !s.flags.on("force")))
      step();
    else
      s.attempt(step);
  }
  for (const auto& each : all)
    if (each.exists && !each.owners.empty())
      inform(s.flags, "{} has no owner references until its owners are imported\n", each.what.title());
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
  json::array skipped, leftovers;
  auto all = gather(s, skipped, leftovers);
  std::ignore = s.types(true); // The verdicts must not rest on what an earlier command has seen.
  candidate_index index(all);
  space_budget space;
  for (auto& each : all) {
    try {
      check(s, index, space, each);
      index.accept(each.what);
    } catch (const failure& why) {
      if (why.bare || why.code == 401) throw;
      each.refusal = why.message;
    }
    s.server().on_warning = [](const std::string&) {}; // They are told once, in the report.
  }
  report_objects(s, all, skipped, leftovers);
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
  } catch (const std::runtime_error& error) {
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
