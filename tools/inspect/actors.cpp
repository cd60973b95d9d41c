#include "net/http/target.hpp"
#include "policies/diagnostics/inspector/component_tree.hpp"
#include "policies/diagnostics/inspector/memory_report.hpp"
#include "policies/diagnostics/inspector/placement.hpp"
#include "policies/diagnostics/inspector/store.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/inspect/screen.hpp"
#include "tools/options/output.hpp"
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <fmt/format.h>
#include <thread>

namespace troupe::tools::inspect {

int show_memory(const inspect_settings& s) {
  const auto query = s.node.empty() ? "" : "?node=" + net::http::percent_encode(s.node);
  const auto response = response_of(unwrap(open_inspector(s))->get("/troupe/v1/inspect/memory" + query), s);
  const auto nodes = objects_at(response, "nodes");
  if (s.where.format == "table" || s.where.format == "wide") {
    const std::size_t rows = s.where.format == "wide" ? 0 : 10;
    for (const auto& node : nodes)
      fmt::print("{}{}", &node == nodes.data() ? "" : "\n", policies::inspection::memory_text(node, rows));
  } else {
    print_documents(nodes, s.where.format);
  }
  return std::ranges::any_of(nodes, [](const auto& node) { return node.contains("error"); }) ? 1 : 0;
}

namespace {

namespace inspection = policies::inspection;
namespace json = api::json;
using samples = std::vector<inspection::node_sample>;

samples sample(api_client& cluster, const inspect_settings& s) {
  auto path = fmt::format("/troupe/v1/inspect/actors?all={}", s.all);
  if (!s.node.empty()) path += "&node=" + net::http::percent_encode(s.node);
  return inspection::read_nodes(response_of(cluster.get(path), s));
}

void pause(const inspect_settings& s) {
  std::this_thread::sleep_for(std::chrono::duration<double>(s.interval_seconds));
}

template <class Row> std::vector<json::object> documents(const std::vector<Row>& rows) {
  std::vector<json::object> out;
  for (auto& r : rows)
    out.push_back(document(r));
  return out;
}

/// Nodes that did not answer are told on standard error; true if all did.
bool tell_missing(const samples& all) {
  bool complete = true;
  for (auto& n : all) {
    if (n.error.empty()) continue;
    fmt::print(stderr, "node {}: {}\n", n.name, n.error);
    complete = false;
  }
  return complete;
}

std::string summary(const samples& all, const std::vector<inspection::actor_row>& rows) {
  std::string out;
  for (auto& n : all) {
    std::uint64_t actors = 0, mail = 0;
    double rate = 0, busy = 0;
    for (auto& r : rows) {
      if (r.node != n.node) continue;
      ++actors;
      mail += r.actor.mailbox;
      rate += r.per_second;
      busy += r.busy;
    }
    if (n.error.empty())
      out += fmt::format("{}: {} actors, {:.0f} messages/s, {} queued, {:.0f}% of a core in handlers, {} resident",
                         n.name, actors, rate, mail, busy * 100, inspection::short_bytes(n.memory_bytes));
    else
      out += fmt::format("{}: {}", n.name, n.error);
    out += n.components ? fmt::format(" ({})\n", inspection::components_text(n)) : "\n";
  }
  return out;
}

/// Keys choose a column by their number: a screen has no room for more.
std::string key_line(inspection::sort_key by) {
  std::string out;
  for (std::size_t i = 0; i < std::size(inspection::sort_keys); ++i) {
    bool chosen = i == static_cast<std::size_t>(by);
    out += fmt::format("{}{} {}{}  ", chosen ? "[" : "", i + 1, inspection::sort_keys[i], chosen ? "]" : "");
  }
  return out + "q quit\n";
}

/// Waits until the next sample is due; keys choose the column for it. True if one ends the command.
bool ended_by_key(const screen& on, const inspect_settings& s, inspection::sort_key& by) {
  using clock = std::chrono::steady_clock;
  std::chrono::duration<double> interval(s.interval_seconds);
  auto due = clock::now() + std::chrono::duration_cast<clock::duration>(interval);
  for (auto now = clock::now(); now < due; now = clock::now()) {
    auto key = on.key(std::chrono::ceil<std::chrono::milliseconds>(due - now));
    constexpr char interrupt = 3;
    if (key == 'q' || key == interrupt) return true;
    if (key && *key >= '1' && *key < '1' + static_cast<char>(std::size(inspection::sort_keys)))
      by = static_cast<inspection::sort_key>(*key - '1');
  }
  return false;
}

} // namespace

int show_tree(const inspect_settings& s) {
  if (!s.component.empty() && s.where.format != "table")
    throw command_error(fmt::format("--component cannot be combined with -o {}", s.where.format));
  const auto cluster = unwrap(open_inspector(s));
  auto before = sample(*cluster, s);
  pause(s);
  auto after = sample(*cluster, s);
  auto actors = inspection::rows_of(before, after);
  if (s.where.format == "table") {
    auto table = inspection::component_tree(std::move(actors), s.component);
    if (const auto columns = terminal_columns(); columns > 0) inspection::fit_tree(table, columns);
    fmt::print("{}", inspection::rendered(table));
  } else if (s.where.format == "wide") {
    fmt::print("{}", inspection::rendered(inspection::tree_table(inspection::tree_of(std::move(actors)))));
  } else {
    std::vector<inspection::actor_row> rows;
    for (auto& r : inspection::tree_of(std::move(actors)))
      rows.push_back(std::move(r.row));
    print_documents(documents(rows), s.where.format);
  }
  return tell_missing(after) ? 0 : 1;
}

int show_top(const inspect_settings& s) {
  const auto cluster = unwrap(open_inspector(s));
  auto before = sample(*cluster, s);
  auto by = inspection::parse_sort_key(s.sort).value_or(inspection::sort_key::busy);
  bool table = s.where.format == "table";
  auto whole = table && s.rounds == 0 ? screen::open() : nullptr;
  for (std::uint32_t round = 1; s.rounds == 0 || round <= s.rounds; ++round) {
    if (!whole)
      pause(s);
    else if (ended_by_key(*whole, s, by))
      return 0;
    auto after = sample(*cluster, s);
    auto rows = inspection::rows_of(before, after);
    auto head = table ? summary(after, rows) : std::string();
    inspection::sort_rows(rows, by);
    if (s.rows > 0 && rows.size() > s.rows) rows.resize(s.rows);
    auto cells = table ? inspection::top_table(rows) : inspection::cells();
    if (auto columns = terminal_columns(); columns > 0) inspection::fit_top(cells, columns);
    auto text = fmt::format("{}\n{}", head, inspection::rendered(cells));
    if (whole)
      whole->show(key_line(by) + text);
    else if (table)
      fmt::print("{}", text);
    else
      print_documents(documents(rows), s.where.format);
    if (!table) tell_missing(after);
    std::fflush(stdout);
    before = std::move(after);
  }
  return 0;
}

int show_components(const inspect_settings& s) {
  const auto cluster = unwrap(open_inspector(s));
  const auto nodes = sample(*cluster, s);
  if (s.where.format == "table") {
    fmt::print("{}", inspection::rendered(inspection::components_table(nodes)));
  } else {
    std::vector<json::object> rows;
    for (const auto& node : nodes)
      rows.push_back(inspection::components_document(node));
    print_documents(rows, s.where.format);
  }
  return tell_missing(nodes) ? 0 : 1;
}

int show_store(const inspect_settings& s) {
  const auto cluster = unwrap(open_inspector(s));
  auto path = std::string("/troupe/v1/inspect/store");
  if (!s.node.empty()) path += "?node=" + net::http::percent_encode(s.node);
  auto found = response_of(cluster->get(path), s);
  const auto members = inspection::members_of(found);
  if (s.where.format == "table")
    fmt::print("{}", inspection::rendered(inspection::store_table(members)));
  else
    print_documents(documents(members), s.where.format);
  return 0;
}

} // namespace troupe::tools::inspect
