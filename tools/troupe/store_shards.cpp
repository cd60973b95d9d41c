#include "tools/options/object_argument.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <thread>

namespace troupe::tools {

namespace {

namespace json = api::json;
constexpr const char* shards_path = "/troupe/v1/store/shards";

struct shard_settings : cluster_choice {
  std::string type, layout;
  std::vector<std::string> hosts;
  std::uint32_t to = 0, shard = 0;
  bool wait = true, in_memory = false, allow_loss = false;
};

int show_shards(const shard_settings& s, const json::object& found) {
  if (s.json()) {
    print_document(found, s.format);
    return 0;
  }
  print_objects(objects_at(found, "shards"),
                {{"ID", "id"}, {"LEADER", "leader", "<none>"}, {"VOTERS", "voters", "<none>"},
                 {"REVISION", "revision", "-"}, {"VOLATILE", "volatile"}, {"HOSTS", "hosts", "<all>"},
                 {"TYPES", "types"}});
  for (const auto& shard : objects_at(found, "shards"))
    if (api::string_at(shard, {"leader"}).empty() && !cell(shard, "types").empty())
      fmt::print("\nShard {} has no leader, so its types are unavailable. Check its hosts with 'troupe node list'.\n",
                 cell(shard, "id"));
  if (const auto moves = objects_at(found, "moves"); !moves.empty()) {
    fmt::print("\n");
    print_objects(moves, {{"MOVES", "type"}, {"FROM", "from"}, {"TO", "to"}, {"PHASE", "phase"}});
  }
  return 0;
}

/// Updates `found`. If the server is unavailable, it keeps `found` and prints each new error once.
void poll_shards(api_client& cluster, json::object& found, std::string& last_error) {
  auto next = cluster.get(shards_path);
  if (next) {
    found = std::move(*next);
    return last_error.clear();
  }
  const auto& error = next.error();
  if (error.code != 0 && error.code != 503) throw command_error(error.message);
  if (last_error != error.message) fmt::print(stderr, "Waiting for the API server: {}\n", error.message);
  last_error = error.message;
}

/// Starts moves. With --wait, it reports each phase until the types are in their new shards, but not the cleanup.
int move_types(const shard_settings& s, const std::string& subpath, const json::object& request) {
  const auto cluster = connect_cluster(s);
  auto found = unwrap(cluster->post(shards_path + subpath, json::serialize(request)));
  for (std::string reported, last_error; s.wait;) {
    bool moving = false;
    std::string phases;
    for (const auto& m : objects_at(found, "moves")) {
      moving = moving || api::string_at(m, {"phase"}) != "placed";
      phases += fmt::format("{} {} -> {}: {}\n", cell(m, "type"), cell(m, "from"), cell(m, "to"), cell(m, "phase"));
    }
    if (!s.json() && phases != reported) fmt::print(stderr, "{}", phases);
    reported = phases;
    if (!moving) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    poll_shards(*cluster, found, last_error);
  }
  return show_shards(s, found);
}

json::array host_names(const shard_settings& s) {
  json::array out;
  for (const auto& name : s.hosts)
    if (!name.empty()) out.push_back(json::value(name));
  return out;
}

void require_shard_placement(api_client& cluster) {
  const auto existing = objects_at(unwrap(cluster.get(shards_path)), "shards");
  if (existing.empty() || !existing.front().contains("hosts"))
    throw command_error("the cluster runs a release that cannot place shards on hosts; upgrade it first");
}

/// Changes the hosts of a shard. With --wait, it reports each change of the members until they are those hosts.
int place_shard(const shard_settings& s) {
  const auto cluster = connect_cluster(s);
  require_shard_placement(*cluster);
  const json::object request{{"shard", s.shard}, {"hosts", host_names(s)}};
  auto found = unwrap(cluster->post(std::string(shards_path) + "/hosts", json::serialize(request)));
  for (std::string reported, last_error; s.wait;) {
    const auto all = objects_at(found, "shards");
    const auto shard = std::ranges::find_if(all, [&](auto& each) { return api::int_at(each, {"id"}) == s.shard; });
    if (shard == all.end() || !api::bool_at(*shard, {"placing"})) break;
    const auto state = fmt::format("shard {}: members {}, voters {}\n", s.shard, cell(*shard, "members", "<unknown>"),
                                   cell(*shard, "voters", "<unknown>"));
    if (!s.json() && state != reported) fmt::print(stderr, "{}", state);
    reported = state;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    poll_shards(*cluster, found, last_error);
  }
  return show_shards(s, found);
}

int add_shard(const shard_settings& s) {
  const auto cluster = connect_cluster(s);
  const auto hosts = host_names(s);
  // An older release would ignore the hosts and add the shard to all nodes.
  if (!hosts.empty()) require_shard_placement(*cluster);
  const json::object request{{"volatile", s.in_memory}, {"hosts", hosts}};
  return show_shards(s, unwrap(cluster->post(shards_path, json::serialize(request))));
}

CLI::App* declare_place(CLI::App& shards, const std::shared_ptr<shard_settings>& s) {
  auto* placing = shards.add_subcommand("place", "Move a shard to other hosts without downtime");
  placing->add_option("shard", s->shard, "Number of the shard. Shard 0 is always on all hosts that run the store")
      ->required();
  placing
      ->add_option("--hosts", s->hosts,
                   "Comma-separated names of the nodes that keep the shard. An empty value selects all nodes that "
                   "run the store")
      ->transform(bare_node_name)
      ->delimiter(',')
      ->allow_extra_args(false)
      ->required();
  placing->add_flag("--wait,!--no-wait", s->wait, "Wait until the shard has moved");
  declare_choice(*placing, s);
  placing->footer("The new hosts copy the shard before they get a vote. Three hosts tolerate the loss of one.\n\n"
                  "Examples:\n"
                  "  troupe store shards place 1 --hosts host4,host5,host6\n"
                  "  troupe store shards place 1 --hosts \"\"");
  return placing;
}

} // namespace

command_runner declare_store_shards(CLI::App& store) {
  auto s = std::make_shared<shard_settings>();
  auto* shards = store.add_subcommand("shards", "List, add and arrange the store's shards");
  declare_choice(*shards, s);
  shards->footer("Each shard is a separate Raft group. All objects of a resource type are stored in one shard.\n\n"
                 "Examples:\n"
                 "  troupe store shards\n"
                 "  troupe store shards -o yaml\n"
                 "  troupe store shards add\n"
                 "  troupe store shards add --volatile\n"
                 "  troupe store shards place 1 --hosts host4,host5,host6\n"
                 "  troupe store shards layout large");
  shards->require_subcommand(0, 1);
  auto* adding = shards->add_subcommand("add", "Add an empty shard");
  adding->add_flag("--volatile", s->in_memory,
                   "Keep the shard in memory only, for data such as events. Its data is lost if a majority of its "
                   "voters stop at once");
  adding
      ->add_option("--hosts", s->hosts,
                   "Comma-separated names of the nodes that keep the shard (default: all nodes that run the store)")
      ->transform(bare_node_name)
      ->delimiter(',');
  declare_choice(*adding, s);
  adding->footer("Examples:\n"
                 "  troupe store shards add\n"
                 "  troupe store shards add --volatile\n"
                 "  troupe store shards add --hosts host1,host2,host3");
  auto* placing = declare_place(*shards, s);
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
    if (*moving)
      return move_types(*s, "/moves", json::object{{"type", s->type}, {"to", s->to}, {"allowLoss", s->allow_loss}});
    if (!*shards) return std::nullopt;
    if (*laying) return move_types(*s, "/layout", json::object{{"name", s->layout}});
    if (*placing) return place_shard(*s);
    if (*adding) return add_shard(*s);
    return show_shards(*s, unwrap(connect_cluster(*s)->get(shards_path)));
  };
}

} // namespace troupe::tools
