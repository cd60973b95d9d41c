#include "actors/process/version.hpp"
#include "policies/api/cli/yaml_output.hpp"
#include "tools/kubectl/verbs.hpp"
#include <algorithm>

// What a server is and has.
namespace troupe::tools::kubectl {

using actors::cluster::version_document;

namespace {

/// The version of the program that -k runs, or an empty string if there is none.
std::string kustomize_version() {
  const auto path = look_path("kustomize");
  std::string output;
  return !path.empty() && run_program({path, "version"}, {}, &output, false) == 0 ? trim(output) : "";
}

void print_version(session& s) {
  const auto own = parse_json(version_document());
  const auto format = s.flags.text("output");
  if (!contains({"", "json", "yaml"}, format)) fail("--output must be 'yaml' or 'json'");
  json::value both = json::object{{"clientVersion", own}};
  if (format.empty()) say("Client Version: {}\n", view(own)["gitVersion"]);
  const auto kustomize = kustomize_version();
  if (!kustomize.empty()) place(both, "kustomizeVersion") = kustomize;
  if (!kustomize.empty() && format.empty()) say("Kustomize Version: {}\n", kustomize);
  if (!s.flags.on("client")) place(both, "serverVersion") = s.server().get("/version");
  if (!format.empty())
    write_out(format == "yaml" ? go_yaml(both) + "\n" : go_json(both, {.indent = 2, .sorted = false}) + "\n");
  else if (!s.flags.on("client"))
    say("Server Version: {}\n", view(both)["serverVersion.gitVersion"]);
}

void api_resources(session& s) {
  const auto format = s.flags.text("output"), order = s.flags.text("sort-by");
  if (!contains({"", "wide", "name"}, format)) fail("--output {} is not available", format);
  if (!contains({"", "name", "kind"}, order)) fail("--sort-by accepts only name or kind");
  auto types = preferred_versions(s.types(!s.flags.on("cached")));
  std::erase_if(types, [&](const resource_type& each) {
    const auto lacks = [&](const words& own, const char* name) {
      return std::ranges::any_of(s.flags.all(name), [&](auto& wanted) { return !contains(own, wanted); });
    };
    return each.verbs.empty() || s.flags.text("api-group", each.group) != each.group || lacks(each.verbs, "verbs") ||
           s.flags.on("namespaced", each.namespaced) != each.namespaced || lacks(each.categories, "categories");
  });
  const auto key = [&](const resource_type& each) {
    return std::pair(order.empty() ? each.group : order == "kind" ? each.kind : "", each.plural);
  };
  std::stable_sort(types.begin(), types.end(), [&](auto& a, auto& b) { return key(a) < key(b); });
  std::string lines;
  if (format != "name" && !s.flags.on("no-headers"))
    lines = fmt::format("NAME\tSHORTNAMES\tAPIVERSION\tNAMESPACED\tKIND{}\n",
                        format == "wide" ? "\tVERBS\tCATEGORIES" : "");
  for (const auto& each : types) {
    lines += format == "name" ? each.resource_name()
                              : fmt::format("{}\t{}\t{}\t{}\t{}", each.plural, join(each.short_names, ","),
                                            each.api_version(), each.namespaced, each.kind);
    lines += format == "wide" ? "\t" + join(each.verbs, ",") + "\t" + join(each.categories, ",") + "\n" : "\n";
  }
  print_table(lines);
}

void api_versions(session& s) {
  std::set<std::string> all;
  for (const auto& each : s.types(true))
    all.insert(each.api_version());
  for (const auto& each : all)
    say("{}\n", each);
}

void cluster_info(session& s) {
  const auto services = select_items(s, builtin("v1", "Service"), s.flags.text("namespace", "kube-system"),
                                     "kubernetes.io/cluster-service=true");
  const auto& url = s.server().to().server;
  say("Kubernetes control plane is running at {}\n", url);
  for (const auto& each : services) {
    const auto port = each["spec.ports"].item(0);
    const bool secure = port["name"] == "https" || port["port"] == "443";
    say("{} is running at {}{}/{}{}{}/proxy\n", each["metadata.labels"].member("kubernetes.io/name").text(each.name),
        url, each.type.path(each.ns), secure ? "https:" : "", each.name,
        secure || port["name"] ? ":" + port["name"].text() : "");
  }
}

} // namespace

void add_cluster(commands& to) {
  to.push_back({"version", "", "Print the client and server versions", "--client\n-o json", "client output#plain",
                print_version});
  to.push_back({"api-resources", "", "List the resource types that the server supports",
                "-o wide\n--namespaced=false --sort-by=name -o name",
                "api-group cached categories namespaced no-headers output#plain sort-by verbs", api_resources});
  to.push_back(
      {"cluster-info", "", "Print the addresses of the API server and the cluster's services", " ", "", cluster_info});
  to.push_back({"api-versions", "", "List the API versions that the server supports", " ", "", api_versions});
}

} // namespace troupe::tools::kubectl
