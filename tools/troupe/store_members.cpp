#include "tools/troupe/master.hpp"
#include "tools/troupe/members.hpp"
#include "tools/troupe/run.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace troupe::tools {

namespace {

namespace json = api::json;

struct store_settings {
  std::shared_ptr<cluster_choice> where = std::make_shared<cluster_choice>();
  std::string name;
  std::uint32_t voters = 0;
};

int show(const store_settings& s, const json::object& found) {
  if (s.where->json()) {
    fmt::print("{}", s.where->text_of(found));
    return 0;
  }
  std::vector<std::vector<std::string>> rows{{"ID", "NAME", "VOTER", "LEADER", "MATCH", "AWAY-SINCE"}};
  if (auto* members = api::array_at(found, {"members"}))
    for (auto& m : *members)
      if (auto* o = m.if_object())
        rows.push_back({cell(*o, "id"), cell(*o, "name"), cell(*o, "voter"), cell(*o, "leader"), cell(*o, "match"),
                        cell(*o, "awaySince", "-")});
  fmt::print("{}", table_of(rows));
  if (auto advice = api::string_at(found, {"quorum", "advice"}); !advice.empty()) fmt::print("\n{}\n", advice);
  return 0;
}

int members(const store_settings& s) {
  auto cluster = open_cluster(*s.where);
  if (!cluster) return complain(cluster.error());
  auto found = (*cluster)->get("/troupe/v1/store");
  return found ? show(s, *found) : complain(found.error().message);
}

int transfer(const store_settings& s) {
  auto cluster = open_cluster(*s.where);
  if (!cluster) return complain(cluster.error());
  auto body = s.name.empty() ? std::string() : json::serialize(json::object{{"name", s.name}});
  auto found = (*cluster)->post("/troupe/v1/store/leader", std::move(body));
  return found ? show(s, *found) : complain(found.error().message);
}

/// Shows or sets how many members shall vote.
int voters(const store_settings& s) {
  auto cluster = open_cluster(*s.where);
  if (!cluster) return complain(cluster.error());
  auto found = s.voters == 0 ? (*cluster)->get("/troupe/v1/store")
                             : (*cluster)->post("/troupe/v1/store/voters",
                                                json::serialize(json::object{{"voters", s.voters}}));
  if (!found) return complain(found.error().message);
  if (s.where->json()) return show(s, *found);
  std::string names;
  std::size_t vote = 0;
  if (auto* members = api::array_at(*found, {"members"}))
    for (auto& m : *members)
      if (auto* o = m.if_object(); o && api::bool_at(*o, {"voter"}))
        names += (vote++ == 0 ? "" : ", ") + cell(*o, "name");
  fmt::print("{} wanted, {} vote: {}\n", api::int_at(*found, {"wantedVoters"}, 0), vote, names);
  return 0;
}

} // namespace

std::function<std::optional<int>()> declare_store_members(CLI::App& store) {
  auto s = std::make_shared<store_settings>();
  auto* listing = store.add_subcommand("members", "List the store's members and its leader");
  declare_choice(*listing, s->where);
  listing->footer("MATCH is the last Raft log entry that a member has replicated. Only the leader knows this value.\n"
                  "If members are missing, the output says what to do. This command also works without quorum.\n\n"
                  "Examples:\n"
                  "  troupe store members\n"
                  "  troupe store members -o json");
  auto* handing = store.add_subcommand("transfer-leader", "Transfer the store's leadership to another voter");
  handing->add_option("name", s->name, "Node that becomes the leader (default: the most up-to-date voter)");
  declare_choice(*handing, s->where);
  handing->footer("Examples:\n  troupe store transfer-leader\n  troupe store transfer-leader host2");
  auto* wanting =
      store.add_subcommand("voters", "Show or set the number of control-plane nodes that vote in the store");
  wanting
      ->add_option("count", s->voters,
                   "Desired number of voters. If there are too few control-plane nodes, voters are added as nodes join")
      ->check(CLI::IsMember({1, 3, 5}));
  declare_choice(*wanting, s->where);
  wanting->footer("The store needs a majority of its voters: 3 voters tolerate one failure, and 5 tolerate two.\n\n"
                  "Examples:\n"
                  "  troupe store voters\n"
                  "  troupe store voters 5");
  return [=]() -> std::optional<int> {
    if (*wanting) return voters(*s);
    if (*listing) return members(*s);
    if (*handing) return transfer(*s);
    return std::nullopt;
  };
}

} // namespace troupe::tools
