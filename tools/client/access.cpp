#include "tools/client/access.hpp"
#include "net/http/target.hpp"
#include "policies/api/cli/manifests.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/documents/encoding.hpp"
#include <unistd.h>

namespace troupe::tools::kubectl {

namespace {

/// Windows editors save files as UTF-16, or with a byte order mark.
std::string read_credential_file(const std::string& path) {
  auto bytes = read_file(path);
  return policies::documents::to_utf8(bytes).value_or(bytes);
}

std::string data_or_file(view entry, const std::string& name) {
  const auto data = entry[name + "-data"].text();
  if (data.empty()) return entry[name] == "" ? "" : read_credential_file(entry[name].text());
  try {
    return from_base64(data);
  } catch (const failure& error) {
    fail("{}-data is not base64: {}", name, error.message);
  }
}

/// Restores the spelling of names and tokens that YAML reads as numbers or booleans, such as 007 and no.
void restore_spelling(json::value& parsed, view as_written) {
  if (auto* items = parsed.if_array())
    for (std::size_t i = 0; i < items->size(); ++i)
      restore_spelling((*items)[i], as_written.item(i));
  if (!parsed.is_object()) return;
  for (auto& member : parsed.get_object()) {
    const std::string_view key = member.key();
    if ((member.value().is_number() || member.value().is_bool()) &&
        contains({"name", "cluster", "user", "namespace", "current-context", "token"}, key))
      member.value() = as_written.member(key).value();
    else if (key != "extension")
      restore_spelling(member.value(), as_written.member(key));
  }
}

json::value parse_kubeconfig(const std::string& text) {
  if (trim(text).empty()) return nullptr;
  auto out = read_document(text);
  if (!out.is_null() && !out.is_object()) fail("it is not a YAML mapping");
  if (const auto version = view(out)["apiVersion"].text("v1"); version != "v1")
    fail("no kind \"Config\" is registered for version {}", quote(version));
  if (const auto as_written = policies::documents::document::read(text, {.as_written = true, .lenient = true}))
    restore_spelling(out, as_written->value());
  return out;
}

/// Applies the credential plugin policy of the kuberc, and returns the program to run.
std::string permitted_plugin(const std::string& command, view preferences) {
  const auto policy = preferences["credentialPluginPolicy"];
  if (policy == "DenyAll") fail("plugin {} not allowed: policy set to \"DenyAll\"", quote(command));
  if (policy != "Allowlist") return command;
  auto path = look_path(command);
  if (path.empty()) fail("plugin path {} cannot be resolved for credential plugin allowlist check", quote(command));
  for (const auto entry : preferences["credentialPluginAllowlist"].items())
    if (look_path(entry["command"].text(entry["name"].text())) == path) return path;
  fail("plugin path {} is not permitted by the credential plugin allowlist", quote(path));
}

json::value parse_credential(const std::string& output) {
  try {
    if (auto out = read_document(output); out.is_object()) return out;
  } catch (const failure&) { // NOLINT(bugprone-empty-catch): the parser's message could quote a secret.
  }
  fail("decoding stdout: json parse error: the output is not an ExecCredential");
}

/// The status of the ExecCredential that the user's plugin prints.
json::value ask_plugin(const chosen_context& context, const std::string& authority) {
  const view plugin = view(context.user)["exec"], cluster = context.cluster;
  const auto version = plugin["apiVersion"].text(), command = plugin["command"].text();
  if (!contains({"client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1"}, version))
    fail("exec plugin: invalid apiVersion {}", quote(version));
  const bool interactive = plugin["interactiveMode"] != "Never" && !context.stdin_in_use && isatty(STDIN_FILENO) != 0;
  if (plugin["interactiveMode"] == "Always" && !interactive)
    fail("exec plugin cannot support interactive mode: standard input is {}",
         context.stdin_in_use ? "unavailable: used by stdin resource manifest reader" : "not a terminal");
  json::value request = json::object{{"kind", "ExecCredential"}, {"apiVersion", version}};
  place(request, "spec.interactive") = interactive;
  if (plugin["provideClusterInfo"].truth()) {
    auto& told = object_place(request, "spec.cluster");
    for (const auto* name : {"server", "tls-server-name", "insecure-skip-tls-verify"})
      if (cluster[name]) told[name] = cluster[name].value();
    if (!authority.empty()) told["certificate-authority-data"] = encode_base64(authority);
    told["config"] = cluster["extensions"].item_with("name", "client.authentication.k8s.io/exec")["extension"].value();
  }
  words line = plugin["args"].texts(), variables(1, "KUBERNETES_EXEC_INFO=" + go_json(request));
  for (const auto each : plugin["env"].items())
    variables.push_back(fmt::format("{}={}", each["name"], each["value"]));
  std::string output;
  try {
    line.insert(line.begin(), permitted_plugin(command, context.preferences));
    if (const int code = run_program(line, variables, &output, interactive); code != 0)
      fail("executable {} failed with exit code {}", command, code);
    const auto answer = parse_credential(output);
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

void add_credentials(endpoint& to, const chosen_context& context) {
  const view user = context.user;
  if (user["auth-provider"])
    fail("the auth-provider {} is not supported; use a credential plugin (exec)", user["auth-provider.name"]);
  to.certificate_pem = data_or_file(user, "client-certificate");
  to.key_pem = data_or_file(user, "client-key");
  to.token = user["token"].text();
  // As in client-go, the file takes precedence, and the token is the fallback for a missing file.
  if (const auto file = user["tokenFile"].text(); !file.empty() && (to.token.empty() || path_exists(file)))
    to.token = trim(read_credential_file(file));
  if (user["exec"] && to.token.empty() && to.certificate_pem.empty() && !user["username"]) {
    const auto status = ask_plugin(context, to.ca_pem);
    to.token = view(status)["token"].text();
    to.certificate_pem = view(status)["clientCertificateData"].text();
    to.key_pem = view(status)["clientKeyData"].text();
  }
  if (to.token.empty() && user["username"] != "")
    to.extra_headers.add("Authorization",
                         "Basic " + encode_base64(user["username"].text() + ":" + user["password"].text()));
}

/// Deleting the last local cluster leaves such a file.
bool has_no_entries(view config) {
  return config["clusters"].items().empty() && config["contexts"].items().empty() && config["users"].items().empty();
}

} // namespace

std::vector<config_file> read_configs(const arguments& flags, const std::string& last_resort) {
  auto paths = split(environment("KUBECONFIG"), ':');
  if (const auto named = flags.text("kubeconfig"); !named.empty()) paths.assign(1, named);
  const bool is_default = paths.empty();
  if (is_default) {
    const auto usual = environment("HOME") + "/.kube/config";
    paths.push_back(!path_exists(usual) && path_exists(last_resort) ? last_resort : usual);
  }
  std::vector<config_file> out;
  for (const auto& path : paths) {
    if (path.empty()) continue;
    try {
      out.push_back({path, parse_kubeconfig(path_exists(path) ? read_file(path) : "")});
    } catch (const failure& why) {
      fail("error loading config file {}: {}", quote(path), why.message);
    }
  }
  if (is_default && has_no_entries(out.front().content) && ::access(last_resort.c_str(), R_OK) == 0)
    out.front() = {last_resort, parse_kubeconfig(read_file(last_resort))};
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

endpoint endpoint_of(const chosen_context& context) {
  const view cluster = context.cluster, user = context.user;
  const auto url = cluster["server"].text();
  if (url.empty()) fail("no cluster is configured: set KUBECONFIG, or use --kubeconfig or --server");
  auto parsed = parse_server(has(url, "://") ? url : "https://" + url);
  if (!parsed) fail("host must be a URL or a host:port pair: {}", quote(url));
  auto out = std::move(*parsed);
  out.server_name = cluster["tls-server-name"].text();
  out.verify = cluster["insecure-skip-tls-verify"] != "true";
  out.ca_pem = data_or_file(cluster, "certificate-authority");
  out.ns = or_else(context.ns, out.ns);
  if (out.tls) add_credentials(out, context); // Credentials are never sent unencrypted.
  if (user["as"] != "") out.extra_headers.add("Impersonate-User", user["as"].text());
  if (user["as-uid"] != "") out.extra_headers.add("Impersonate-Uid", user["as-uid"].text());
  for (const auto& group : user["as-groups"].texts())
    out.extra_headers.add("Impersonate-Group", group);
  for (const auto& [key, values] : user["as-user-extra"].members())
    for (const auto& value : values.texts())
      out.extra_headers.add("Impersonate-Extra-" + net::http::percent_encode(key), value);
  return out;
}

} // namespace troupe::tools::kubectl
