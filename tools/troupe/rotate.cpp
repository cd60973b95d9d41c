#include "net/certificates/certificate.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include "policies/cluster/join/token.hpp"
#include "tools/troupe/flag_group.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/store_encryption.hpp"
#include "tools/troupe/subcommands.hpp"
#include <fmt/format.h>
#include <thread>

namespace troupe::tools {

namespace {

namespace certificates = net::certificates;
namespace joining = policies::joining;
namespace json = api::json;
using joining::key_action;
using joining::key_kind;
using joining::rotation_step;

constexpr const char* keys_path = "/troupe/v1/keys";
constexpr std::chrono::milliseconds poll_interval{200};
constexpr std::chrono::seconds restart_limit{20};

struct rotate_settings : cluster_choice {
  std::string timeout = "2m", grace = "90s";
  bool yes = false, keep_old = false, clients_restarted = false;
};

std::chrono::seconds duration_flag(std::string_view flag, const std::string& value) {
  const auto seconds = joining::parse_ttl(value);
  if (!seconds) throw command_error(fmt::format("{}: \"{}\" is not a duration such as 90s or 5m", flag, value));
  return std::chrono::seconds(*seconds);
}

/// Every request reads the kubeconfig and connects again, because a step restarts the server and can replace the file.
api_result<json::object> exchange_keys(const rotate_settings& s, const json::object* request) {
  const auto cluster = open_cluster(s, std::chrono::seconds(10));
  if (!cluster) return tl::make_unexpected(api_error{0, cluster.error()});
  return request != nullptr ? (*cluster)->post(keys_path, json::serialize(*request)) : (*cluster)->get(keys_path);
}

bool is_temporary(const api_error& error) { return error.code < 400 || error.code >= 429; }

/// Waits for a server that is unavailable, because an interrupted rotation can be restarting it.
json::object key_status(const rotate_settings& s) {
  unwrap(find_cluster(s));
  const auto deadline =
      std::chrono::steady_clock::now() + std::min(duration_flag("--timeout", s.timeout), restart_limit);
  auto status = exchange_keys(s, nullptr);
  if (!status && is_temporary(status.error()))
    fmt::print(stderr, "Waiting for the API server: {}\n", status.error().message);
  while (!status && is_temporary(status.error()) && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(poll_interval);
    status = exchange_keys(s, nullptr);
  }
  if (!status && status.error().code == 404)
    throw command_error("this API server does not support key rotation; upgrade the cluster first");
  return unwrap(std::move(status));
}

/// Sends `request`, and then lets nodes restart until all have applied the newest step. Returns the final status.
json::object roll_out(const rotate_settings& s, const rotation_step& step, json::object request) {
  const auto timeout = duration_flag("--timeout", s.timeout);
  auto deadline = std::chrono::steady_clock::now() + timeout;
  std::string pending, error;
  bool announced = false;
  for (; std::chrono::steady_clock::now() < deadline; std::this_thread::sleep_for(poll_interval)) {
    const auto status = exchange_keys(s, &request);
    error = status ? "" : status.error().message;
    if (!status && !is_temporary(status.error())) throw command_error(error);
    if (!status) continue;
    request.clear();
    if (!std::exchange(announced, true)) fmt::print(stderr, "{}\n", step.description);
    if (cell(*status, "step") != step.name)
      throw command_error("another command has changed the rotation; see 'troupe rotate status'");
    if (cell(*status, "pending").empty()) return *status;
    if (std::exchange(pending, cell(*status, "pending")) == pending) continue;
    deadline = std::chrono::steady_clock::now() + timeout;
    const auto& names = status->at("pending").as_array();
    fmt::print(stderr, "  waiting for {} ({} left)\n", names.front().as_string().c_str(), names.size());
  }
  throw command_error(fmt::format("no progress for {}: {}\nStart the nodes that are down, or remove them with 'troupe "
                                  "node remove'. Then run this command again.",
                                  s.timeout, error.empty() ? "waiting for " + pending : error));
}

/// Removes a key from the data of all ServiceAccount token Secrets. Their controller then fills it in again.
void refill_token_secrets(api_client& cluster, std::string_view key) {
  const auto patch = json::serialize(json::object{{"data", {{key, nullptr}}}});
  const auto secrets = cluster.get("/api/v1/secrets?fieldSelector=type%3Dkubernetes.io%2Fservice-account-token");
  for (const auto& secret : objects_at(unwrap(secrets), "items")) {
    const auto ns = api::string_at(secret, {"metadata", "namespace"}),
               name = api::string_at(secret, {"metadata", "name"});
    const auto response = unwrap(cluster.send("PATCH", fmt::format("/api/v1/namespaces/{}/secrets/{}", ns, name), patch,
                                              "application/merge-patch+json"));
    if (response.status == 200)
      fmt::print(stderr, "  replaced the {} of Secret {}/{}\n", key, ns, name);
    else if (response.status != 404)
      fmt::print(stderr, "Warning: cannot replace the {} of Secret {}/{} (status {}); recreate it\n", key, ns, name,
                 response.status);
  }
}

/// Each API server creates a ClusterTrustBundle for the CAs that it trusts.
void delete_old_trust_bundles(api_client& cluster, const std::string& authority) {
  const std::string path = "/apis/certificates.k8s.io/v1beta1/clustertrustbundles";
  for (const auto& bundle : objects_at(unwrap(cluster.get(path)), "items"))
    if (api::string_at(bundle, {"spec", "signerName"}) == "kubernetes.io/kube-apiserver-serving" &&
        api::string_at(bundle, {"spec", "trustBundle"}) != authority)
      unwrap(cluster.remove(fmt::format("{}/{}", path, api::string_at(bundle, {"metadata", "name"}))));
}

/// Whether clients must load both CAs before this step, because the old CA cannot sign its successor.
bool needs_client_restarts(const rotation_step& step, const json::object& status) {
  if (step.key != key_kind::authority || step.action != key_action::use) return false;
  const auto signer = policies::trust::certificates_in(cell(status, "authority")).at(0);
  return !unwrap(certificates::inspect(signer)).signs_authorities;
}

/// Throws if the step would lock out running pods or the user of this command.
void check_step(const rotate_settings& s, const rotation_step& step, const json::object& status) {
  if (step.key != key_kind::authority || step.action == key_action::add) return;
  if (step.action == key_action::use) {
    if (s.clients_restarted || !needs_client_restarts(step, status)) return;
    throw command_error("the old CA cannot sign its successor, so clients that loaded only the old CA would reject the "
                        "API server.\nThe cluster now publishes both CAs. Restart the pods that use the API, and "
                        "replace your copies of the kubeconfig.\nThen run this command with --clients-restarted.");
  }
  const auto signer = policies::trust::certificates_in(cell(status, "authority")).at(0);
  const auto own = unwrap(find_cluster(s)).certificate_pem;
  if (!own.empty() &&
      !certificates::verify(own, signer, certificates::purpose::client, std::chrono::system_clock::now()))
    throw command_error("your certificate is from the old CA, so the last step would lock you out.\nCopy "
                        "<data-dir>/kubeconfig from a control-plane node, and run this command again.");
}

void let_pods_reload_tokens(const rotate_settings& s) {
  const auto grace = duration_flag("--grace", s.grace);
  refill_token_secrets(*connect_cluster(s), "token");
  fmt::print(stderr, "Waiting {} s for pods to reload their tokens\n", grace.count());
  std::this_thread::sleep_for(grace);
}

/// Returns the first step that is not complete if `key` is being rotated, or else the key's first step.
const rotation_step* starting_step(key_kind key, const json::object& status) {
  const auto name = cell(status, "step");
  const auto* unfinished = cell(status, "pending").empty() ? joining::step_after(name) : joining::find_step(name);
  if (unfinished != nullptr && unfinished->key == key) return unfinished;
  return std::ranges::find(joining::rotation_steps, key, &rotation_step::key);
}

void run_steps(const rotate_settings& s, key_kind key) {
  auto status = key_status(s);
  for (const auto* step = starting_step(key, status); step != nullptr; step = joining::step_after(step->name)) {
    json::object request;
    if (cell(status, "step") != step->name || cell(status, "pending").empty()) {
      if (step->action == key_action::drop && s.keep_old) return;
      check_step(s, *step, status);
      if (step->action == key_action::drop && key == key_kind::service_account) let_pods_reload_tokens(s);
      request = {{"step", step->name}, {"after", api::int_at(status, {"version"})}};
    }
    status = roll_out(s, *step, std::move(request));
  }
  const auto cluster = connect_cluster(s);
  if (key == key_kind::encryption) reencrypt(*cluster);
  if (key != key_kind::authority) return;
  refill_token_secrets(*cluster, "ca.crt");
  delete_old_trust_bundles(*cluster, cell(status, "authority"));
}

void show_key_status(const rotate_settings& s) {
  auto status = key_status(s);
  const auto* step = joining::find_step(cell(status, "step"));
  const auto pending = cell(status, "pending");
  const auto* next = joining::step_after(cell(status, "step"));
  const bool in_progress = step != nullptr && (!pending.empty() || next != nullptr);
  const bool waits_for_clients = pending.empty() && next != nullptr && needs_client_restarts(*next, status);
  status["waitingForClients"] = waits_for_clients;
  status["inProgress"] = in_progress ? joining::key_name(step->key) : "";
  if (s.json()) return print_document(status, s.format);
  if (!in_progress) return fmt::print("No rotation is in progress.\n");
  fmt::print("Step: {} ({})\n", step->description, pending.empty() ? "complete" : "waiting for " + pending);
  if (waits_for_clients) fmt::print("Restart the pods that use the API, and replace your copies of the kubeconfig.\n");
  fmt::print("To continue, run 'troupe rotate {} --yes{}'.\n", joining::key_name(step->key),
             waits_for_clients ? " --clients-restarted" : "");
}

std::string_view effects_of(key_kind key) {
  if (key == key_kind::encryption) return "All encrypted objects are rewritten. Only API server hosts restart.";
  if (key == key_kind::service_account)
    return "Pods get new tokens. ServiceAccount tokens that are used outside the cluster stop working.";
  return "All join tokens are deleted. Copies of kubeconfigs and the certificates of stock kubelets stop working.\n"
         "To replace those without an interruption, add --keep-old.";
}

void rotate_key(const rotate_settings& s, key_kind key) {
  (void)duration_flag("--timeout", s.timeout);
  (void)duration_flag("--grace", s.grace);
  const auto status = key_status(s);
  if (!s.yes) {
    fmt::print(stderr, "The Troupe process restarts on one node after another. Containers keep running.\n{}\n",
               effects_of(key));
    throw command_error("nothing was changed: add --yes to rotate the key");
  }
  if (key == key_kind::authority && api::bool_at(status, {"encryptionDependsOnCA"})) run_steps(s, key_kind::encryption);
  run_steps(s, key);
  show_key_status(s);
  if (!s.keep_old) fmt::print(stderr, "Take a new backup now, because earlier ones contain the old keys.\n");
}

CLI::App* declare_rotation(CLI::App& rotate, const std::shared_ptr<rotate_settings>& s, key_kind key,
                           const std::string& summary) {
  auto* command = rotate.add_subcommand(std::string(joining::key_name(key)), summary);
  command->add_flag("--yes", s->yes, "Perform the rotation. Without this flag, the command only shows its effects");
  add_with_default(*command, "--timeout", s->timeout, "How long to wait for each node")->type_name("DURATION");
  if (key != key_kind::encryption)
    command->add_flag("--keep-old", s->keep_old, "Stop while the old key is still trusted. Run again to remove it");
  declare_choice(*command, s);
  command->footer(fmt::format("{}\n\nExamples:\n  troupe rotate {} --yes", effects_of(key), joining::key_name(key)));
  return command;
}

} // namespace

command_runner declare_rotate(CLI::App& app) {
  auto s = std::make_shared<rotate_settings>();
  auto* rotate = app.add_subcommand("rotate", "Replace the CA or another key of the cluster");
  rotate->require_subcommand(1);
  rotate->footer("If a rotation is interrupted, run the same command again.\n\n"
                 "Examples:\n  troupe rotate ca --yes\n  troupe rotate status");
  auto* ca = declare_rotation(*rotate, s, key_kind::authority, "Replace the CA and the certificates of all nodes");
  ca->add_flag("--clients-restarted", s->clients_restarted,
               "Confirm that all clients have loaded both CAs, if the command asks for that");
  auto* tokens =
      declare_rotation(*rotate, s, key_kind::service_account, "Replace the key that signs ServiceAccount tokens");
  add_with_default(*tokens, "--grace", s->grace, "How long pods can use their old tokens after they get new ones")
      ->type_name("DURATION");
  auto* encryption = declare_rotation(*rotate, s, key_kind::encryption, "Replace the secret that encrypts the store");
  auto* status = rotate->add_subcommand("status", "Show the progress of a rotation");
  declare_choice(*status, s);
  status->footer("Examples:\n  troupe rotate status\n  troupe rotate status -o json");
  return [=]() -> std::optional<int> {
    if (!*rotate) return std::nullopt;
    if (*status)
      show_key_status(*s);
    else
      rotate_key(*s, *ca ? key_kind::authority : *encryption ? key_kind::encryption : key_kind::service_account);
    return 0;
  };
}

} // namespace troupe::tools
