#include "tools/troupe/store_encryption.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "tools/client/api_client.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <chrono>
#include <fmt/format.h>
#include <thread>

namespace troupe::tools {

namespace {

// Which values of a running cluster's store are encrypted, and changing that.

namespace json = api::json;
constexpr const char* encryption_path = "/troupe/v1/store/encryption";

/// All API servers apply a change of the encryption within this time.
constexpr std::chrono::seconds settled{2};
constexpr int passes_max = 20;

struct encryption_settings : cluster_choice {
  std::vector<std::string> types;
};

struct counts {
  std::int64_t seen = 0, stale = 0;
};

/// Scans all values of a type. With `write`, it rewrites those that do not have the current encryption.
counts scan_type(api_client& cluster, const std::string& type, bool write, bool show_progress = false) {
  counts out;
  for (json::value after = ""; !after.is_null();) {
    auto found = cluster.post(std::string(encryption_path) + "/step",
                              json::serialize(json::object{{"type", type}, {"after", after}, {"write", write}}));
    if (!found && show_progress) fmt::print(stderr, "\n");
    auto step = unwrap(std::move(found));
    out.seen += api::int_at(step, {"seen"});
    out.stale += api::int_at(step, {"stale"});
    if (show_progress) fmt::print(stderr, "\r{}: {} read", type, out.seen);
    after = step["next"];
  }
  if (show_progress) fmt::print(stderr, "\n");
  return out;
}

int show_encryption(api_client& cluster, const encryption_settings& s, const json::object& found) {
  json::array types;
  std::vector<std::vector<std::string>> rows{{"TYPE", "OBJECTS", "TO-REWRITE", "KEY"}};
  auto key = std::string(api::string_at(found, {"key"}));
  for (auto& type : api::strings_at(found, {"types"})) {
    const auto n = scan_type(cluster, type, false);
    types.push_back(json::object{{"type", type}, {"objects", n.seen}, {"toRewrite", n.stale}});
    rows.push_back({type, std::to_string(n.seen), std::to_string(n.stale), key.empty() ? "<none>" : key});
  }
  if (s.json())
    print_document(json::object{{"enabled", !key.empty()}, {"key", key}, {"types", std::move(types)}}, s.format);
  else if (rows.size() == 1)
    fmt::print("No resource type is encrypted. To encrypt Secrets, run 'troupe store encryption enable'.\n");
  else
    fmt::print("{}", policies::inspection::rendered(rows));
  return 0;
}

/// Repeats until a scan finds nothing to rewrite. That scan must start after all writers have seen the change.
void rewrite_type(api_client& cluster, const std::string& type, bool show_progress) {
  const auto start = std::chrono::steady_clock::now();
  for (int i = 0; i < passes_max; ++i) {
    const bool propagated = std::chrono::steady_clock::now() - start > settled;
    if (scan_type(cluster, type, true, show_progress && i == 0).stale == 0 && propagated) return;
    if (!propagated) std::this_thread::sleep_until(start + settled + std::chrono::milliseconds(1));
  }
  throw command_error(fmt::format("some {} could not be rewritten: run the command again", type));
}

int run_encryption(const encryption_settings& s, const std::string& action) {
  const auto cluster = connect_cluster(s);
  if (action.empty()) return show_encryption(*cluster, s, unwrap(cluster->get(encryption_path)));
  const json::object request{{"do", action}, {"types", json::array(s.types.begin(), s.types.end())}};
  auto found = unwrap(cluster->post(encryption_path, json::serialize(request)));
  for (auto& type : api::strings_at(found, {"types"}))
    rewrite_type(*cluster, type, !s.json());
  if (action == "disable") found = unwrap(cluster->post(encryption_path, R"({"do":"end"})"));
  return show_encryption(*cluster, s, found);
}

} // namespace

void reencrypt(api_client& cluster) {
  if (!api::bool_at(unwrap(cluster.get(encryption_path)), {"enabled"})) return;
  for (const auto& type : api::strings_at(unwrap(cluster.post(encryption_path, R"({"do":"rotate"})")), {"types"}))
    rewrite_type(cluster, type, true);
}

command_runner declare_store_encryption(CLI::App& store) {
  auto s = std::make_shared<encryption_settings>();
  auto* all = store.add_subcommand("encryption", "Manage encryption at rest");
  declare_choice(*all, s);
  all->require_subcommand(0, 1);
  all->footer("New clusters encrypt Secrets by default. If one of these commands is interrupted, run it again.\n\n"
              "Examples:\n"
              "  troupe store encryption\n"
              "  troupe store encryption enable --type secrets --type configmaps\n"
              "  troupe store encryption rotate");
  auto* showing = all->add_subcommand(
      "status", "Show which resource types are encrypted and which objects still need to be rewritten");
  declare_choice(*showing, s);
  showing->footer("Examples:\n  troupe store encryption status\n  troupe store encryption status -o json");
  auto* enabling = all->add_subcommand("enable", "Encrypt resource types, including their existing objects");
  declare_choice(*enabling, s);
  enabling->add_option("--type", s->types, "Resource type to encrypt, such as configmaps (default: secrets)");
  enabling->footer("Examples:\n  troupe store encryption enable\n  troupe store encryption enable --type configmaps");
  auto* rotating = all->add_subcommand("rotate", "Switch to a new encryption key and rewrite all encrypted objects");
  declare_choice(*rotating, s);
  rotating->footer(
      "Clients can read and write during the rotation. The new key derives from the same secret. To replace\n"
      "the secret, use 'troupe rotate encryption-key'.\n\n"
      "Examples:\n"
      "  troupe store encryption rotate");
  auto* disabling = all->add_subcommand(
      "disable", "Disable encryption and rewrite all objects unencrypted, so that older versions can read them");
  declare_choice(*disabling, s);
  disabling->footer("Examples:\n  troupe store encryption disable");
  return [=]() -> std::optional<int> {
    if (!*all) return std::nullopt;
    return run_encryption(*s, *enabling ? "enable" : *rotating ? "rotate" : *disabling ? "disable" : "");
  };
}

} // namespace troupe::tools
