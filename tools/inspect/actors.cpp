#include "net/http/target.hpp"
#include "policies/diagnostics/inspector/component_tree.hpp"
#include "policies/diagnostics/inspector/flows.hpp"
#include "policies/diagnostics/inspector/load_report.hpp"
#include "policies/diagnostics/inspector/memory_report.hpp"
#include "policies/diagnostics/inspector/placement.hpp"
#include "policies/diagnostics/inspector/store.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/text/encoding.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/inspect/screen.hpp"
#include "tools/options/output.hpp"
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <fmt/format.h>
#include <thread>
#include <tuple>
#include <utility>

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
  if (s.group_by == "type") path += "&types=true";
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
    if (n.error.empty() && n.window_ns == 0)
      out += fmt::format("{}: this version does not support recent timings; P50 and P99 are of all time\n", n.name);
  }
  return out;
}

std::vector<inspection::actor_row> top_rows(std::vector<inspection::actor_row> rows, const inspect_settings& s) {
  if (s.group_by == "type") rows = inspection::rows_by_type(std::move(rows));
  inspection::sort_rows(rows, inspection::parse_sort_key(s.sort).value_or(inspection::sort_key::delay));
  if (s.rows > 0 && rows.size() > s.rows) rows.resize(s.rows);
  return rows;
}

std::string link_findings(api_client& cluster, const inspect_settings& s) {
  const auto response = cluster.get("/troupe/v1/inspect/flows?by=node");
  if (!response) return "Links were not checked. For the reason, run 'troupe inspect flows'.\n";
  auto graph = api::decode_document<inspection::flow_graph>(*response);
  if (!s.node.empty()) select_flows(graph, s.node);
  return slow_links_text(graph);
}

using load_reports = inspection::node_results<inspection::load_report>;

load_reports read_load(api_client& cluster, const inspect_settings& s) {
  const auto query = s.node.empty() ? "" : "?node=" + net::http::percent_encode(s.node);
  const auto response = cluster.get("/troupe/v1/inspect/load" + query);
  if (response) return inspection::decode_nodes<inspection::load_report>(*response);
  const bool is_older_release = response.error().code == 404;
  return {{.name = "any node",
           .error = is_older_release ? "the server's version is too old" : in_words(response.error(), s)}};
}

/// In a terminal with `height` lines, the findings must leave room for the table of actors.
std::string top_findings(const std::vector<inspection::actor_row>& rows, const load_reports& load,
                         std::size_t height = std::string::npos) {
  auto out = fitted(inspection::workload_findings_text(load), height / 4, std::string::npos);
  if (!out.empty() && !out.ends_with('\n')) out += "\n";
  return out + inspection::slow_actors_text(inspection::without_waiting_actors(rows, load)) +
         inspection::api_clients_text(load, std::clamp<std::size_t>(height / 12, 1, 5)) +
         "\nLast 15-30s: QUEUE50/99 in the mailbox, P50/99 in the handler. NOW: unfinished.\n";
}

/// `margin` is the number of the terminal's columns that the table must leave free.
std::string top_text(const std::vector<inspection::actor_row>& rows, const inspect_settings& s, std::size_t margin) {
  auto cells = s.group_by == "type" ? inspection::type_table(rows) : inspection::top_table(rows);
  const auto by = inspection::parse_sort_key(s.sort).value_or(inspection::sort_key::delay);
  if (const auto columns = terminal_columns(); columns > margin) inspection::fit_top(cells, columns - margin, by);
  return inspection::rendered(cells);
}

/// `top` in a terminal. It shows the list, or the actor that the user has opened.
class top_browser {
public:
  top_browser(api_client& client, inspect_settings settings, const screen& terminal, samples first)
      : client_(client), settings_(std::move(settings)), terminal_(terminal), nodes_(std::move(first)) {}

  void run() {
    using std::chrono::milliseconds, std::chrono::steady_clock;
    const auto interval = std::chrono::ceil<milliseconds>(std::chrono::duration<double>(settings_.interval_seconds));
    for (actors_ = inspection::rows_of({}, nodes_);; refresh()) {
      draw();
      const auto due = steady_clock::now() + interval;
      for (auto now = steady_clock::now(); now < due; now = steady_clock::now()) {
        const auto key = terminal_.key(std::chrono::ceil<milliseconds>(due - now));
        if (!key) continue;
        if (*key == 'q' || *key == '\003') return;
        if (details_.empty())
          press_in_list(*key);
        else
          press_in_details(*key);
        draw();
      }
    }
  }

private:
  /// An open actor is not polled, because the queries would replace its last messages.
  void refresh() {
    if (!details_.empty()) return;
    const auto before = std::exchange(nodes_, sample(client_, settings_));
    actors_ = inspection::rows_of(before, nodes_);
    // Flows and CPU limits are costly to collect, and links are probed only every few seconds.
    if (std::chrono::steady_clock::now() < links_due_) return;
    links_ = link_findings(client_, settings_);
    load_ = read_load(client_, settings_);
    links_due_ = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  }

  void open_selected() {
    const auto& row = rows_[cursor_];
    auto response = client_.get(
        fmt::format("/troupe/v1/inspect/actors/{}?node={}", row.actor.id, net::http::percent_encode(row.node_name)));
    details_ = fmt::format("{} (actor {}) on {}\n\n{}", row.actor.shown_name(), row.actor.id, row.node_name,
                           response ? actor_details_text(std::move(*response)) : in_words(response.error(), settings_));
    scroll_ = 0;
  }

  void press_in_list(char key) {
    static_assert(std::size(inspection::sort_keys) == 10);
    if (key >= '0' && key <= '9') {
      settings_.sort = inspection::sort_keys[(key - '0' + 9) % 10];
      cursor_ = 0;
    } else if (key == 't') {
      settings_.group_by = settings_.group_by == "type" ? "actor" : "type";
      cursor_ = 0;
      refresh();
    } else if (key == 'j' && cursor_ + 1 < rows_.size()) {
      ++cursor_;
    } else if (key == 'k' && cursor_ > 0) {
      --cursor_;
    } else if ((key == '\n' || key == '\r' || key == 'l') && !rows_.empty()) {
      open_selected();
    }
  }

  void press_in_details(char key) {
    if (key == '\033' || key == 'h' || key == '\177') details_.clear();
    if (key == 'r') open_selected();
    if (key == 'j' && scroll_ + 1 < std::ranges::count(details_, '\n')) ++scroll_;
    if (key == 'k' && scroll_ > 0) --scroll_;
  }

  /// Below the first row, the cursor stays with its actor when the order changes.
  void arrange() {
    const auto before = std::exchange(rows_, top_rows(actors_, settings_));
    if (cursor_ == 0) return;
    const auto key_of = [](const inspection::actor_row& row) { return std::tie(row.node, row.actor.id, row.type); };
    const auto found = std::ranges::find(rows_, key_of(before[cursor_]), key_of);
    cursor_ = found == rows_.end() ? 0 : static_cast<std::size_t>(found - rows_.begin());
  }

  std::string list_page() {
    arrange();
    std::string head = "Up/Down select  Enter open  t by actor or message type  q quit  Sort by:\n";
    for (std::size_t i = 0; i < std::size(inspection::sort_keys); ++i) {
      const auto name = inspection::sort_keys[i];
      head += fmt::format("{} {}{} ", (i + 1) % 10, name, name == settings_.sort ? "*" : "");
    }
    const auto lines = terminal_lines();
    // The nodes of a large cluster must not push the table off the screen.
    head += "\n" + fitted(summary(nodes_, actors_), (lines / 4) + 1, std::string::npos);
    if (!head.ends_with('\n')) head += "\n";
    head += links_ + top_findings(actors_, load_, lines);
    const auto used = static_cast<std::size_t>(std::ranges::count(head, '\n')) + 1;
    return head + with_cursor(top_text(rows_, settings_, 2), cursor_, lines > used ? lines - used : 1);
  }

  [[nodiscard]] std::string details_page() const {
    std::size_t start = 0;
    for (std::ptrdiff_t i = 0; i < scroll_; ++i)
      start = details_.find('\n', start) + 1;
    return "Esc back  Up/Down scroll  r reload  q quit\n" + details_.substr(start);
  }

  void draw() { terminal_.show(text::escape_controls(details_.empty() ? list_page() : details_page())); }

  api_client& client_;
  inspect_settings settings_;
  const screen& terminal_;
  samples nodes_;
  std::vector<inspection::actor_row> actors_, rows_;
  load_reports load_;
  std::string links_;
  std::chrono::steady_clock::time_point links_due_;
  std::size_t cursor_ = 0;
  std::string details_; ///< Empty while the list is shown
  std::ptrdiff_t scroll_ = 0;
};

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
  const bool table = s.where.format == "table";
  if (const auto terminal = table && s.rounds == 0 ? screen::open() : nullptr) {
    top_browser(*cluster, s, *terminal, std::move(before)).run();
    return 0;
  }
  for (std::uint32_t round = 1; s.rounds == 0 || round <= s.rounds; ++round) {
    pause(s);
    auto after = sample(*cluster, s);
    const auto all = inspection::rows_of(before, after);
    const auto rows = top_rows(all, s);
    if (table) {
      const auto head = summary(after, all) + link_findings(*cluster, s) + top_findings(all, read_load(*cluster, s));
      fmt::print("{}", text::escape_controls(head + top_text(rows, s, 0)));
    } else {
      print_documents(documents(rows), s.where.format);
      tell_missing(after);
    }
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
