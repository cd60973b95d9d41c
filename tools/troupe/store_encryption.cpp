#include "tools/troupe/master.hpp"
#include "tools/troupe/members.hpp"
#include "tools/troupe/run.hpp"
#include <CLI/CLI.hpp>
#include <chrono>
#include <fmt/format.h>
#include <thread>

// Which values of a running cluster's store are encrypted, and changing that.
namespace troupe::tools {

namespace {

namespace json = api::json;
constexpr const char* path = "/troupe/v1/store/encryption";

/// Whoever writes objects has heard of a change by then.
constexpr std::chrono::seconds settled{2};
constexpr int passes_max = 20;

struct encryption_settings : cluster_choice {
  std::vector<std::string> types;
};

struct counts {
  std::int64_t seen = 0, stale = 0;
};

/// Goes through all values of a type; with `write` those that are not as they should be are written anew.
tl::expected<counts, std::string> pass(api_client& cluster, const std::string& type, bool write,
                                       const std::function<void(std::int64_t)>& tell = {}) {
  counts out;
  json::value after = "";
  while (!after.is_null()) {
    auto found = cluster.post(std::string(path) + "/step",
                              json::serialize(json::object{{"type", type}, {"after", after}, {"write", write}}));
    if (!found) return tl::make_unexpected(found.error().message);
    out.seen += api::int_at(*found, {"seen"});
    out.stale += api::int_at(*found, {"stale"});
    if (tell) tell(out.seen);
    auto* next = found->if_contains("next");
    after = next ? *next : json::value();
  }
  return out;
}

std::vector<std::string> types_in(const json::object& found) {
  std::vector<std::string> out;
  if (auto* all = api::array_at(found, {"types"}))
    for (auto& each : *all)
      if (each.is_string()) out.emplace_back(each.get_string());
  return out;
}

int show(api_client& cluster, const encryption_settings& s, json::object found) {
  json::array types;
  std::vector<std::vector<std::string>> rows{{"TYPE", "OBJECTS", "TO-REWRITE", "KEY"}};
  auto key = std::string(api::string_at(found, {"key"}));
  for (auto& type : types_in(found)) {
    auto n = pass(cluster, type, false);
    if (!n) return complain(n.error());
    types.push_back(json::object{{"type", type}, {"objects", n->seen}, {"toRewrite", n->stale}});
    rows.push_back({type, std::to_string(n->seen), std::to_string(n->stale), key.empty() ? "<none>" : key});
  }
  if (s.format != "table") {
    json::object out{{"enabled", !key.empty()}, {"key", key}, {"types", std::move(types)}};
    fmt::print("{}", document_text(out, s.format));
  } else if (rows.size() == 1) {
    fmt::print("No resource type is encrypted. To encrypt Secrets, run 'troupe store encryption enable'.\n");
  } else {
    fmt::print("{}", table_of(rows));
  }
  return 0;
}

/// Until a whole pass, begun when everybody knew of the change, finds nothing to do.
tl::expected<void, std::string> rewrite(api_client& cluster, const std::string& type, bool tell) {
  const auto begun = std::chrono::steady_clock::now();
  for (int i = 0; i < passes_max; ++i) {
    const bool known = std::chrono::steady_clock::now() - begun > settled;
    auto done = pass(cluster, type, true, [&](std::int64_t seen) {
      if (tell && i == 0) fmt::print(stderr, "\r{}: {} read", type, seen);
    });
    if (tell && i == 0) fmt::print(stderr, "\n");
    if (!done) return tl::make_unexpected(done.error());
    if (done->stale == 0 && known) return {};
    if (!known) std::this_thread::sleep_until(begun + settled + std::chrono::milliseconds(1));
  }
  return tl::make_unexpected(fmt::format("some {} could not be rewritten: run the command again", type));
}

int change(const encryption_settings& s, const std::string& what) {
  auto cluster = open_cluster(s);
  if (!cluster) return complain(cluster.error());
  if (what.empty()) {
    auto found = (*cluster)->get(path);
    return found ? show(**cluster, s, std::move(*found)) : complain(found.error().message);
  }
  json::object question{{"do", what}, {"types", json::array(s.types.begin(), s.types.end())}};
  auto found = (*cluster)->post(path, json::serialize(question));
  if (!found) return complain(found.error().message);
  for (auto& type : types_in(*found))
    if (auto ok = rewrite(**cluster, type, s.format == "table"); !ok) return complain(ok.error());
  if (what == "disable") found = (*cluster)->post(path, R"({"do":"end"})");
  return found ? show(**cluster, s, std::move(*found)) : complain(found.error().message);
}

} // namespace

std::function<std::optional<int>()> declare_store_encryption(CLI::App& store) {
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
  rotating->footer("Clients can read and write during the rotation.\n\n"
                   "Examples:\n"
                   "  troupe store encryption rotate");
  auto* disabling = all->add_subcommand(
      "disable", "Disable encryption and rewrite all objects unencrypted, so that older versions can read them");
  declare_choice(*disabling, s);
  disabling->footer("Examples:\n  troupe store encryption disable");
  return [=]() -> std::optional<int> {
    if (!*all) return std::nullopt;
    return change(*s, *enabling ? "enable" : *rotating ? "rotate" : *disabling ? "disable" : "");
  };
}

} // namespace troupe::tools
