#include "policies/diagnostics/inspector/component_tree.hpp"
#include "tools/inspect/subcommand.hpp"
#include "tools/options/object_argument.hpp"
#include "tools/options/output.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/flag_group.hpp"
#include "tools/troupe/subcommands.hpp"
#include <fmt/format.h>

namespace troupe::tools::inspect {

namespace {

constexpr auto sampling_intervals =
    units::durations(units::millisecond, 100 * units::millisecond, units::hour).or_number(units::second);
constexpr auto trace_durations = units::durations(units::millisecond, 0, units::hour).or_number(units::second);
constexpr const char* actor_help = "Name, role or ID of the actor, as shown by 'troupe inspect tree'";

using subcommand_declaration = subcommand (*)(CLI::App&, const settings_ptr&);
constexpr subcommand_declaration subcommand_table[] = {
    declare_recording,
    declare_flows,
    declare_request,
};

} // namespace

CLI::App* add(CLI::App& to, const settings_ptr& s, const std::string& name, const std::string& what,
              const std::string& examples) {
  auto* c = to.add_subcommand(name, what);
  declare_kubeconfig(*c, s->where.kubeconfig, s->where.context);
  c->add_option("--data-dir", s->where.data_dir,
                "Data directory of a node. With a worker's directory, you can inspect only that worker");
  declare_output(*c, s->where.format, {.wide = name == "tree" || name == "memory", .lines = true});
  c->footer("Examples:\n" + examples);
  return c;
}

void add_direct(CLI::App* c, const settings_ptr& s) {
  c->add_option("--direct", s->direct,
                "Connect to a node's link port at HOST[:PORT], bypassing the API servers. Uses the client certificate "
                "from the kubeconfig or data directory. Administrators can inspect any node. "
                "A worker can inspect only itself");
}

void add_node(CLI::App* c, const settings_ptr& s) {
  add_direct(c, s);
  c->add_option("--node", s->node, "Limit the command to this node")->transform(bare_node_name);
}

void add_sampling(CLI::App* c, const settings_ptr& s) {
  add_node(c, s);
  add_unit_flag(*c, "--interval", s->interval_seconds, sampling_intervals, "Sampling interval for rates");
  c->add_flag("--all", s->all, "Include the inspector's own actors");
}

namespace {

CLI::App* add_tree(CLI::App& to, const settings_ptr& s) {
  auto* c = add(to, s, "tree", "Show the actors of every node, grouped by component",
                "  troupe inspect tree\n  troupe inspect tree --node host2 --component kubelet\n"
                "  troupe inspect tree -o wide\n  troupe inspect tree -o jsonl");
  add_sampling(c, s);
  const auto& groups = policies::inspection::actor_groups;
  c->add_option("--component", s->component, "Show only this component, with a row for each actor")
      ->check(CLI::IsMember(std::vector<std::string>(std::begin(groups), std::end(groups))));
  return c;
}

CLI::App* add_top(CLI::App& to, const settings_ptr& s) {
  auto* c = add(to, s, "top", "Continuously show the busiest API clients, and slow pods and actors",
                "  troupe inspect top\n  troupe inspect top --sort mailbox --node host2\n"
                "  troupe inspect top --by type --rounds 1 --rows 10\n"
                "  troupe inspect top --rounds 1 --rows 5 -o json");
  add_sampling(c, s);
  std::vector<std::string> keys(std::begin(policies::inspection::sort_keys), std::end(policies::inspection::sort_keys));
  c->add_option("--sort", s->sort, "Value to sort by (default: delay, which is queue plus handler time; with -o, busy)")
      ->check(CLI::IsMember(keys));
  // Scripts rely on the released order.
  c->final_callback([c, s] {
    if (c->count("--sort") == 0 && s->where.format != "table") s->sort = "busy";
  });
  add_with_default(*c, "--by", s->group_by, "Show a row for each actor, or for each of its message types",
                   CLI::IsMember({"actor", "type"}));
  c->add_option("--rows", s->rows, "Maximum number of rows, or 0 for all");
  c->add_option("--rounds", s->rounds, "Number of updates before exiting, or 0 to run until interrupted");
  return c;
}

CLI::App* add_memory(CLI::App& to, const settings_ptr& s) {
  auto* c = add(to, s, "memory", "Show the memory of each node's Troupe process by owner and resource type",
                "  troupe inspect memory\n  troupe inspect memory --node host2 -o wide\n"
                "  troupe inspect memory --direct host2 -o json");
  add_node(c, s);
  return c;
}

CLI::App* add_order(CLI::App& to, const settings_ptr& s, const std::string& name, const std::string& what,
                    const std::string& example_flags = "") {
  auto* c = add(to, s, name, what,
                fmt::format("  troupe inspect {0} scheduler\n  troupe inspect {0} informer/pods --node host2\n"
                            "  troupe inspect {0} 17 --node host2{1}",
                            name, example_flags));
  c->add_option("actor", s->actor, actor_help)->required();
  add_direct(c, s);
  c->add_option("--node", s->node, "Node that runs the actor. Required if several nodes can have that name or ID")
      ->transform(bare_node_name);
  return c;
}

CLI::App* add_drain(CLI::App& to, const settings_ptr& s) {
  auto* drain = add(to, s, "drain", "Move the messages in an actor's mailbox to a file",
                    "  troupe inspect drain informer/pods --node host2 --out mailbox.jsonl");
  drain->add_option("actor", s->actor, actor_help)->required();
  add_node(drain, s);
  drain->add_option("--out", s->out, "File to create. It gets one line of JSON per message")->required();
  add_with_default(*drain, "--max", s->messages_max, "Maximum number of messages to move. The actor processes the rest",
                   CLI::PositiveNumber);
  return drain;
}

CLI::App* add_trace(CLI::App& to, const settings_ptr& s) {
  auto* c = add(to, s, "trace", "Show each handled message with its sender, receiver, type and duration",
                "  troupe inspect trace --role scheduler\n  troupe inspect trace --object default/web-1 --for 10\n"
                "  troupe inspect trace --type update --limit 100 -o jsonl");
  add_node(c, s);
  c->add_option("--actor", s->actor,
                "Show only messages to the actor with this name or ID. Requires --node if it is ambiguous");
  c->add_option("--role", s->role,
                "Show only messages to actors with this role, name or kind, such as scheduler or informer/pods");
  c->add_option("--type", s->type, "Show only messages whose type contains this text");
  c->add_option("--object", s->object, "Show only messages about this object, given as NAMESPACE/NAME or NAME");
  add_with_default(*c, "--limit", s->limit,
                   "Maximum messages per second per node. Further messages are dropped and counted",
                   CLI::Range(1, 3'000));
  add_unit_flag(*c, "--for", s->for_seconds, trace_durations, "How long to trace, or 0 to run until interrupted");
  return c;
}

CLI::App* add_object(CLI::App& to, const settings_ptr& s, const std::string& name, const std::string& what,
                     const std::string& examples) {
  auto* c = add(to, s, name, what, examples);
  declare_object(*c, "object", s->object, "Object as TYPE/NAME or TYPE NAME, such as pod/web-1")->required();
  c->add_option("-n,--namespace", s->ns, "Namespace of the object (default: the context's namespace, or default)");
  return c;
}

CLI::App* add_why(CLI::App& to, const settings_ptr& s) {
  auto* c = add_object(to, s, "why", "Find the cause of a problem with an object, a namespace or a connection",
                       "  troupe inspect why deploy/web -n shop\n  troupe inspect why -n shop --exit-code\n"
                       "  troupe inspect why -A -o json\n  troupe inspect why --from deploy/web --to svc/db:5432");
  auto* object = c->get_option("object")->required(false);
  object->description("Object as TYPE/NAME or TYPE NAME (default: all objects of the namespace)");
  auto* all =
      c->add_flag("-A,--all-namespaces", s->all_namespaces, "Examine all objects of the cluster")->excludes(object);
  c->add_flag("--exit-code", s->exit_code, "Exit with status 3 if a problem is found");
  auto* from = declare_object(*c, "--from", s->from, "Client of a connection: a pod or workload as TYPE/NAME")
                   ->excludes(object, all);
  from->needs(
      declare_object(*c, "--to", s->to, "Destination of the connection: a Service, pod or workload as TYPE/NAME[:PORT]")
          ->needs(from));
  c->add_option("--to-namespace", s->to_namespace, "Namespace of the destination (default: that of the client)")
      ->needs(from);
  add_with_default(*c, "--protocol", s->protocol, "Protocol of the connection",
                   CLI::IsMember({"TCP", "UDP", "SCTP"}, CLI::ignore_case));
  return c;
}

} // namespace

command_runner declare(CLI::App& app) {
  auto s = std::make_shared<inspect_settings>();
  auto* inspect = app.add_subcommand("inspect", "Inspect the actors, store and objects of a running cluster");
  inspect->require_subcommand(1);
  inspect->footer("These commands require an administrator's kubeconfig, or an RBAC role that allows inspection.\n\n"
                  "Examples:\n"
                  "  troupe inspect tree\n"
                  "  troupe inspect top\n"
                  "  troupe inspect store");
  auto* components =
      add(*inspect, s, "components", "Show each node's components; * marks the active holder of an elected one",
          "  troupe inspect components\n  troupe inspect components --direct host2 -o json");
  add_node(components, s);
  auto* problems =
      add(*inspect, s, "problems", "Show the health problems of all nodes, with their causes and fixes",
          "  troupe inspect problems\n  troupe inspect problems --direct host2 -o json");
  add_node(problems, s);
  auto* memory = add_memory(*inspect, s);
  auto* tree = add_tree(*inspect, s);
  auto* top = add_top(*inspect, s);
  auto* actor = add_order(*inspect, s, "actor", "Show the statistics and state of one actor", " -o json");
  auto* restart = add_order(*inspect, s, "restart", "Restart a supervised actor");
  auto* pause = add_order(*inspect, s, "pause", "Pause an actor's message processing for a limited time");
  add_unit_flag(*pause, "--for,--seconds", s->pause_seconds, units::whole_seconds(units::second, 10 * units::minute),
                "Maximum duration of the pause");
  auto* resume = add_order(*inspect, s, "resume", "Resume a paused actor");
  auto* drain = add_drain(*inspect, s);
  auto* trace = add_trace(*inspect, s);
  auto* level = add(*inspect, s, "log-level", "Change the log level of running nodes",
                    "  troupe inspect log-level debug --node host2\n  troupe inspect log-level info");
  level->add_option("level", s->level, "Log level: trace, debug, info, warning, error, critical or off")->required();
  add_node(level, s);
  auto* store = add(*inspect, s, "store", "Show the leader, term, log and lag of each shard on each node",
                    "  troupe inspect store\n  troupe inspect store -o yaml");
  add_node(store, s);
  auto* snapshot = add(*inspect, s, "snapshot", "Flush the store's state to disk and truncate the Raft log",
                       "  troupe inspect snapshot\n  troupe inspect snapshot --shard 1 --node host2");
  snapshot->footer("This is not a backup. To create one, use 'troupe backup create'.\n\n" + snapshot->get_footer());
  add_with_default(*snapshot, "--shard", s->shard, "Shard number");
  add_node(snapshot, s);
  auto* why = add_why(*inspect, s);
  auto* follow = add_object(*inspect, s, "follow", "Show a timeline of an object's path through the components",
                            "  troupe inspect follow pod/web-1\n  troupe inspect follow deploy/web -o jsonl");
  std::vector<subcommand> others;
  for (const auto declaration : subcommand_table) others.push_back(declaration(*inspect, s));
  return [=]() -> std::optional<int> {
    for (const auto& other : others)
      if (*other.app) return other.run();
    if (*components) return show_components(*s);
    if (*problems) return show_problems(*s);
    if (*memory) return show_memory(*s);
    if (*tree) return show_tree(*s);
    if (*top) return show_top(*s);
    if (*actor) return show_actor(*s);
    if (*restart) return restart_actor(*s);
    if (*pause) return pause_actor(*s);
    if (*resume) return resume_actor(*s);
    if (*drain) return drain_actor(*s);
    if (*trace) return show_trace(*s);
    if (*level) return set_log_level(*s);
    if (*store) return show_store(*s);
    if (*snapshot) return take_snapshot(*s);
    if (*why) return show_why(*s);
    if (*follow) return show_follow(*s);
    return std::nullopt;
  };
}

} // namespace troupe::tools::inspect
