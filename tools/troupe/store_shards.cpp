#include "tools/troupe/master.hpp"
#include "tools/troupe/members.hpp"
#include "tools/troupe/run.hpp"
#include <CLI/CLI.hpp>
#include <chrono>
#include <fmt/format.h>
#include <thread>

namespace troupe::tools {

namespace {

namespace json = api::json;
constexpr std::string_view path = "/troupe/v1/store/shards";

struct shard_settings : cluster_choice {
  std::string type, layout;
  std::uint32_t to = 0;
  bool wait = true, in_memory = false, allow_loss = false;
};

void print_table(const json::object& found) {
  std::vector<std::vector<std::string>> rows{{"ID", "LEADER", "VOTERS", "REVISION", "VOLATILE", "TYPES"}};
  if (auto* all = api::array_at(found, {"shards"}))
    for (auto& s : *all)
      if (auto* o = s.if_object())
        rows.push_back({cell(*o, "id"), cell(*o, "leader", "<none>"), cell(*o, "voters", "<none>"),
                        cell(*o, "revision", "-"), cell(*o, "volatile"), cell(*o, "types")});
  fmt::print("{}", table_of(rows));
  auto* moves = api::array_at(found, {"moves"});
  if (!moves || moves->empty()) return;
  std::vector<std::vector<std::string>> under_way{{"MOVES", "FROM", "TO", "PHASE"}};
  for (auto& m : *moves)
    if (auto* o = m.if_object())
      under_way.push_back({cell(*o, "type"), cell(*o, "from"), cell(*o, "to"), cell(*o, "phase")});
  fmt::print("\n{}", table_of(under_way));
}

int show(const shard_settings& s, const json::object& found) {
  if (s.format == "table") print_table(found);
  else fmt::print("{}", document_text(found, s.format));
  return 0;
}

/// Tells of each phase until the types are in their new shards. What is left then nobody waits for.
int follow(api_client& cluster, const shard_settings& s, json::object found) {
  std::string told;
  for (;;) {
    bool open = false;
    std::string now;
    if (auto* moves = api::array_at(found, {"moves"}))
      for (auto& m : *moves) {
        auto* o = m.if_object();
        if (!o) continue;
        open = open || api::string_at(*o, {"phase"}) != "placed";
        now += fmt::format("{} {} -> {}: {}\n", cell(*o, "type"), cell(*o, "from"), cell(*o, "to"), cell(*o, "phase"));
      }
    if (s.format == "table" && now != told) fmt::print(stderr, "{}", now);
    told = now;
    if (!open) return show(s, found);
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    auto next = cluster.get(std::string(path));
    if (next) found = std::move(*next);
    else if (next.error().code != 0 && next.error().code != 503) return complain(next.error().message);
  }
}

int run(const shard_settings& s, const std::string& where, std::optional<json::object> body) {
  auto cluster = open_cluster(s);
  if (!cluster) return complain(cluster.error());
  auto found = body ? (*cluster)->post(std::string(path) + where, json::serialize(*body))
                    : (*cluster)->get(std::string(path));
  if (!found) return complain(found.error().message);
  bool moves = where == "/moves" || where == "/layout";
  return moves && s.wait ? follow(**cluster, s, std::move(*found)) : show(s, *found);
}

} // namespace

std::function<std::optional<int>()> declare_store_shards(CLI::App& store) {
  auto s = std::make_shared<shard_settings>();
  auto* shards = store.add_subcommand("shards", "List, add and arrange the store's shards");
  declare_choice(*shards, s);
  shards->footer("Each shard is a separate Raft group. All objects of a resource type are stored in one shard.\n\n"
                 "Examples:\n"
                 "  troupe store shards\n"
                 "  troupe store shards -o yaml\n"
                 "  troupe store shards add\n"
                 "  troupe store shards add --volatile\n"
                 "  troupe store shards layout large");
  shards->require_subcommand(0, 1);
  auto* adding = shards->add_subcommand("add", "Add an empty shard");
  adding->add_flag("--volatile", s->in_memory,
                   "Keep the shard in memory only, for data such as events. Its data is lost if a majority of its "
                   "voters stop at once");
  declare_choice(*adding, s);
  adding->footer("Examples:\n  troupe store shards add\n  troupe store shards add --volatile");
  auto* laying = shards->add_subcommand("layout", "Move resource types into a predefined shard layout");
  laying
      ->add_option("name", s->layout,
                   "Layout name. The large layout puts pods in one shard, leases and events in another, "
                   "and the rest in shard 0")
      ->required()
      ->check(CLI::IsMember({"large"}));
  laying->add_flag("--wait,!--no-wait", s->wait, "Wait until all types have moved");
  declare_choice(*laying, s);
  laying->footer("Examples:\n  troupe store shards layout large");
  auto* moving = store.add_subcommand("move", "Move a resource type to another shard without downtime");
  moving->add_option("type", s->type, "Resource type, such as pods, events or leases.coordination.k8s.io")->required();
  moving->add_option("--to", s->to, "Number of the target shard")->required();
  moving->add_flag("--wait,!--no-wait", s->wait, "Wait until the type has moved");
  moving->add_flag("--allow-loss", s->allow_loss,
                   "Allow a move to a volatile shard, even if objects of this type are not recreated after a loss");
  declare_choice(*moving, s);
  moving->footer("Writes to the resource type wait while it is copied. Watches are not interrupted.\n\n"
                 "Examples:\n"
                 "  troupe store move pods --to 1\n"
                 "  troupe store move pods --to 0");
  return [=]() -> std::optional<int> {
    if (*moving) return run(*s, "/moves", json::object{{"type", s->type}, {"to", s->to}, {"allowLoss", s->allow_loss}});
    if (!*shards) return std::nullopt;
    if (*adding) return run(*s, "", json::object{{"volatile", s->in_memory}});
    if (*laying) return run(*s, "/layout", json::object{{"name", s->layout}});
    return run(*s, "", std::nullopt);
  };
}

} // namespace troupe::tools
