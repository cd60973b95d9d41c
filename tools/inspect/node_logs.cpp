#include "policies/diagnostics/inspector/node_logs.hpp"
#include "net/http/target.hpp"
#include "policies/diagnostics/inspector/component_tree.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include "tools/inspect/subcommand.hpp"
#include "tools/options/object_argument.hpp"
#include "tools/options/output.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/flag_group.hpp"
#include "tools/troupe/subcommands.hpp"
#include <cstdio>
#include <fmt/format.h>
#include <poll.h>

namespace troupe::tools::inspect {

namespace {

namespace inspection = policies::inspection;
using inspection::node_log_reader;

struct node_log_options {
  std::string since;
  std::int64_t tail = -1;
  bool follow = false;
};

/// Throws a `command_error` if a filter is invalid.
std::string node_logs_path(const inspect_settings& s, const node_log_options& options) {
  const inspection::logs_query filters{.component = s.component,
                                       .actor = s.actor,
                                       .level = s.level,
                                       .since = options.since,
                                       .tail = std::to_string(options.tail)};
  if (const auto valid = parse_node_log_query(filters, 0, 0, {}); !valid) throw command_error(valid.error());
  std::vector<std::string> query;
  if (!s.node.empty()) query.push_back("node=" + net::http::percent_encode(s.node));
  for (const auto& entry : api::encode_document(filters))
    query.push_back(
        fmt::format("{}={}", std::string_view(entry.key()), net::http::percent_encode(entry.value().as_string())));
  return "/troupe/v1/inspect/logs?" + text::join(query, "&");
}

std::string node_logs_error(const api_error& cause, const inspect_settings& s) {
  if (cause.code == 404)
    return "the version of this server does not support 'troupe logs': upgrade it, or use --direct with a newer node";
  auto out = text::escape_controls(cause.message);
  if (cause.code == 400) out += "\nTo read the log of a pod, run: troupe kubectl logs POD";
  if (cause.code == 0 && s.direct.empty())
    out += "\nTo read a node's log without an API server, run: troupe logs --direct HOST";
  return out;
}

void print_log_batch(const node_log_reader::batch& batch, const std::string& format, bool follow) {
  for (const auto& notice : batch.notices)
    fmt::print(stderr, "{}\n", notice);
  if (is_document(format) && !follow) return print_documents(api::encode_documents(batch.lines), format);
  for (const auto& line : batch.lines) {
    if (format == "yaml") fmt::print("---\n");
    if (format == "table")
      fmt::print("{}\n", policies::inspection::node_log_text(line));
    else
      print_document(api::encode_document(line), format);
  }
  if (std::fflush(stdout) != 0) throw command_error("cannot write to standard output");
}

[[noreturn]] void follow_node_logs(std::unique_ptr<api_client> cluster, const inspect_settings& s,
                                   const std::string& path, node_log_reader& reader) {
  constexpr int interval_ms = 1000;
  bool connected = true;
  for (;;) {
    ::poll(nullptr, 0, interval_ms);
    const auto response = cluster->get(fmt::format("{}&cursor={}", path, reader.cursor()));
    if (response) {
      if (!connected) fmt::print(stderr, "Reconnected\n");
      print_log_batch(reader.accept(inspection::decode_nodes<inspection::log_report>(*response)), s.where.format, true);
    } else {
      const auto& cause = response.error();
      if (cause.code == 401 || cause.code == 403) throw command_error(node_logs_error(cause, s));
      if (connected) fmt::print(stderr, "Cannot read the log, retrying: {}\n", text::escape_controls(cause.message));
      // A node that has restarted may have another port or certificate.
      if (auto reopened = open_inspector(s)) cluster = std::move(*reopened);
    }
    connected = response.has_value();
  }
}

int show_node_logs(const inspect_settings& s, const node_log_options& options) {
  const auto path = node_logs_path(s, options);
  auto cluster = unwrap(open_inspector(s));
  const auto response = cluster->get(path);
  if (!response) throw command_error(node_logs_error(response.error(), s));
  node_log_reader reader;
  const auto batch = reader.accept(inspection::decode_nodes<inspection::log_report>(*response));
  print_log_batch(batch, s.where.format, options.follow);
  if (batch.lines.empty() && !batch.failed && options.tail != 0)
    fmt::print(stderr, "No lines match. 'troupe inspect tree' lists components and actors, and "
                       "'troupe inspect log-level debug' logs more.\n");
  if (options.follow) follow_node_logs(std::move(cluster), s, path, reader);
  return batch.failed ? 1 : 0;
}

} // namespace

command_runner declare_logs(CLI::App& app) {
  const auto s = std::make_shared<inspect_settings>();
  const auto options = std::make_shared<node_log_options>();
  auto* c = add(app, s, "logs", "Read or follow Troupe's own log on one node or all nodes",
                "  troupe logs --level warning --since 10m\n  troupe logs host2 --component kubelet -f\n"
                "  troupe logs --actor controller/deployment --tail 20 -o json\n  troupe logs --direct host2");
  c->footer("Each node keeps its latest lines in memory, except for the audit lines of allowed inspection reads.\n"
            "Lines from before a restart are only on that host: see 'journalctl -u troupe', or troupe.log in\n"
            "/var/log or <data-dir>.\n"
            "For the log of a pod, use 'troupe kubectl logs'.\n\n" +
            c->get_footer());
  c->add_option("node,--node", s->node, "Name of the node (default: all nodes)")->transform(bare_node_name);
  add_direct(c, s);
  c->add_option("--component", s->component,
                fmt::format("Show only this component ({}), or messages with this prefix, such as link",
                            text::join(policies::inspection::actor_groups, ", ")));
  c->add_option("--actor", s->actor, "Show only lines of actors with this name, kind, role or ID");
  c->add_option("--level", s->level, "Lowest level to show: trace, debug, info, warning, error or critical");
  add_unit_flag(*c, "--since", options->since, units::durations(1, 1),
                "Show only lines newer than this duration, such as 30s, 5m or 2h");
  c->add_option("--tail", options->tail, "Number of recent matching lines to show for each node (default: all)");
  c->add_flag("-f,--follow", options->follow, "Print new lines until interrupted, also after a node restarts");
  return [=]() -> std::optional<int> {
    if (!*c) return std::nullopt;
    return show_node_logs(*s, *options);
  };
}

} // namespace troupe::tools::inspect
