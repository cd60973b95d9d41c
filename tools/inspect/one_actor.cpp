#include "net/http/target.hpp"
#include "policies/diagnostics/inspector/message_trace.hpp"
#include "policies/diagnostics/inspector/sample.hpp"
#include "policies/diagnostics/inspector/store.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/framework/peer_error.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/options/output.hpp"
#include "tools/troupe/run.hpp"
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <memory>
#include <thread>
#include <unistd.h>

// One actor, and what administrators do to actors and their processes.
namespace troupe::tools::inspect {

namespace {

namespace json = api::json;
namespace inspection = policies::inspection;

/// 1 if a node has not done it.
int tell_done(const json::array& nodes, const std::string& format) {
  bool all = true;
  std::vector<json::object> rows;
  for (auto& each : nodes) {
    const auto result = inspection::decode_result<inspection::action_report>(each);
    if (format != "table") rows.push_back(each.as_object());
    else if (result.error.empty()) fmt::print("{}: {}\n", result.name, result.report.done);
    else fmt::print(stderr, "{}: {}\n", result.name, result.error);
    all = all && result.error.empty();
  }
  if (format != "table") print_documents(rows, format);
  return all ? 0 : 1;
}

/// What is done to one actor.
int order(const inspect_settings& s, std::string_view verb, const std::string& parameters = {}) {
  const auto cluster = unwrap(open_inspector(s));
  auto path = path_of(*cluster, s, verb);
  auto done = response_of(cluster->post(path + parameters, "{}"), s);
  return tell_done({done}, s.where.format);
}

/// What is done to one process or all.
int order_nodes(const inspect_settings& s, const std::string& what, std::chrono::seconds patience = usual_patience) {
  const auto cluster = unwrap(open_inspector(s, patience));
  auto path = "/troupe/v1/inspect/" + what;
  if (!s.node.empty()) path += "&node=" + net::http::percent_encode(s.node);
  auto done = response_of(cluster->post(path, "{}"), s);
  const auto& all = api::list_at(done, {"nodes"});
  json::array concerned;
  for (auto& each : all) {
    // A node without the store or the shard is a failure only if no other node has it.
    const auto error = policies::peer_error_in(each);
    if (error != policies::peer_error::no_store && error != policies::peer_error::not_a_member)
      concerned.push_back(each);
  }
  return tell_done(concerned.empty() ? all : concerned, s.where.format);
}

constexpr std::chrono::milliseconds taken_every{20}; ///< a node keeps two thousand messages between

struct file_closer {
  void operator()(std::FILE* f) const { std::fclose(f); }
};
using file = std::unique_ptr<std::FILE, file_closer>;

/// A new file, for its owner alone: keys of objects may say much.
file make(const std::string& name) {
  auto fd = ::open(name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  return file(fd < 0 ? nullptr : ::fdopen(fd, "w"));
}

} // namespace

std::string actor_details_text(json::object response) {
  const auto tables = policies::inspection::actor_activity_text(response);
  std::string out;
  for (const auto line : text::split(tables, '\n')) out += line.empty() ? "\n" : fmt::format("# {}\n", line);
  api::erase_at(response, {"lastMessages"});
  api::erase_at(response, {"actor", "types"});
  return text::escape_controls(out + document_text(response, "yaml"));
}

int show_actor(const inspect_settings& s) {
  const auto cluster = unwrap(open_inspector(s));
  auto path = path_of(*cluster, s, "");
  auto found = response_of(cluster->get(path), s);
  if (s.where.format == "table") fmt::print("{}", actor_details_text(std::move(found)));
  else print_document(found, s.where.format);
  return 0;
}

int restart_actor(const inspect_settings& s) { return order(s, "/restart"); }

int pause_actor(const inspect_settings& s) {
  return order(s, "/pause", fmt::format("&seconds={}", s.pause_seconds));
}

int resume_actor(const inspect_settings& s) { return order(s, "/resume"); }

int set_log_level(const inspect_settings& s) {
  return order_nodes(s, "log-level?level=" + net::http::percent_encode(s.level));
}

int take_snapshot(const inspect_settings& s) {
  constexpr std::chrono::seconds for_disks{60};
  return order_nodes(s, fmt::format("snapshot?shard={}", s.shard), for_disks);
}

int drain_actor(const inspect_settings& s) {
  const auto cluster = unwrap(open_inspector(s));
  auto path = path_of(*cluster, s, "/drain");
  auto out = make(s.out);
  if (!out) return complain(fmt::format("cannot create {}: {}", s.out, std::strerror(errno)));
  std::uint64_t lines = 0;
  while (true) {
    auto told = cluster->post(path, "{}");
    if (!told) return complain(fmt::format("{} ({} messages are in {})", told.error().message, lines, s.out));
    const auto result = inspection::decode_result<inspection::message_report>(*told);
    for (const auto& entry : inspection::merge_messages({result}, std::chrono::system_clock::now()).entries) {
      fmt::print(out.get(), "{}\n", json::serialize(api::encode_document(entry)));
      ++lines;
    }
    bool over = result.report.over.value_or(false), full = lines >= s.messages_max;
    if (std::fflush(out.get()) != 0) {
      auto why = std::strerror(errno);
      (void)cluster->post(path + "&end=true", "{}");
      return complain(fmt::format("cannot write {}: {}; the actor processes the remaining messages", s.out, why));
    }
    if (over || full) {
      if (!over) (void)cluster->post(path + "&end=true", "{}");
      json::object row{{"node", result.name}, {"messages", lines}, {"file", s.out}, {"over", over}};
      if (s.where.format == "table")
        fmt::print("{} messages are in {}; {}. The actor is unaware of the removed messages: restart it if it has a "
                   "supervisor.\n",
                   lines, s.out, over ? "the mailbox is now empty" : "the actor processes the rest");
      else print_document(row, s.where.format);
      return 0;
    }
    std::this_thread::sleep_for(taken_every);
  }
}

} // namespace troupe::tools::inspect
