#include "net/certificates/files.hpp"
#include "net/certificates/signing_request.hpp"
#include "policies/api/time.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/encoding.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <thread>
#include <utility>

namespace troupe::tools {

namespace {

namespace certificates = net::certificates;
namespace json = api::json;

constexpr std::string_view signing_requests_path = "/apis/certificates.k8s.io/v1/certificatesigningrequests";

struct user_settings : cluster_choice {
  std::string user, server, out;
  std::chrono::seconds ttl = std::chrono::hours(24);
  std::vector<std::string> groups;
};

void validate_subject(const user_settings& s) {
  constexpr std::size_t characters_max = 64; // The limit of X.509
  auto names = s.groups;
  names.push_back(s.user);
  for (const auto& name : names) {
    const auto characters = std::ranges::count_if(name, [](unsigned char c) { return (c & 0xc0) != 0x80; });
    if (name.empty() || std::cmp_greater(characters, characters_max))
      throw command_error(fmt::format("\"{}\": a user or group name must have 1 to 64 characters", name));
    if (std::ranges::any_of(name, [](unsigned char c) { return c < ' '; }))
      throw command_error("a user or group name must not contain control characters");
  }
  if (s.user.starts_with("system:"))
    throw command_error("names that start with system: belong to the cluster's components; choose another name");
  if (std::ranges::count(s.groups, "system:masters") > 0)
    throw command_error("--group: access through system:masters could never be revoked; bind the ClusterRole "
                        "cluster-admin to the user instead");
}

std::string approve_and_wait(api_client& cluster, const std::string& path, json::object request) {
  constexpr std::chrono::milliseconds poll_interval{50};
  constexpr int polls_max = 600;
  request["status"] = {{"conditions", json::array{json::object{
                                          {"type", "Approved"}, {"status", "True"}, {"reason", "KubeconfigCreate"}}}}};
  unwrap(cluster.put(path + "/approval", json::serialize(request)));
  for (int poll = 0; poll < polls_max; ++poll) {
    const auto current = unwrap(cluster.get(path));
    if (const auto pem = text::decode_base64(api::string_at(current, {"status", "certificate"})); pem && !pem->empty())
      return *pem;
    for (const auto& condition : api::list_at(current, {"status", "conditions"}))
      if (api::string_at(condition, {"type"}) == "Failed")
        throw command_error(fmt::format("the signer rejected the request: {}", api::string_at(condition, {"message"})));
    std::this_thread::sleep_for(poll_interval);
  }
  throw command_error("the certificate was not signed in time; see 'kubectl get csr'");
}

/// The approved request stays in the cluster as a record, until the controller manager deletes it.
certificates::credential request_certificate(api_client& cluster, const user_settings& s, std::int64_t seconds) {
  const auto key = unwrap(certificates::key::make_ec());
  const json::object spec{
      {"request", text::encode_base64(unwrap(certificates::make_signing_request(key, s.user, s.groups)))},
      {"signerName", "kubernetes.io/kube-apiserver-client"},
      {"expirationSeconds", seconds},
      {"usages", json::array{"digital signature", "client auth"}}};
  const json::object request{{"apiVersion", "certificates.k8s.io/v1"},
                             {"kind", "CertificateSigningRequest"},
                             {"metadata", {{"generateName", "kubeconfig-"}}},
                             {"spec", spec}};
  auto created = unwrap(cluster.post(std::string(signing_requests_path), json::serialize(request)));
  const auto path = fmt::format("{}/{}", signing_requests_path, api::string_at(created, {"metadata", "name"}));
  return {approve_and_wait(cluster, path, std::move(created)), key};
}

/// A loopback address is useless on another machine. The server advertises its virtual IP or its node's address.
std::string server_for_users(api_client& cluster) {
  const auto& current = cluster.to();
  if (!current.host.starts_with("127.") && current.host != "localhost" && current.host != "::1") return current.url();
  for (const auto& entry : objects_at(unwrap(cluster.get("/api")), "serverAddressByClientCIDRs")) {
    auto advertised = parse_server("https://" + cell(entry, "serverAddress"));
    if (!advertised) continue;
    advertised->ca_pem = current.ca_pem;
    const auto client = api_client::open(*advertised, std::chrono::seconds(3));
    if (client && (*client)->send("GET", "/version", {})) return advertised->url();
  }
  return current.url();
}

json::object kubeconfig_for(const std::string& user, const certificates::credential& credential,
                            const std::string& server, const std::string& authority_pem) {
  const auto list_of = [](const std::string& name, std::string_view member, json::object content) {
    return json::array{json::object{{"name", name}, {member, std::move(content)}}};
  };
  json::object cluster{{"server", server}};
  if (!authority_pem.empty()) cluster["certificate-authority-data"] = text::encode_base64(authority_pem);
  const json::object keys{{"client-certificate-data", text::encode_base64(credential.certificate_pem)},
                          {"client-key-data", text::encode_base64(credential.key.private_pem())}};
  const auto context = user + "@troupe";
  return {{"apiVersion", "v1"},
          {"kind", "Config"},
          {"clusters", list_of("troupe", "cluster", cluster)},
          {"users", list_of(user, "user", keys)},
          {"contexts", list_of(context, "context", {{"cluster", "troupe"}, {"user", user}})},
          {"current-context", context}};
}

void create_kubeconfig(const user_settings& s) {
  validate_subject(s);
  const auto seconds = s.ttl.count();
  if (!s.server.empty() && !(s.server.starts_with("https://") && parse_server(s.server)))
    throw command_error("--server: use a URL such as https://api.example.com:6443");
  std::error_code error;
  if (!s.out.empty() && std::filesystem::exists(std::filesystem::symlink_status(s.out, error)))
    throw command_error(fmt::format("{} already exists: choose another file, or delete it", s.out));
  if (!s.out.empty() && !std::filesystem::is_directory(std::filesystem::absolute(s.out).parent_path(), error))
    throw command_error(fmt::format("--out: the directory of {} does not exist", s.out));
  const auto cluster = connect_cluster(s);
  const auto server = s.server.empty() ? server_for_users(*cluster) : s.server;
  const auto credential = request_certificate(*cluster, s, seconds);
  const auto content = document_text(kubeconfig_for(s.user, credential, server, cluster->to().ca_pem),
                                     s.format == "json" ? "json" : "yaml");
  if (!s.out.empty())
    unwrap(certificates::save_private(s.out, content));
  else if (std::fputs(content.c_str(), stdout) == EOF || std::fflush(stdout) != 0)
    throw command_error("cannot write the kubeconfig to standard output");
  const auto expiration = unwrap(certificates::inspect(credential.certificate_pem)).not_after;
  fmt::print(stderr, "The kubeconfig for {} uses {} and expires at {}. Grant permissions with a role binding.\n",
             s.user, server, api::format_time(std::chrono::floor<std::chrono::seconds>(expiration)));
  fmt::print(stderr, "For read-only access, run: kubectl create clusterrolebinding {} --clusterrole=view --user={}\n",
             text::shell_word("view-" + s.user), text::shell_word(s.user));
}

} // namespace

command_runner declare_user_kubeconfig(CLI::App& app) {
  auto s = std::make_shared<user_settings>();
  auto* command = app.add_subcommand("kubeconfig", "Give users access to the cluster");
  command->require_subcommand(1);
  command->footer("Examples:\n  troupe kubeconfig create jane --group developers --ttl 30d --out jane.yaml");
  auto* create = command->add_subcommand("create", "Print a kubeconfig with a new client certificate for a user");
  create->add_option("user", s->user, "Name of the user")->required();
  create->add_option("--group", s->groups, "Group of the user")
      ->type_name("NAME")
      ->delimiter(',')
      ->allow_extra_args(false);
  add_unit_flag(*create, "--ttl", s->ttl, units::durations(units::second, 10 * units::minute, 365 * units::day),
                "How long the certificate is valid", invalid_status::failure);
  create->add_option("--server", s->server, "URL at which the user reaches the API (default: the virtual IP or a node)")
      ->type_name("URL");
  create->add_option("--out", s->out, "File to create, readable only by its owner (default: standard output)")
      ->type_name("FILE");
  declare_choice(*create, s);
  create->footer("You cannot revoke a certificate. To end a user's access early, delete the role bindings of the\n"
                 "user and of the groups.\n\n"
                 "Examples:\n"
                 "  troupe kubeconfig create jane --group developers --ttl 30d --out jane.yaml\n"
                 "  troupe kubeconfig create ci --server https://api.example.com:6443");
  return [s, create]() -> std::optional<int> {
    if (!*create) return std::nullopt;
    create_kubeconfig(*s);
    return 0;
  };
}

} // namespace troupe::tools
