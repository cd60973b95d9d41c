#include "policies/api/cli/portable.hpp"
#include "tools/kubectl/command.hpp"
#include <algorithm>
#include <thread>

namespace troupe::tools::kubectl::importing {

namespace {

/// An object on its way, and what is to be said about it.
struct candidate {
  item what;
  bool exists = false;
  std::string refusal{};
  words remarks{};
};
using candidates = std::vector<candidate>;

candidate candidate_of(json::value object) {
  const view seen = object;
  item what{builtin(seen["apiVersion"].text(), seen["kind"].text()), seen["metadata.namespace"].text(),
            seen["metadata.name"].text()};
  words remarks;
  if (what.type.kind == "PersistentVolumeClaim" && seen["status.phase"] == "Bound")
    remarks.emplace_back("the data of its volume is not copied");
  if (what.type.kind == "ServiceAccount" && what.name == "default")
    remarks.emplace_back("each namespace gets a new default ServiceAccount: add the imagePullSecrets to it afterwards");
  // A manifest that somebody wrote means its addresses and nodes; one that a cluster has printed does not.
  what.object = seen["metadata.uid"] || seen["metadata.resourceVersion"] ? portable(object) : object;
  return {.what = std::move(what), .remarks = std::move(remarks)};
}

std::vector<json::value> objects_of_cluster(session& target) {
  arguments flags;
  for (const std::string name : {"kubeconfig", "context"})
    if (target.flags.given("from-" + name)) flags.set(name, target.flags.text("from-" + name));
  for (const std::string name : {"kubeconfig", "request-timeout", "cache-dir"})
    if (!flags.given(name) && target.flags.given(name)) flags.set(name, target.flags.text(name));
  session source("import", flags, target.last_resort);
  source.server().on_warning = [](const std::string&) {}; // Of types that are deprecated there.
  if (source.server().to().server == target.server().to().server)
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
        for (auto& each : select_items(source, type, ns, ""))
          if (!named.empty() || !is_system_namespace(each.ns)) out.push_back(std::move(each.object));
      });
  }
  return out;
}

candidates gather(session& s, std::size_t& left_out) {
  std::vector<json::value> objects;
  if (!s.flags.given("filename")) objects = objects_of_cluster(s);
  for (auto& each : read_named_files(s))
    objects.push_back(std::move(each.object));
  const auto key = [](view object) {
    return fmt::format("{}/{}", object["metadata.namespace"], object["metadata.name"]);
  };
  std::set<std::string> selecting; // Services whose Endpoints a controller writes.
  for (const view each : objects)
    if (each["kind"] == "Service" && each["spec.selector"].size() != 0) selecting.insert(key(each));
  candidates out;
  for (auto& object : objects) {
    const view seen = object;
    const bool made = stays_behind(seen) || (seen["kind"] == "Endpoints" && selecting.contains(key(seen)));
    if (seen["metadata.uid"] && made)
      ++left_out;
    else
      out.push_back(candidate_of(std::move(object)));
  }
  std::stable_sort(out.begin(), out.end(),
                   [](auto& a, auto& b) { return creation_rank(a.what.type.kind) < creation_rank(b.what.type.kind); });
  return out;
}

/// It is among those that will be created, and are checked before.
bool is_coming(const candidates& all, std::string_view kind, const std::string& ns, const std::string& name) {
  return std::any_of(all.begin(), all.end(), [&](const candidate& each) {
    return each.what.type.kind == kind && each.what.ns == ns && each.what.name == name && !each.exists &&
           each.refusal.empty();
  });
}

std::optional<resource_type> coming_type(const candidates& all, const resource_type& wanted) {
  for (const auto& each : all) {
    const auto spec = each.what["spec"];
    if (each.what.type.kind != "CustomResourceDefinition" || !each.refusal.empty() || spec["group"] != wanted.group ||
        spec["names.kind"] != wanted.kind || !spec["versions"].item_with("name", wanted.version))
      continue;
    return resource_type{wanted.group, wanted.version, spec["names.plural"].text(),
                         "",           wanted.kind,    spec["scope"] == "Namespaced"};
  }
  return std::nullopt;
}

/// Lets the server judge the object. What it refers to and is not there yet is kept out of that.
void rehearse(session& s, const candidates& all, const item& what) {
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

void check(session& s, const candidates& all, candidate& one) {
  auto& what = one.what;
  if (what.type.kind.empty() || what.type.version.empty()) fail("it has no apiVersion or no kind");
  const auto served = s.type_of(what.type.api_version(), what.type.kind);
  const auto type = served ? served : coming_type(all, what.type);
  if (!type) fail("this cluster has no kind {} in {}", what.type.kind, what.type.api_version());
  what.type = *type;
  what.ns = type->namespaced ? or_else(what.ns, s.ns()) : "";
  if (type->namespaced) place(what.object, "metadata.namespace") = what.ns;
  if (!served) return one.remarks.push_back("cannot be validated until its CRD is created");
  one.exists = !what.name.empty() && !s.server().find(what.path()).is_null();
  if (one.exists) return;
  s.server().on_warning = [&](const std::string& text) { one.remarks.push_back(text); };
  rehearse(s, all, what);
  const auto wanted = what["spec.storageClassName"].text();
  if (what.type.kind == "PersistentVolumeClaim" && !wanted.empty() && !is_coming(all, "StorageClass", "", wanted) &&
      s.server().find(item{builtin("storage.k8s.io/v1", "StorageClass", false), "", wanted}.path()).is_null())
    one.remarks.push_back(fmt::format("there is no StorageClass {}, so the PVC will stay Pending", quote(wanted)));
}

void report(const candidates& all, std::size_t left_out) {
  std::string lines;
  std::size_t refused = 0, existing = 0;
  for (const auto& each : all) {
    const auto add = [&](std::string_view verdict, const std::string& text) {
      lines += printable(
          fmt::format("{}\t{}\t{}\t{}\n", verdict, each.what.ns, each.what.title(), replace_all(text, "\n", " ")));
    };
    refused += each.refusal.empty() ? 0 : 1;
    existing += each.exists ? 1 : 0;
    if (!each.refusal.empty()) add("refused", each.refusal);
    if (each.exists) add("exists", "already exists and is not changed");
    for (const auto& text : each.exists ? words() : each.remarks)
      add("differs", text);
  }
  if (!lines.empty()) print_table("VERDICT\tNAMESPACE\tOBJECT\tREASON\n" + lines + "\n");
  say("{} to create, {} already present, {} refused, {} skipped as managed by the source cluster\n",
      all.size() - refused - existing, existing, refused, left_out);
}

void create(session& s, const item& what) {
  // A new type, and the service account of a new namespace, take a moment to appear.
  for (const auto until = in(10s);; std::this_thread::sleep_for(100ms)) {
    try {
      const auto made =
          s.server().send("POST", s.write_path(what.type.path(what.ns), "troupe-import", true), what.object);
      return say("{} created{}\n", title_of(made), what.ns.empty() ? "" : " in " + what.ns);
    } catch (const failure& why) {
      if (view(why.status)["reason"] == "AlreadyExists")
        return say("{} was created in the meantime and is not changed\n", what.title());
      const bool early = (why.not_found() && what.type.singular.empty()) ||
                         (why.code == 403 && has(why.message, "serviceaccount \"default\" not found"));
      if (!early || std::chrono::steady_clock::now() >= until) throw why.during("creating", what.title());
    }
  }
}

void run_import(session& s) {
  const bool from_cluster = s.flags.given("from-kubeconfig") || s.flags.given("from-context");
  if (from_cluster == s.flags.given("filename") || (!from_cluster && s.flags.given("from-namespace")))
    fail("specify either files with -f, or a cluster with --from-kubeconfig or --from-context\n"
         "See 'troupe import --help' for usage.");
  std::size_t left_out = 0;
  auto all = gather(s, left_out);
  std::ignore = s.types(true); // The verdicts must not rest on what an earlier command has seen.
  for (auto& each : all) {
    try {
      check(s, all, each);
    } catch (const failure& why) {
      if (why.bare || why.code == 401) throw;
      each.refusal = why.message;
    }
    s.server().on_warning = [](const std::string&) {}; // They are told once, in the report.
  }
  report(all, left_out);
  const bool clean =
      s.failures.empty() && std::all_of(all.begin(), all.end(), [](auto& each) { return each.refusal.empty(); });
  if (!clean && (s.flags.on("check") || !s.flags.on("force")))
    throw failure::verbatim("Nothing was created. Use --force to import the valid objects anyway.");
  if (s.flags.on("check")) return;
  for (const auto& each : all)
    if (!each.exists && each.refusal.empty()) s.attempt([&] { create(s, each.what); });
}

} // namespace

command import_command() {
  return {"import",
          "",
          "Import manifests, or the objects of another cluster. All objects are validated first. If one is rejected,\n"
          "nothing is created unless you use --force",
          "-f manifests/ -R --check\n--from-kubeconfig /etc/rancher/k3s/k3s.yaml\n--from-context kind-kind "
          "--from-namespace shop",
          "@files check force#import from-context from-kubeconfig from-namespace",
          run_import};
}

} // namespace troupe::tools::kubectl::importing
