#include "tools/client/access.hpp"
#include "net/http/target.hpp"
#include "policies/api/cli/manifests.hpp"
#include <unistd.h>

namespace troupe::tools::kubectl {

namespace {

std::string data_or_file(view entry, const std::string& name) {
  if (const auto data = entry[name + "-data"].text(); !data.empty()) return from_base64(data);
  return entry[name] == "" ? "" : read_file(entry[name].text());
}

/// The status of the ExecCredential that the user's plugin prints.
json::value ask_plugin(view plugin, view cluster, const std::string& authority) {
  const auto version = plugin["apiVersion"].text(), command = plugin["command"].text();
  if (!contains({"client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1"}, version))
    fail("exec plugin: invalid apiVersion {}", quote(version));
  const bool interactive = plugin["interactiveMode"] != "Never" && isatty(STDIN_FILENO) != 0;
  if (plugin["interactiveMode"] == "Always" && !interactive)
    fail("exec plugin cannot support interactive mode: standard input is not a terminal");
  json::value request = json::object{{"kind", "ExecCredential"}, {"apiVersion", version}};
  place(request, "spec.interactive") = interactive;
  if (plugin["provideClusterInfo"].truth()) {
    auto& told = object_place(request, "spec.cluster");
    for (const auto* name : {"server", "tls-server-name", "insecure-skip-tls-verify"})
      if (cluster[name]) told[name] = cluster[name].value();
    if (!authority.empty()) told["certificate-authority-data"] = to_base64(authority);
    told["config"] = cluster["extensions"].item_with("name", "client.authentication.k8s.io/exec")["extension"].value();
  }
  words line = plugin["args"].texts(), variables(1, "KUBERNETES_EXEC_INFO=" + go_json(request));
  line.insert(line.begin(), command);
  for (const auto each : plugin["env"].items())
    variables.push_back(fmt::format("{}={}", each["name"], each["value"]));
  std::string output;
  try {
    if (const int code = run_program(line, variables, &output, interactive); code != 0)
      fail("executable {} failed with exit code {}", command, code);
    const auto answer = read_document(output);
    const auto status = view(answer)["status"];
    if (view(answer)["apiVersion"] != version)
      fail("plugin is configured to use API version {}, and returned version {}", version, view(answer)["apiVersion"]);
    if (!status["token"] && !status["clientCertificateData"]) fail("plugin didn't return a token or cert/key pair");
    return status.value();
  } catch (const failure& why) {
    throw failure::verbatim(trim(fmt::format("Unable to connect to the server: getting credentials: exec: {}\n\n{}",
                                             why.message, plugin["installHint"])));
  }
}

void add_credentials(server_access& to, view user, view cluster) {
  if (user["auth-provider"])
    fail("the auth-provider {} is not supported; use a credential plugin (exec)", user["auth-provider.name"]);
  to.tls.certificate_pem = data_or_file(user, "client-certificate");
  to.tls.key_pem = data_or_file(user, "client-key");
  auto token = user["tokenFile"] == "" ? user["token"].text() : trim(read_file(user["tokenFile"].text()));
  if (user["exec"] && token.empty() && to.tls.certificate_pem.empty() && !user["username"]) {
    const auto status = ask_plugin(user["exec"], cluster, to.tls.ca_pem);
    token = view(status)["token"].text();
    to.tls.certificate_pem = view(status)["clientCertificateData"].text();
    to.tls.key_pem = view(status)["clientKeyData"].text();
  }
  if (!token.empty())
    to.fields.add("Authorization", "Bearer " + token);
  else if (user["username"] != "")
    to.fields.add("Authorization", "Basic " + to_base64(fmt::format("{}:{}", user["username"], user["password"])));
}

} // namespace

std::vector<config_file> read_configs(const arguments& flags, const std::string& last_resort) {
  auto paths = split(environment("KUBECONFIG"), ':');
  if (const auto named = flags.text("kubeconfig"); !named.empty()) paths.assign(1, named);
  if (paths.empty()) {
    const auto usual = environment("HOME") + "/.kube/config";
    paths.push_back(!path_exists(usual) && path_exists(last_resort) ? last_resort : usual);
  }
  std::vector<config_file> out;
  for (const auto& path : paths) {
    if (path.empty()) continue;
    try {
      const auto text = path_exists(path) ? read_file(path) : "";
      out.push_back({path, trim(text).empty() ? json::value() : read_document(text)});
      if (!out.back().content.is_null() && !out.back().content.is_object()) fail("it is not a kubeconfig");
    } catch (const failure& why) {
      fail("error loading config file {}: {}", quote(path), why.message);
    }
  }
  return out;
}

void complete_from_pod(chosen_context& context) {
  const std::string folder = "/var/run/secrets/kubernetes.io/serviceaccount/";
  const auto host = environment("KUBERNETES_SERVICE_HOST"), port = environment("KUBERNETES_SERVICE_PORT");
  if (view(context.cluster)["server"] != "" || host.empty() || port.empty() || !path_exists(folder + "token")) return;
  place(context.cluster, "server") = "https://" + (has(host, ":") ? "[" + host + "]" : host) + ":" + port;
  if (!view(context.cluster)["certificate-authority"])
    place(context.cluster, "certificate-authority") = folder + "ca.crt";
  if (!view(context.user)["token"]) place(context.user, "tokenFile") = folder + "token";
  context.ns = or_else(context.ns, environment("POD_NAMESPACE"));
  if (context.ns.empty() && path_exists(folder + "namespace")) context.ns = trim(read_file(folder + "namespace"));
}

server_access access_of(const chosen_context& context) {
  const view cluster = context.cluster, user = context.user;
  server_access out{cluster["server"].text(), cluster["tls-server-name"].text()};
  if (out.url.empty()) fail("no cluster is configured: set KUBECONFIG, or use --kubeconfig or --server");
  if (cluster["proxy-url"] != "") fail("the cluster has a proxy-url, which this client does not support");
  if (!has(out.url, "://")) out.url = "https://" + out.url;
  out.tls.verify = !cluster["insecure-skip-tls-verify"].truth();
  out.tls.ca_pem = data_or_file(cluster, "certificate-authority");
  if (!out.tls.verify && !out.tls.ca_pem.empty())
    fail("specifying a root certificates file with the insecure flag is not allowed");
  if (out.url.starts_with("https://")) add_credentials(out, user, cluster); // Never in the clear.
  if (user["as"] != "") out.fields.add("Impersonate-User", user["as"].text());
  if (user["as-uid"] != "") out.fields.add("Impersonate-Uid", user["as-uid"].text());
  for (const auto& group : user["as-groups"].texts())
    out.fields.add("Impersonate-Group", group);
  for (const auto& [key, values] : user["as-user-extra"].members())
    for (const auto& value : values.texts())
      out.fields.add("Impersonate-Extra-" + net::http::percent_encode(key), value);
  return out;
}

} // namespace troupe::tools::kubectl
