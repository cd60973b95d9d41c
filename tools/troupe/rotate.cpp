#include "net/certificates/certificate.hpp"
#include "net/certificates/jwt.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/duration.hpp"
#include "tools/client/api_client.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/store_encryption.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <chrono>
#include <fmt/format.h>
#include <thread>

namespace troupe::tools {

namespace {

namespace certificates = net::certificates;
namespace json = api::json;
namespace joining = policies::joining;
using joining::key_action;
using joining::key_kind;
using joining::rotation_step;

constexpr const char* keys_path = "/troupe/v1/keys";
constexpr std::chrono::milliseconds poll_interval{50};
constexpr std::chrono::seconds restart_limit{20};

struct rotate_settings : cluster_choice {
  std::chrono::seconds timeout{120}, grace{90};
  bool yes = false, keep_old = false, clients_restarted = false, revoke = false, cancel = false;
};

/// Every request reads the kubeconfig and connects again, because a step can replace the file and the CA.
api_result<json::object> exchange_keys(const rotate_settings& s, const json::object* request) {
  const auto cluster = open_cluster(s, std::chrono::seconds(10));
  if (!cluster) return tl::make_unexpected(api_error{0, cluster.error().message()});
  return request != nullptr ? (*cluster)->post(keys_path, json::serialize(*request)) : (*cluster)->get(keys_path);
}

bool is_temporary(const api_error& error) { return error.code < 400 || error.code >= 429; }

/// Waits for a server that is unavailable, because an older release restarts during a rotation.
json::object key_status(const rotate_settings& s) {
  unwrap(find_cluster(s));
  const auto deadline = std::chrono::steady_clock::now() + std::min(s.timeout, restart_limit);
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

bool is_canceled(const json::object& status) { return api::bool_at(status, {"canceled"}); }

/// Returns the first step that is not complete, or null if no rotation is in progress.
const rotation_step* unfinished_step(const json::object& status) {
  const auto name = cell(status, "step");
  return cell(status, "pending").empty() ? joining::step_after(name) : joining::find_step(name);
}

std::string_view description_of(const rotation_step& step, bool canceled) {
  if (!canceled || step.action == key_action::add) return step.description;
  return step.action == key_action::use ? "Returning to the old key" : "Removing the new key";
}

/// Sends `request`, and then advances the rollout until all online nodes have the newest step. Returns the final
/// status.
json::object roll_out(const rotate_settings& s, const rotation_step& step, json::object request) {
  auto deadline = std::chrono::steady_clock::now() + s.timeout;
  std::string pending, error;
  bool announced = false;
  for (; std::chrono::steady_clock::now() < deadline; std::this_thread::sleep_for(poll_interval)) {
    request["revoke"] = s.revoke;
    request["canceled"] = s.cancel;
    const auto status = exchange_keys(s, &request);
    error = status ? "" : status.error().message;
    if (!status && !is_temporary(status.error())) throw command_error(error);
    if (!status) continue;
    request.clear();
    if (!std::exchange(announced, true)) fmt::print(stderr, "{}\n", description_of(step, s.cancel));
    if (cell(*status, "step") != step.name || (!s.cancel && is_canceled(*status)))
      throw command_error("another command has changed the rotation; see 'troupe rotate status'");
    if (cell(*status, "pending").empty()) return *status;
    if (std::exchange(pending, cell(*status, "pending")) == pending) continue;
    deadline = std::chrono::steady_clock::now() + s.timeout;
    const auto& names = status->at("pending").as_array();
    fmt::print(stderr, "  waiting for {} ({} left)\n", names.front().as_string().c_str(), names.size());
  }
  throw command_error(fmt::format("no progress for {}: {}\nStart the nodes that are down, or remove them with 'troupe "
                                  "node remove'. Then run this command again.{}",
                                  text::format_duration(s.timeout), error.empty() ? "waiting for " + pending : error,
                                  s.cancel || joining::step_undoing(step.name) == nullptr
                                      ? ""
                                      : " To keep the old key instead, run 'troupe rotate cancel'."));
}

bool has_token_from(const json::object& secret, std::string_view key_id) {
  const auto token = text::decode_base64(api::string_at(secret, {"data", "token"})).value_or("");
  const auto parts = certificates::split_token(token);
  return parts && certificates::string_member(parts->header, "kid") == key_id;
}

/// Removes a key from the data of all ServiceAccount token Secrets. Their controller then fills it in again.
/// Secrets with a token from the key `signer_id` are skipped, because copies of a replaced token stop working.
void refill_token_secrets(api_client& cluster, std::string_view key, std::string_view signer_id = {}) {
  const auto patch = json::serialize(json::object{{"data", {{key, nullptr}}}});
  const auto secrets = cluster.get("/api/v1/secrets?fieldSelector=type%3Dkubernetes.io%2Fservice-account-token");
  for (const auto& secret : objects_at(unwrap(secrets), "items")) {
    if (!signer_id.empty() && has_token_from(secret, signer_id)) continue;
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
      // The controller manager may delete it first.
      if (auto done = cluster.remove(fmt::format("{}/{}", path, api::string_at(bundle, {"metadata", "name"})));
          !done && done.error().code != 404)
        unwrap(std::move(done));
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
    throw command_error("your certificate is from the CA that the last step removes, which would lock you out.\n"
                        "Copy "
                        "<data-dir>/kubeconfig from a control-plane node, and run this command again.");
}

void let_pods_reload_tokens(const rotate_settings& s) {
  const auto cluster = connect_cluster(s);
  const auto published = objects_at(unwrap(cluster->get("/openid/v1/jwks")), "keys"); // The first one signs.
  refill_token_secrets(*cluster, "token", published.empty() ? "" : cell(published.front(), "kid"));
  if (s.revoke) return;
  fmt::print(stderr, "Waiting {} s for pods to reload their tokens\n", s.grace.count());
  std::this_thread::sleep_for(s.grace);
}

/// Returns the first step that is not complete if `key` is being rotated, or else the key's first step.
const rotation_step* starting_step(key_kind key, const json::object& status) {
  const auto* unfinished = unfinished_step(status);
  if (unfinished != nullptr && unfinished->key == key) return unfinished;
  return std::ranges::find(joining::rotation_steps, key, &rotation_step::key);
}

/// Returns false if --keep-old has stopped the rotation.
bool run_steps(const rotate_settings& s, key_kind key) {
  auto status = key_status(s);
  for (const auto* step = s.cancel ? unfinished_step(status) : starting_step(key, status); step != nullptr;
       step = joining::step_after(step->name)) {
    json::object request;
    if (cell(status, "step") != step->name || cell(status, "pending").empty()) {
      if (step->action == key_action::drop && s.keep_old) return false;
      check_step(s, *step, status);
      if (step->action == key_action::drop && key == key_kind::service_account) let_pods_reload_tokens(s);
      request = {{"step", step->name}, {"after", api::int_at(status, {"version"})}};
    }
    status = roll_out(s, *step, std::move(request));
  }
  const auto cluster = connect_cluster(s);
  if (key == key_kind::encryption && !s.cancel) reencrypt(*cluster);
  if (key != key_kind::authority) return true;
  refill_token_secrets(*cluster, "ca.crt");
  delete_old_trust_bundles(*cluster, cell(status, "authority"));
  return true;
}

/// Returns the backup's `location` and an `error`. A failure does not fail the command, because running it again would
/// start another rotation.
json::object take_backup(const rotate_settings& s) {
  fmt::print(stderr, "Taking a backup with the current keys\n");
  const auto cluster = unwrap(open_cluster(s, std::chrono::minutes(11)));
  const auto deadline = std::chrono::steady_clock::now() + restart_limit;
  const auto path = std::string(keys_path) + "/backup";
  auto taken = cluster->post(path, "{}");
  while (!taken && is_temporary(taken.error()) && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(poll_interval);
    taken = cluster->post(path, "{}");
  }
  if (taken) return *taken;
  const auto& error = taken.error();
  return {{"location", ""}, {"error", error.code == 405 ? "the API server runs an older release" : error.message}};
}

void report_backup(const json::object& backup) {
  const auto location = cell(backup, "location"), error = cell(backup, "error");
  if (location.empty())
    return fmt::print(stderr,
                      "Warning: no backup was taken: {}\nRun 'troupe store snapshot save FILE' now, because earlier "
                      "backups contain other keys.\n",
                      error);
  fmt::print(stderr, "Backup saved at {}\n", location);
  if (!error.empty()) fmt::print(stderr, "Warning: {}\n", error);
}

void show_key_status(const rotate_settings& s, const json::object& backup = {}) {
  auto status = key_status(s);
  const auto* step = joining::find_step(cell(status, "step"));
  const auto pending = cell(status, "pending");
  const auto* next = unfinished_step(status);
  const bool waits_for_clients = pending.empty() && next != nullptr && needs_client_restarts(*next, status);
  status["waitingForClients"] = waits_for_clients;
  status["inProgress"] = next != nullptr ? joining::key_name(next->key) : "";
  if (!backup.empty()) status["backup"] = backup;
  if (s.json()) return print_document(status, s.format);
  if (const auto behind = cell(status, "behind"); !behind.empty())
    fmt::print("These nodes were offline, and get the current keys when they return: {}\n", behind);
  if (const auto revoked = cell(status, "revoked"); !revoked.empty())
    fmt::print("These workers were offline when the CA was revoked, and must join again: {}\n{}\n", revoked,
               joining::rejoin_advice);
  if (next == nullptr) return fmt::print("No rotation is in progress.\n");
  fmt::print("Step: {} ({})\n", description_of(*step, is_canceled(status)),
             pending.empty() ? "complete" : "waiting for " + pending);
  if (is_canceled(status)) return fmt::print("To continue, run 'troupe rotate cancel'.\n");
  if (waits_for_clients) fmt::print("Restart the pods that use the API, and replace your copies of the kubeconfig.\n");
  fmt::print("To continue, run 'troupe rotate {} --yes{}'.\n", joining::key_name(step->key),
             waits_for_clients ? " --clients-restarted" : "");
}

void finish_rotation(const rotate_settings& s, key_kind key) {
  if (!run_steps(s, key)) return show_key_status(s);
  const auto backup = take_backup(s);
  report_backup(backup);
  show_key_status(s, backup);
}

/// An older API server would ignore the request.
void require_current_server(const json::object& status, std::string_view feature) {
  if (!status.contains("canceled"))
    throw command_error(fmt::format("this API server does not support {}; upgrade it first", feature));
}

/// Returns when the API server has loaded the keys that start to undo the rotation.
void request_cancellation(const rotate_settings& s) {
  const auto deadline = std::chrono::steady_clock::now() + s.timeout;
  const json::object request{{"step", "cancel"}};
  for (bool accepted = false;; std::this_thread::sleep_for(poll_interval)) {
    const auto status = exchange_keys(s, accepted ? nullptr : &request);
    if (!status && !is_temporary(status.error())) throw command_error(status.error().message);
    if (status && is_canceled(*status)) return;
    if (status) accepted = joining::step_undoing(cell(*status, "step")) == nullptr;
    if (std::chrono::steady_clock::now() >= deadline)
      throw command_error(fmt::format("no progress for {}: {}\nStart or remove the node on which the last step was "
                                      "requested, and run this command again.",
                                      text::format_duration(s.timeout),
                                      status ? "waiting for " + cell(*status, "pending") : status.error().message));
  }
}

void cancel_rotation(rotate_settings s) {
  s.cancel = true;
  const auto status = key_status(s);
  const auto* step = unfinished_step(status);
  if (step == nullptr) return show_key_status(s);
  require_current_server(status, "canceling a rotation");
  if (step->key == key_kind::encryption)
    fmt::print(stderr, "The store keeps its key. All API servers still get the new secret, so that they agree.\n");
  else if (joining::step_undoing(cell(status, "step")) != nullptr)
    request_cancellation(s);
  else if (!is_canceled(status))
    throw command_error(fmt::format("a key is already being removed, so the rotation cannot be canceled; finish it "
                                    "with 'troupe rotate {} --yes'",
                                    joining::key_name(step->key)));
  finish_rotation(s, step->key);
  fmt::print(stderr, "The rotation was canceled.\n");
}

std::string_view effects_of(key_kind key) {
  if (key == key_kind::encryption) return "All encrypted objects are rewritten.";
  if (key == key_kind::service_account)
    return "Pods get new tokens. ServiceAccount tokens that are used outside the cluster stop working.";
  return "All join tokens are deleted. Copies of kubeconfigs and the certificates of stock kubelets stop working.\n"
         "To replace those without an interruption, add --keep-old.";
}

void rotate_key(const rotate_settings& s, key_kind key) {
  const auto status = key_status(s);
  if (s.revoke) require_current_server(status, "--revoke");
  if (is_canceled(status) && unfinished_step(status) != nullptr)
    throw command_error("the cancellation of a rotation is in progress; finish it with 'troupe rotate cancel'");
  if (!s.yes) {
    fmt::print(stderr, "The nodes load the new key one after another. Containers keep running.\n{}\n", effects_of(key));
    if (s.revoke && key == key_kind::authority) fmt::print(stderr, "Workers that are offline must join again.\n");
    throw command_error("nothing was changed: add --yes to rotate the key");
  }
  if (key == key_kind::authority && api::bool_at(status, {"encryptionDependsOnCA"})) run_steps(s, key_kind::encryption);
  finish_rotation(s, key);
}

CLI::App* declare_rotation(CLI::App& rotate, const std::shared_ptr<rotate_settings>& s, key_kind key,
                           const std::string& summary) {
  auto* command = rotate.add_subcommand(std::string(joining::key_name(key)), summary);
  command->add_flag("-y,--yes", s->yes, "Perform the rotation. Without this flag, the command only shows its effects");
  add_unit_flag(*command, "--timeout", s->timeout, units::whole_seconds(), "How long to wait for each node",
                invalid_status::failure);
  if (key != key_kind::encryption) {
    auto* keep_old =
        command->add_flag("--keep-old", s->keep_old, "Stop while the old key is still trusted. Run again to remove it");
    command
        ->add_flag("--revoke", s->revoke,
                   key == key_kind::authority
                       ? "Revoke the old CA at once. Workers that are offline must join again"
                       : "Revoke the old key at once, without waiting for pods to reload their tokens")
        ->excludes(keep_old);
  }
  declare_choice(*command, s);
  command->footer(fmt::format("{}\n\nExamples:\n  troupe rotate {} --yes", effects_of(key), joining::key_name(key)));
  return command;
}

} // namespace

command_runner declare_rotate(CLI::App& app) {
  auto s = std::make_shared<rotate_settings>();
  auto* rotate = app.add_subcommand("rotate", "Replace the CA or another key of the cluster");
  rotate->require_subcommand(1);
  rotate->footer("If a rotation is interrupted, run the same command again, or cancel it.\n\n"
                 "Examples:\n  troupe rotate ca --yes\n  troupe rotate status");
  auto* ca = declare_rotation(*rotate, s, key_kind::authority, "Replace the CA and the certificates of all nodes");
  ca->add_flag("--clients-restarted", s->clients_restarted,
               "Confirm that all clients have loaded both CAs, if the command asks for that");
  auto* tokens =
      declare_rotation(*rotate, s, key_kind::service_account, "Replace the key that signs ServiceAccount tokens");
  add_unit_flag(*tokens, "--grace", s->grace, units::whole_seconds(),
                "How long pods can use their old tokens after they get new ones", invalid_status::failure);
  auto* encryption = declare_rotation(*rotate, s, key_kind::encryption, "Replace the secret that encrypts the store");
  auto* cancel = rotate->add_subcommand("cancel", "Undo an unfinished rotation and keep the old key");
  add_unit_flag(*cancel, "--timeout", s->timeout, units::whole_seconds(), "How long to wait for each node",
                invalid_status::failure);
  add_unit_flag(*cancel, "--grace", s->grace, units::whole_seconds(),
                "How long pods can still use tokens from the new key", invalid_status::failure);
  cancel->add_flag("-y,--yes", s->yes)->group(""); // Scripts pass it to all the other rotation commands.
  declare_choice(*cancel, s);
  cancel->footer("Certificates and tokens from the new key stop working.\n\nExamples:\n  troupe rotate cancel");
  auto* status = rotate->add_subcommand("status", "Show the progress of a rotation");
  declare_choice(*status, s);
  status->footer("Examples:\n  troupe rotate status\n  troupe rotate status -o json");
  return [=]() -> std::optional<int> {
    if (!*rotate) return std::nullopt;
    if (*status)
      show_key_status(*s);
    else if (*cancel)
      cancel_rotation(*s);
    else
      rotate_key(*s, *ca ? key_kind::authority : *encryption ? key_kind::encryption : key_kind::service_account);
    return 0;
  };
}

} // namespace troupe::tools
