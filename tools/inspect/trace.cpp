#include "net/http/target.hpp"
#include "policies/diagnostics/inspector/message_trace.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/options/output.hpp"
#include "tools/troupe/run.hpp"
#include <chrono>
#include <cstdio>
#include <fmt/format.h>
#include <random>
#include <thread>

namespace troupe::tools::inspect {

namespace {

namespace inspection = policies::inspection;
using trace_results = inspection::node_results<inspection::message_report>;

/// A node buffers only a few thousand messages between two polls.
constexpr std::chrono::milliseconds trace_poll_interval{250};

/// Returns the path of a new trace session.
std::string trace_session_path(const inspect_settings& s) {
  std::random_device random;
  auto path = fmt::format("/troupe/v1/inspect/trace?session={:08x}{:08x}&limit={}", random(), random(), s.limit);
  if (!s.actor.empty()) path += fmt::format("&actor={}", s.actor);
  const std::pair<const char*, const std::string&> filters[] = {
      {"node", s.node}, {"role", s.role}, {"type", s.type}, {"object", s.object}};
  for (const auto& [name, value] : filters)
    if (!value.empty()) path += fmt::format("&{}={}", name, net::http::percent_encode(value));
  return path;
}

/// Returns whether any node has failed.
bool print_node_errors(const trace_results& results) {
  bool failed = false;
  for (const auto& node : results) {
    if (node.error.empty()) continue;
    fmt::print(stderr, "node {}: {}\n", node.name, node.error);
    failed = true;
  }
  return failed;
}

error_or<> check_receivers(const inspect_settings& s, const trace_results& results) {
  if ((s.actor.empty() && s.role.empty()) || may_have_receivers(results)) return {};
  const auto where = s.node.empty() ? std::string("any node") : s.node;
  if (s.role.empty()) return failure(fmt::format("there is no actor {} on {}", s.actor, where));
  return failure(fmt::format(
      "no actor on {} has the role, name or kind \"{}\": `troupe inspect tree -o wide` shows them", where, s.role));
}

/// Prints a table and JSON lines as the messages arrive, and the other formats at the end.
class trace_printer {
public:
  explicit trace_printer(std::string format) : format_(std::move(format)) {}

  void add(const inspection::message_timeline& found) {
    total_.dropped += found.dropped;
    total_.unseen += found.unseen;
    if (format_ == "table") {
      for (const auto& entry : found.entries)
        fmt::print("{}", timeline_entry_text(entry));
      if (has_losses(found)) fmt::print("… {}\n", losses_text(found));
    } else if (format_ == "jsonl") {
      print_documents(api::encode_documents(found.entries), format_);
    } else {
      total_.entries.insert(total_.entries.end(), found.entries.begin(), found.entries.end());
    }
    std::fflush(stdout);
  }

  void finish() const {
    if (format_ == "json" || format_ == "yaml") print_documents(api::encode_documents(total_.entries), format_);
    if (format_ != "table" && has_losses(total_)) fmt::print(stderr, "{}\n", losses_text(total_));
  }

private:
  static bool has_losses(const inspection::message_timeline& found) { return found.dropped + found.unseen > 0; }
  static std::string losses_text(const inspection::message_timeline& found) {
    return fmt::format("{} messages dropped over the limit, {} not examined", found.dropped, found.unseen);
  }

  std::string format_;
  inspection::message_timeline total_;
};

} // namespace

int show_trace(const inspect_settings& s) {
  using clock = std::chrono::steady_clock;
  if ((s.where.format == "json" || s.where.format == "yaml") && s.for_seconds == 0)
    return complain("this output format requires a duration: add --for, or use -o jsonl");
  const auto cluster = unwrap(open_inspector(s));
  const auto path = trace_session_path(s.actor.empty() ? s : with_actor_id(*cluster, s));
  const auto poll = [&] {
    return inspection::decode_nodes<inspection::message_report>(response_of(cluster->post(path, "{}"), s));
  };
  // If this request fails, the trace ends when its lease expires.
  const auto end_trace = [&] { (void)cluster->post(path + "&end=true", "{}"); };
  const auto deadline = clock::now() + std::chrono::duration<double>(s.for_seconds);
  const auto first = poll();
  const bool failed = print_node_errors(first);
  if (const auto matched = check_receivers(s, first); !matched) {
    end_trace();
    return complain(matched.error().message());
  }
  trace_printer printer(s.where.format);
  printer.add(merge_messages(first, std::chrono::system_clock::now()));
  for (bool is_last = false; !is_last;) {
    std::this_thread::sleep_for(trace_poll_interval);
    is_last = s.for_seconds > 0 && clock::now() >= deadline;
    const auto results = poll();
    printer.add(merge_messages(results, std::chrono::system_clock::now()));
  }
  end_trace();
  printer.finish();
  return failed ? 1 : 0;
}

} // namespace troupe::tools::inspect
