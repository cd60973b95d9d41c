#include "policies/diagnostics/inspector/target.hpp"
#include "tools/options/object_argument.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <set>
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

/// The types whose move is complete, except that their former shard still has to delete its copy.
std::set<std::string> types_in_cleanup(const json::object& found) {
  std::set<std::string> types;
  for (const auto& move : objects_at(found, "moves"))
    if (api::string_at(move, {"phase"}) == "placed") types.emplace(api::string_at(move, {"type"}));
  return types;
}

/// Reports each phase until the types are in their new shards, but not the cleanup.
void await_moves(const shard_settings& s, api_client& cluster, json::object& found) {
  const auto earlier = types_in_cleanup(found);
  for (std::string reported, last_error; s.wait;) {
    bool moving = false;
    std::string phases;
    for (const auto& m : objects_at(found, "moves")) {
      if (earlier.contains(cell(m, "type"))) continue;
      moving = moving || api::string_at(m, {"phase"}) != "placed";
      phases += fmt::format("{} {} -> {}: {}\n", cell(m, "type"), cell(m, "from"), cell(m, "to"), cell(m, "phase"));
    }
    if (!s.json() && phases != reported) fmt::print(stderr, "{}", phases);
    reported = phases;
    if (!moving) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    poll_shards(cluster, found, last_error);
  }
}

/// A type cannot move again during the cleanup of its last move. After the timeout, the server reports that.
void await_cleanup(api_client& cluster, const std::string& type) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  auto found = unwrap(cluster.get(shards_path));
  if (types_in_cleanup(found).contains(type)) fmt::print(stderr, "Waiting for the last move of {} to finish\n", type);
  for (std::string last_error; types_in_cleanup(found).contains(type) && std::chrono::steady_clock::now() < deadline;) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    poll_shards(cluster, found, last_error);
  }
}

void warn_about_single_voter(const json::object& found, std::uint32_t target, const std::string& type) {
  for (const auto& shard : objects_at(found, "shards")) {
    const auto* voters = shard.if_contains("voters");
    if (api::int_at(shard, {"id"}) != target || !api::bool_at(shard, {"volatile"})) continue;
    if (voters && voters->is_array() && voters->get_array().size() == 1)
      complain(fmt::format("warning: shard {} is volatile and has one voter, so every restart of {} deletes all {}. "
                           "Upgrades and 'troupe config set' also restart nodes",
                           target, cell(shard, "voters"), type));
  }
}

int move_type(const shard_settings& s) {
  const auto cluster = connect_cluster(s);
  const auto* built_in = policies::inspection::find_type(s.type);
  const auto type = built_in ? built_in->storage.text() : s.type;
  if (s.wait) await_cleanup(*cluster, type);
  const json::object request{{"type", type}, {"to", s.to}, {"allowLoss", s.allow_loss}};
  auto found = unwrap(cluster->post(std::string(shards_path) + "/moves", json::serialize(request)));
  await_moves(s, *cluster, found);
  warn_about_single_voter(found, s.to, type);
  return show_shards(s, found);
}

int apply_layout(const shard_settings& s) {
  const auto cluster = connect_cluster(s);
  const json::object request{{"name", s.layout}};
  auto found = unwrap(cluster->post(std::string(shards_path) + "/layout", json::serialize(request)));
  await_moves(s, *cluster, found);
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
  auto* listing = shards->add_subcommand("list", "List the shards and their resource types");
  declare_choice(*listing, s);
  listing->footer("Examples:\n  troupe store shards list");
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
    if (*moving) return move_type(*s);
    if (!*shards) return std::nullopt;
    if (*laying) return apply_layout(*s);
    if (*placing) return place_shard(*s);
    if (*adding) return add_shard(*s);
    return show_shards(*s, unwrap(connect_cluster(*s)->get(shards_path)));
  };
}

} // namespace troupe::tools
