#include "actors/process/data_directory.hpp"
#include "policies/diagnostics/inspector/waterfall_text.hpp"
#include "policies/text/strings.hpp"
#include "tools/bench/progress.hpp"
#include "tools/client/access.hpp"
#include "tools/inspect/screen.hpp"
#include "tools/inspect/subcommand.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/settings.hpp"
#include <CLI/CLI.hpp>
#include <filesystem>
#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>

namespace troupe::tools::inspect {

namespace {

namespace inspection = policies::inspection;

struct request_arguments {
  std::string target; ///< A trace ID, or the first word of a command
  std::chrono::nanoseconds timeout = std::chrono::minutes(2);
  inspection::waterfall_view view;
};

api::json::object tracing_response(api_result<api::json::object> result, const inspect_settings& s) {
  if (!result && result.error().code == 404)
    throw command_error("this node does not support request traces: upgrade it, or use another control-plane node");
  return response_of(std::move(result), s);
}

std::string waterfall_path(const std::string& id, bool all) {
  return fmt::format("/troupe/v1/inspect/waterfall?trace={}{}", id, all ? "&all=true" : "");
}

/// The waterfall has only warnings, and no trace ID, if it could not be read.
void print_waterfall(const inspection::trace_waterfall& waterfall, const inspect_settings& s,
                     inspection::waterfall_view view) {
  view.steps = view.steps || s.all;
  if (s.where.format == "table")
    return fmt::print("{}", waterfall_text(waterfall, s.all ? 0 : terminal_columns(), view));
  if (!waterfall.trace_id.empty()) return print_document(api::encode_document(waterfall), s.where.format);
  api::json::object warnings;
  warnings["warnings"] = api::json::array(waterfall.warnings.begin(), waterfall.warnings.end());
  print_document(warnings, s.where.format);
}

int show_recent_requests(const inspect_settings& s) {
  const auto response = tracing_response(unwrap(open_inspector(s))->get("/troupe/v1/inspect/requests"), s);
  if (s.where.format == "table")
    fmt::print("{}", recent_requests_text(inspection::decode_nodes<inspection::requests_report>(response), s.all,
                                          terminal_columns()));
  else
    print_document(response, s.where.format);
  return 0;
}

int show_recorded_trace(const inspect_settings& s, const std::string& id, const inspection::waterfall_view& view) {
  if (!inspection::read_trace_id(id))
    throw command_error(fmt::format("\"{}\" is not a trace ID of 32 hexadecimal digits. To trace a command, run: "
                                    "troupe inspect request -- COMMAND",
                                    id));
  const auto response = tracing_response(unwrap(open_inspector(s))->get(waterfall_path(id, s.all)), s);
  const auto waterfall = api::decode_document<inspection::trace_waterfall>(response);
  print_waterfall(waterfall, s, view);
  if (waterfall.span_count > 0) return 0;
  throw command_error("no node has this trace; it may have expired. To list traces, run: troupe inspect request");
}

/// Unlike other commands, this one does not prefer the local node, because that would redirect the traced command.
server_options traced_server(const cluster_choice& where) {
  server_options out{.context = where.context};
  if (!where.kubeconfig.empty() || !where.data_dir.empty())
    out.kubeconfig = kubeconfig_of(where);
  else if (kubectl::environment("KUBECONFIG").empty())
    out.last_resort = local_data_dir() + "/kubeconfig";
  return out;
}

/// Writes a kubeconfig that only adds the trace ID to the server's URL, and returns a value for $KUBECONFIG that puts
/// it before the user's files. The credentials stay in those.
std::string write_trace_overlay(const server_options& from, const endpoint& server, const std::string& id,
                                const std::string& file) {
  kubectl::arguments flags;
  flags.set("kubeconfig", from.kubeconfig);
  auto files = kubectl::read_configs(flags, from.last_resort);
  auto paths = file;
  for (auto& each : files) {
    each.path = std::filesystem::absolute(each.path).string();
    paths += ":" + each.path;
  }
  const auto merged = kubectl::merge_configs(files, true);
  const kubectl::view config(merged);
  const auto name = config["contexts"].item_with("name", server.context)["context.cluster"].text();
  auto cluster = config["clusters"].item_with("name", name).value();
  if (!cluster.is_object()) throw command_error("tracing a command requires a kubeconfig: set one with --kubeconfig");
  const auto url = kubectl::view(cluster)["cluster.server"].text();
  kubectl::place(cluster, "cluster.server") =
      fmt::format("{}{}/troupe/trace/{}", kubectl::has(url, "://") ? "" : "https://", text::trim(url, "/"), id);
  api::json::object overlay{{"apiVersion", "v1"}, {"kind", "Config"}, {"current-context", server.context}};
  overlay["clusters"].emplace_array().push_back(std::move(cluster));
  kubectl::write_file(file, api::json::serialize(overlay));
  return paths;
}

int run_traced_command(const std::vector<std::string>& command, const server_options& from, const endpoint& server,
                       const std::string& id, bool output_to_stderr) try {
  const kubectl::scratch_folder scratch("troupe-request-");
  // Clients keep a discovery cache for each server URL, and this URL is used only once.
  const kubectl::words variables{"KUBECONFIG=" + write_trace_overlay(from, server, id, scratch.path + "/kubeconfig"),
                                 "KUBECACHEDIR=" + scratch.path + "/cache",
                                 fmt::format("TRACEPARENT=00-{}-{}-01", id, text::to_hex(kubectl::random_bytes(8)))};
  std::string output;
  ::umask(actors::cluster::keep_files_private()); // The command creates its files with the user's umask.
  const int status = kubectl::run_program(command, variables, output_to_stderr ? &output : nullptr);
  actors::cluster::keep_files_private();
  kubectl::write_err(output);
  return status;
} catch (const kubectl::failure& problem) {
  throw command_error(problem.message);
} catch (const std::filesystem::filesystem_error& problem) {
  throw command_error(problem.what());
}

/// Returns the trace when it is finished, at the timeout, or after a signal.
inspection::trace_waterfall await_trace(api_client& cluster, const inspect_settings& s, const std::string& id,
                                        std::chrono::nanoseconds timeout) {
  using namespace std::chrono_literals;
  using clock = std::chrono::steady_clock;
  const auto start = clock::now();
  bench::progress progress;
  inspection::trace_waterfall waterfall;
  for (std::chrono::nanoseconds interval = 300ms;;) {
    // A signal ends this wait early.
    if (!bench::interrupted()) ::poll(nullptr, 0, static_cast<int>(std::min(interval, timeout) / 1ms));
    const auto sent = clock::now();
    const auto response = cluster.get(waterfall_path(id, s.all));
    if (!response) {
      waterfall.warnings.push_back(fmt::format("cannot read the trace: {}. To retry, run: troupe inspect request {}",
                                               response.error().message, id));
      return waterfall;
    }
    waterfall = api::decode_document<inspection::trace_waterfall>(*response);
    if (waterfall.span_count <= 0 || waterfall.finished) return waterfall;
    if (bench::interrupted() || clock::now() - start >= timeout) break;
    const auto work =
        waterfall.pending.empty() ? "more work may follow" : inspection::trace_label(waterfall.pending[0]);
    const auto line = fmt::format("Waiting ({}s, Ctrl-C to stop): {}", (clock::now() - start) / 1s, work);
    progress.say(line.substr(0, terminal_columns() - 1));
    // Collecting a large trace too often would slow down the work that it measures.
    interval = std::clamp<std::chrono::nanoseconds>(10 * (clock::now() - sent), 300ms, 3s);
  }
  waterfall.warnings.push_back(
      fmt::format("{} before the work finished. To see later steps, run: troupe inspect request {}",
                  bench::interrupted() ? "interrupted" : "--timeout expired", id));
  return waterfall;
}

int trace_command(inspect_settings s, const std::vector<std::string>& command, const request_arguments& given) {
  if (!s.direct.empty()) throw command_error("tracing a command requires an API server: remove --direct");
  const auto from = traced_server(s.where);
  const auto server = unwrap(tools::resolve(from));
  s.server = server;
  const auto cluster = unwrap(open_api(s));
  const auto id = text::to_hex(kubectl::random_bytes(16));
  // The command must not run if the server is too old for its URL, or if the user cannot read the trace.
  (void)tracing_response(cluster->get(waterfall_path(id, false)), s);
  bench::catch_signals();
  const int status = run_traced_command(command, from, server, id, s.where.format != "table");
  const auto waterfall = await_trace(*cluster, s, id, given.timeout);
  if (s.where.format == "table" && waterfall.span_count > 0) fmt::print("\n");
  print_waterfall(waterfall, s, given.view);
  if (waterfall.span_count > 0) return status;
  if (!waterfall.trace_id.empty())
    fmt::print(stderr,
               "No traced request reached {}.\nThe command must use the cluster from $KUBECONFIG, as a user who may "
               "inspect it. Put --kubeconfig\nand --context before \"--\", and do not use --server or --raw. Other "
               "clients can send $TRACEPARENT\nin a traceparent header.\n",
               server.url());
  return status != 0 ? status : 1;
}

/// `rest` has the words that the parser did not use, with the "--" but without the target.
int run_request_command(const inspect_settings& s, const request_arguments& given, std::vector<std::string> rest) {
  if (rest.empty())
    return given.target.empty() ? show_recent_requests(s) : show_recorded_trace(s, given.target, given.view);
  if (rest.front() != "--" || given.target.empty())
    throw command_error(fmt::format("unexpected argument \"{}\". To trace a command, run: "
                                    "troupe inspect request [FLAGS] -- COMMAND",
                                    rest.front().substr(0, rest.front().find('='))));
  rest.front() = given.target;
  return trace_command(s, rest, given);
}

} // namespace

subcommand declare_request(CLI::App& inspect, const settings_ptr& s) {
  auto given = std::make_shared<request_arguments>();
  auto* c = add(inspect, s, "request", "Trace a command through all actors and nodes, and show where its time went",
                "  troupe inspect request -- kubectl apply -f web.yaml\n"
                "  troupe inspect request --timeout 5m -- helm install shop ./chart\n"
                "  troupe inspect request\n"
                "  troupe inspect request 4bf92f3577b34da6a3ce929d0e0e4736 --expand scheduled");
  c->add_option("target", given->target,
                "Trace ID to show, or -- and a command to trace (default: list recent traces and slow requests)");
  // A list option would split an argument in brackets, such as a JSON patch, at its commas.
  c->prefix_command();
  add_direct(c, s);
  auto* all = c->add_flag("--all", s->all, "Show every span, or every entry of the lists");
  auto* steps = c->add_flag("--steps", given->view.steps, "Show the main steps in one table instead of the phases");
  c->add_option("--expand", given->view.expanded,
                "Show the actors and messages of a phase: its number, a part of its name, or \"all\" (repeatable)")
      ->type_name("PHASE")
      ->allow_extra_args(false)
      ->delimiter(',')
      ->excludes(all, steps);
  add_unit_flag(*c, "--timeout", given->timeout, units::durations(1).or_number(units::second),
                "How long to wait for its effects after the command exits");
  return {c, [=] { return run_request_command(*s, *given, c->remaining()); }};
}

} // namespace troupe::tools::inspect
