#include "policies/api/cli/table_output.hpp"
#include "policies/apiserver/printing/table.hpp"
#include "tools/kubectl/describe/page.hpp"

// Volumes, claims, and what pods mount.
namespace troupe::tools::kubectl {

namespace {

struct volume_form {
  std::string_view member, type;
  std::string_view lines; ///< "Title=member" or "Title=member=text where it is missing", with commas between them
};

constexpr volume_form volume_forms[] = {
    {"hostPath", "HostPath (bare host directory volume)", "Path=path,HostPathType=type"},
    {"emptyDir", "EmptyDir (a temporary directory that shares a pod's lifetime)",
     "Medium=medium,SizeLimit=sizeLimit=<unset>"},
    {"secret", "Secret (a volume populated by a Secret)", "SecretName=secretName,Optional=optional=false"},
    {"configMap", "ConfigMap (a volume populated by a ConfigMap)", "Name=name,Optional=optional=false"},
    {"persistentVolumeClaim", "PersistentVolumeClaim (a reference to a PersistentVolumeClaim in the same namespace)",
     "ClaimName=claimName,ReadOnly=readOnly=false"},
    {"nfs", "NFS (an NFS mount that lasts the lifetime of a pod)", "Server=server,Path=path,ReadOnly=readOnly=false"},
    {"local", "LocalVolume (a persistent volume backed by local storage on a node)", "Path=path"},
    {"image", "Image (a container image or OCI artifact)", "Reference=reference,PullPolicy=pullPolicy"},
    {"csi", "CSI (a Container Storage Interface (CSI) volume source)",
     "Driver=driver,FSType=fsType,VolumeHandle=volumeHandle,ReadOnly=readOnly=false"},
    {"downwardAPI", "DownwardAPI (a volume populated by information about the pod)", ""},
    {"projected", "Projected (a volume that contains injected data from multiple sources)", ""},
};

void write_projection(page& to, view source) {
  for (const auto& [title, member] : {std::pair("Secret", "secret"), {"ConfigMap", "configMap"}})
    if (source[member])
      to.line(2, "{0}Name:\t{1}\n    {0}Optional:\t{2}", title, source[member]["name"],
              source[member]["optional"].text("<nil>"));
  if (source["downwardAPI"]) to.field(2, "DownwardAPI", "true");
  to.optional(2, "TokenExpirationSeconds", source["serviceAccountToken.expirationSeconds"]);
}

std::string modes_text(view modes) { return policies::printing::access_modes(modes.value().if_array()); }

std::string phase_text(const item& what) {
  const auto deleted = what["metadata.deletionTimestamp"];
  return deleted ? "Terminating (lasts " + age_of(deleted, now()) + ")" : what["status.phase"].text();
}

} // namespace

void write_volume_source(page& to, view volume) {
  for (const auto& form : volume_forms) {
    const auto source = volume[form.member];
    if (!source) continue;
    to.field(2, "Type", form.type);
    for (const auto& entry : split(form.lines, ',')) {
      const auto parts = split(entry, '=');
      if (parts[0] != "VolumeHandle" || source[parts[1]])
        to.field(2, parts[0], source[parts[1]].text(parts.size() > 2 ? parts[2] : ""));
    }
    if (form.member == "csi") to.list(2, "VolumeAttributes", pair_lines(source["volumeAttributes"]));
    for (const auto each : source["sources"].items())
      write_projection(to, each);
    if (form.member != "downwardAPI") return;
    to.line(2, "Items:");
    for (const auto each : source["items"].items())
      to.line(3, "{} -> {}", each["fieldRef.fieldPath"].text(each["resourceFieldRef.resource"].text()), each["path"]);
    return;
  }
  to.line(1, "<unknown>");
}

void write_volumes(page& to, view volumes, std::string_view indent) {
  to.line(0, "{}Volumes:{}", indent, volumes.size() == 0 ? "\t<none>" : "");
  for (const auto each : volumes.items()) {
    to.line(1, "{}{}:", indent.empty() ? "" : " ", each["name"]);
    write_volume_source(to, each);
  }
}

void describe_claim(page& to, session& s, const item& what) {
  const bool bound = what["spec.volumeName"] != "";
  to.names(what.object);
  to.field(0, "StorageClass", what["spec.storageClassName"]);
  to.field(0, "Status", phase_text(what));
  to.field(0, "Volume", what["spec.volumeName"]);
  to.marks(0, what["metadata"]);
  to.field(0, "Finalizers", bracketed(what["metadata.finalizers"]));
  to.field(0, "Capacity", bound ? what["status.capacity.storage"].text("0") : "");
  to.field(0, "Access Modes", bound ? modes_text(what["status.accessModes"]) : "");
  to.optional(0, "VolumeMode", what["spec.volumeMode"]);
  if (const auto source = what["spec.dataSource"]) {
    to.line(0, "DataSource:");
    to.optional(1, "APIGroup", source["apiGroup"]);
    to.line(1, "Kind:\t{}\n  Name:\t{}", source["kind"], source["name"]);
  }
  words users;
  for (const auto& pod : related(s, builtin("v1", "Pod"), what.ns))
    if (pod["spec.volumes"].item_with("persistentVolumeClaim.claimName", what.name) ||
        what["metadata.ownerReferences"].item_with("uid", pod["metadata.uid"].text()))
      users.push_back(pod.name);
  to.list(0, "Used By", users);
  if (what["status.conditions"].size() == 0) return;
  to.line(0, "Conditions:\n  Type\tStatus\tLastProbeTime\tLastTransitionTime\tReason\tMessage\n"
             "  ----\t------\t-----------------\t------------------\t------\t-------");
  for (const auto each : what["status.conditions"].items())
    to.line(1, "{} \t{} \t{} \t{} \t{} \t{}", each["type"], each["status"], long_time(each["lastProbeTime"]),
            long_time(each["lastTransitionTime"]), each["reason"], each["message"]);
}

void describe_volume(page& to, session&, const item& what) {
  const auto spec = what["spec"];
  to.names(what.object);
  to.marks(0, what["metadata"]);
  to.field(0, "Finalizers", bracketed(what["metadata.finalizers"]));
  to.field(0, "StorageClass", spec["storageClassName"]);
  to.field(0, "Status", phase_text(what));
  to.field(0, "Claim", spec["claimRef"] ? fmt::format("{}/{}", spec["claimRef.namespace"], spec["claimRef.name"]) : "");
  to.field(0, "Reclaim Policy", spec["persistentVolumeReclaimPolicy"]);
  to.field(0, "Access Modes", modes_text(spec["accessModes"]));
  to.optional(0, "VolumeMode", spec["volumeMode"]);
  to.field(0, "Capacity", spec["capacity.storage"]);
  const auto terms = spec["nodeAffinity.required.nodeSelectorTerms"].items();
  to.field(0, "Node Affinity", terms.empty() ? "<none>" : "\n  Required Terms:\t");
  for (std::size_t i = 0; i < terms.size(); ++i) {
    words lines;
    for (const auto each : terms[i]["matchExpressions"].items())
      lines.push_back(fmt::format("{} {}{}", each["key"], lower(each["operator"].text()),
                                  each["values"] ? " [" + join(each["values"].texts(), ", ") + "]" : ""));
    to.list(2, fmt::format("Term {}", i), lines, "    ");
  }
  to.field(0, "Message", what["status.message"]);
  to.line(0, "Source:");
  write_volume_source(to, spec);
}

void describe_storage_class(page& to, session&, const item& what) {
  const auto annotations = what["metadata.annotations"];
  to.names(what.object);
  to.field(0, "IsDefaultClass",
           annotations.member("storageclass.kubernetes.io/is-default-class") == "true" ? "Yes" : "No");
  to.field(0, "Annotations", or_else(pairs_text(annotations), "<none>"));
  to.field(0, "Provisioner", what["provisioner"]);
  to.field(0, "Parameters", or_else(pairs_text(what["parameters"]), "<none>"));
  to.field(0, "AllowVolumeExpansion",
           !what["allowVolumeExpansion"]          ? "<unset>"
           : what["allowVolumeExpansion"].truth() ? "True"
                                                  : "False");
  to.line(0, "MountOptions:{}",
          what["mountOptions"].size() == 0 ? "\t<none>" : "\n  " + join(what["mountOptions"].texts(), "\n  "));
  to.optional(0, "ReclaimPolicy", what["reclaimPolicy"]);
  to.optional(0, "VolumeBindingMode", what["volumeBindingMode"]);
}

void describe_config_map(page& to, session&, const item& what) {
  to.names(what.object);
  to.marks(0, what["metadata"]);
  to.line(0, "\nData\n====");
  for (const auto& [key, value] : what["data"].members())
    to.line(0, "{}:\n----\n{}\n", key, value);
  to.line(0, "\nBinaryData\n====");
  for (const auto& [key, value] : what["binaryData"].members())
    to.line(0, "{}: {} bytes", key, from_base64(value.text()).size());
  to.line(0, "");
}

void describe_secret(page& to, session&, const item& what) {
  to.names(what.object);
  to.marks(0, what["metadata"]);
  to.line(0, "\nType:\t{}\n\nData\n====", what["type"]);
  for (const auto& [key, value] : what["data"].members()) {
    const auto bytes = from_base64(value.text());
    to.field(0, key,
             key == "token" && what["type"] == "kubernetes.io/service-account-token"
                 ? bytes
                 : fmt::format("{} bytes", bytes.size()));
  }
}

} // namespace troupe::tools::kubectl
