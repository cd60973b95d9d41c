#include "policies/diagnostics/inspector/table.hpp"
#include "tools/options/object_argument.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <chrono>
#include <fmt/format.h>
#include <set>
#include <thread>

namespace troupe::tools {

namespace {

namespace json = api::json;

struct store_settings : cluster_choice {
  std::string name;
  std::uint32_t voters = 0;
};

int show_members(const store_settings& s, const json::object& found) {
  if (s.json()) {
    print_document(found, s.format);
    return 0;
  }
  auto members = objects_at(found, "members");
  // Only the leader tracks replication. The zeros of a follower would suggest empty replicas.
  if (!api::bool_at(found, {"leading"}))
    for (auto& member : members) member.erase("match");
  print_objects(members, {{"ID", "id"}, {"NAME", "name"}, {"VOTER", "voter"}, {"LEADER", "leader"},
                          {"MATCH", "match", "-"}, {"AWAY-SINCE", "awaySince", "-"}});
  if (auto advice = api::string_at(found, {"quorum", "advice"}); !advice.empty()) fmt::print("\n{}\n", advice);
  for (const auto& replica : objects_at(found, "degraded"))
    fmt::print(stderr, "Warning: shard {} has no working replica on {}; see 'troupe inspect problems'\n",
               cell(replica, "shard"), cell(replica, "name"));
  return 0;
}

int transfer_leader(const store_settings& s) {
  const auto body = s.name.empty() ? std::string() : json::serialize(json::object{{"name", s.name}});
  const auto cluster = connect_cluster(s);
  auto store = unwrap(cluster->post("/troupe/v1/store/leader", body));
  // The old leader responds when it steps down, which is before the election ends.
  constexpr int attempts_max = 40;
  for (int attempt = 0; api::int_at(store, {"leader"}) == 0 && attempt < attempts_max; ++attempt) {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    store = unwrap(cluster->get("/troupe/v1/store"));
  }
  return show_members(s, store);
}

int show_or_set_voters(const store_settings& s) {
  const auto cluster = connect_cluster(s);
  const auto body = json::serialize(json::object{{"voters", s.voters}});
  const auto found =
      unwrap(s.voters == 0 ? cluster->get("/troupe/v1/store") : cluster->post("/troupe/v1/store/voters", body));
  if (s.json()) return show_members(s, found);
  std::vector<std::string> names;
  for (const auto& member : objects_at(found, "members"))
    if (api::bool_at(member, {"voter"})) names.push_back(cell(member, "name"));
  fmt::print("{} wanted, {} vote: {}\n", api::int_at(found, {"wantedVoters"}), names.size(), fmt::join(names, ", "));
  return 0;
}

enum class verdict { same, different, behind, incomplete };

/// Checksums are comparable only if all members computed them at the same revision and compaction.
verdict compare_members(const json::object& shard) {
  std::set<std::int64_t> hashes, compactions;
  auto out = verdict::same;
  for (const auto& member : objects_at(shard, "members")) {
    auto problem = api::string_at(member, {"problem"});
    if (problem == "behind" || problem == "compacted") out = std::max(out, verdict::behind);
    else if (!problem.empty()) out = verdict::incomplete;
    else hashes.insert(api::int_at(member, {"hash"})), compactions.insert(api::int_at(member, {"compactRevision"}));
  }
  if (compactions.size() > 1) return std::max(out, verdict::behind);
  return hashes.size() > 1 ? verdict::different : out;
}

verdict compare_shards(const json::object& response) {
  auto worst = verdict::same;
  for (const auto& shard : objects_at(response, "shards")) {
    const auto result = compare_members(shard);
    if (result == verdict::different) return result;
    worst = std::max(worst, result);
  }
  return worst;
}

/// A retry keeps the revision of a shard unless a compaction has interfered, so that slow members can reach it.
std::string retry_request(const json::object& response) {
  json::array shards;
  for (const auto& shard : objects_at(response, "shards")) {
    std::set<std::int64_t> compactions;
    bool compacted = false;
    for (const auto& member : objects_at(shard, "members")) {
      compacted = compacted || api::string_at(member, {"problem"}) == "compacted";
      if (member.contains("hash")) compactions.insert(api::int_at(member, {"compactRevision"}));
    }
    if (compacted || compactions.size() > 1) continue;
    shards.push_back(json::object{{"id", api::int_at(shard, {"id"})}, {"revision", api::int_at(shard, {"revision"})}});
  }
  return json::serialize(json::object{{"shards", std::move(shards)}});
}

void print_checksums(const json::object& response) {
  std::vector<std::vector<std::string>> rows{{"SHARD", "MEMBER", "REVISION", "HASH", "PROBLEM"}};
  for (const auto& shard : objects_at(response, "shards"))
    for (const auto& member : objects_at(shard, "members"))
      rows.push_back({cell(shard, "id"), cell(member, "name"), cell(shard, "revision"),
                      member.contains("hash") ? fmt::format("{:08x}", api::int_at(member, {"hash"})) : "-",
                      cell(member, "problem")});
  fmt::print("{}", policies::inspection::rendered(rows));
}

int check_store(const cluster_choice& s) {
  constexpr int attempts_max = 20;
  const auto cluster = connect_cluster(s);
  std::string request = "{}";
  for (int attempt = 1;; ++attempt) {
    const auto response = unwrap(cluster->post("/troupe/v1/store/check", request));
    const auto result = compare_shards(response);
    if (result != verdict::same && result != verdict::different && attempt < attempts_max) {
      request = retry_request(response);
      std::this_thread::sleep_for(std::chrono::milliseconds(250));
      continue;
    }
    if (s.json()) print_document(response, s.format);
    else print_checksums(response);
    if (result == verdict::same) return 0;
    return complain(result == verdict::different ? "the members do not have the same data"
                                                 : "not every member could be compared");
  }
}

} // namespace

command_runner declare_store_members(CLI::App& store) {
  auto s = std::make_shared<store_settings>();
  auto* listing = store.add_subcommand("members", "List the store's members and its leader");
  declare_choice(*listing, s);
  listing->footer("MATCH is the last Raft log entry that a member has replicated. Only the leader knows this value.\n"
                  "If members are missing, the output says what to do. This command also works without quorum.\n\n"
                  "Examples:\n"
                  "  troupe store members\n"
                  "  troupe store members -o json");
  auto* handing = store.add_subcommand("transfer-leader", "Transfer the store's leadership to another voter");
  handing->add_option("name", s->name, "Node that becomes the leader (default: the most up-to-date voter)")
      ->transform(bare_node_name);
  declare_choice(*handing, s);
  handing->footer("Examples:\n  troupe store transfer-leader\n  troupe store transfer-leader host2");
  auto* wanting =
      store.add_subcommand("voters", "Show or set the number of control-plane nodes that vote in the store");
  wanting
      ->add_option("count", s->voters,
                   "Desired number of voters. If there are too few control-plane nodes, voters are added as nodes join")
      ->check(CLI::IsMember({1, 3, 5}));
  declare_choice(*wanting, s);
  wanting->footer("The store needs a majority of its voters: 3 voters tolerate one failure, and 5 tolerate two.\n\n"
                  "Examples:\n"
                  "  troupe store voters\n"
                  "  troupe store voters 5");
  return [=]() -> std::optional<int> {
    if (*wanting) return show_or_set_voters(*s);
    if (*listing) return show_members(*s, unwrap(connect_cluster(*s)->get("/troupe/v1/store")));
    if (*handing) return transfer_leader(*s);
    return std::nullopt;
  };
}

command_runner declare_store_check(CLI::App& store) {
  auto where = std::make_shared<cluster_choice>();
  auto* checking = store.add_subcommand("check", "Verify that all store members have the same data");
  declare_choice(*checking, where);
  checking->footer(
      "Each member of each shard computes a checksum of its data at the same revision. The exit status is 1\n"
      "if two checksums differ or a member is unreachable.\n\n"
      "Examples:\n"
      "  troupe store check\n"
      "  troupe store check -o json");
  return [=]() -> std::optional<int> {
    if (!*checking) return std::nullopt;
    return check_store(*where);
  };
}

} // namespace troupe::tools
