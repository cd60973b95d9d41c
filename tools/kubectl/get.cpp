#include "policies/api/cli/table_output.hpp"
#include "tools/kubectl/describe/page.hpp"
#include "tools/kubectl/verbs.hpp"
#include <algorithm>

namespace troupe::tools::kubectl {

namespace {

constexpr auto accept_table =
    "application/json;as=Table;v=v1;g=meta.k8s.io,application/json;as=Table;v=v1beta1;g=meta.k8s.io,application/json";

bool wants_table(const printer& out) { return out.format().empty() || out.format() == "wide"; }

table_options options_for(session& s, const printer& out, const resource_type& type, bool several_types) {
  return {.headers = !s.flags.on("no-headers"),
          .wide = out.format() == "wide",
          .with_namespace = type.namespaced && s.flags.on("all-namespaces"),
          .show_labels = s.flags.on("show-labels"),
          .kind = several_types || s.flags.on("show-kind") ? type.kind_name() : "",
          .label_columns = s.flags.all("label-columns")};
}

json::value as_table(json::value answer) {
  const view seen = answer;
  if (seen["kind"] == "Table") return answer;
  return plain_table(seen["kind"].text().ends_with("List") ? seen["items"].items() : std::vector(1, seen), now());
}

/// Brings the elements into the order of --sort-by; `member`: where each has its object.
void sort_elements(session& s, json::array& elements, std::string_view member) {
  if (s.flags.text("sort-by").empty()) return;
  std::vector<view> objects;
  for (const view each : elements)
    objects.push_back(member.empty() ? each : each[member]);
  json::array sorted;
  for (const auto index : order_by(objects, s.flags.text("sort-by")))
    sorted.push_back(std::move(elements[index]));
  elements = std::move(sorted);
}

void drop_not_found(session& s) {
  if (s.flags.on("ignore-not-found")) std::erase_if(s.failures, [](const failure& each) { return each.not_found(); });
}

const char* table_accept(const session& s) {
  return s.flags.on("server-print", true) ? accept_table : "application/json";
}

void get_tables(session& s, const printer& out) {
  const auto wanted = named_items(s, s.flags.operands, true);
  std::vector<item> tables;
  for (const auto& each : wanted)
    s.attempt([&] {
      const bool list = each.name.empty() && each.source.empty();
      const api_request request{.method = "GET",
                                .path = with_query(list ? list_path(s, each) : each.path(s.flags.text("subresource")),
                                                   "includeObject", s.flags.given("sort-by") ? "Object" : ""),
                                .accept = table_accept(s)};
      auto table = as_table(list ? read_pages(s, request) : s.server().ask(request));
      if (tables.empty() || tables.back().type.resource_name() != each.type.resource_name())
        return tables.push_back({.type = each.type, .object = std::move(table)});
      for (auto& row : array_place(table, "rows"))
        array_place(tables.back().object, "rows").push_back(std::move(row));
    });
  drop_not_found(s);
  bool printed = false, namespaced = true;
  for (auto& each : tables) {
    namespaced = namespaced && each.type.namespaced;
    sort_elements(s, array_place(each.object, "rows"), "object");
    const auto lines = table_lines(each.object, options_for(s, out, each.type, tables.size() > 1));
    if (lines.empty()) continue;
    if (std::exchange(printed, true) && !s.flags.on("no-headers")) write_out("\n");
    print_table(lines);
  }
  if (!printed && s.failures.empty() && !s.flags.on("ignore-not-found"))
    tell_nothing_found(namespaced ? s.scope() : "");
}

void get_objects(session& s, printer& out) {
  const auto& operands = s.flags.operands;
  auto found = live_items(s, operands, true);
  const auto files = s.flags.all("filename");
  const bool single = !operands.empty()
                          ? operands.size() == (has(operands[0], "/") ? 1U : 2U) && !has(operands[0], ",")
                          : files.size() == 1 && !is_folder(files[0]) && found.size() + s.failures.size() == 1;
  drop_not_found(s);
  if (found.empty() && (single || s.flags.on("ignore-not-found"))) return;
  json::array objects;
  for (auto& each : found)
    objects.push_back(std::move(each.object));
  sort_elements(s, objects, "");
  if (out.format() == "custom-columns")
    print_table(custom_column_lines({objects.begin(), objects.end()}, out.argument(), !s.flags.on("no-headers")));
  else if (single)
    out.print(objects[0]);
  else
    out.print(list_of(std::move(objects)));
}

void get_changes(session& s, printer& out) {
  const auto wanted = named_items(s, s.flags.operands, true);
  if (wanted.size() != 1 && s.flags.operands.empty())
    fail("watch is only supported on individual resources and resource collections - {} resources were found",
         wanted.size());
  if (wanted.size() != 1) fail("you may only specify a single resource type");
  if (s.flags.given("sort-by")) write_err("warning: --watch requested, --sort-by will be ignored for watch events\n");
  const auto& what = wanted[0];
  api_request request{"GET", list_path(s, what)};
  if (!what.name.empty()) {
    s.server().get(what.path());
    request.path = with_query(request.path, "fieldSelector", "metadata.name=" + what.name);
  }
  if (wants_table(out)) request.accept = table_accept(s);
  auto options = options_for(s, out, what.type, false);
  const bool with_events = s.flags.on("output-watch-events");
  tab_writer writer;
  json::value columns;
  const auto show = [&](const std::string& event, json::value object) {
    std::string lines;
    if (wants_table(out)) {
      object = as_table(std::move(object));
      // Only the first table of a watch has them.
      if (view(object)["columnDefinitions"].size() != 0) columns = view(object)["columnDefinitions"].value();
      place(object, "columnDefinitions") = columns;
      options.event = with_events ? event : "";
      lines = table_lines(object, options);
    } else if (out.format() == "custom-columns") {
      lines = custom_column_lines({view(object)}, out.argument(), options.headers);
    } else if (with_events && out.shows_objects()) {
      const json::value whole = json::object{{"type", event}, {"object", object}};
      if (out.format() == "json")
        write_out(go_json(whole) + "\n");
      else
        out.print(whole);
    } else {
      out.print(object);
    }
    options.headers = options.headers && lines.empty();
    write_out(writer.aligned(lines));
  };
  auto list = read_pages(s, request);
  if (!s.flags.on("watch-only") && wants_table(out)) show("ADDED", list);
  if (!s.flags.on("watch-only") && !wants_table(out))
    for (auto& each : array_place(list, "items")) {
      place(each, "apiVersion") = what.type.api_version();
      place(each, "kind") = what.type.kind;
      show("ADDED", each);
    }
  const auto until = in(s.request_timeout());
  watch(s, request, view(list)["metadata.resourceVersion"].text(), until, [&](const std::string& event, view object) {
    show(event, object.value());
    return true;
  });
  s.log(3, "The watch ended: context deadline exceeded (--request-timeout)");
}

void require_type(session& s, std::string_view verb) {
  if (!s.flags.operands.empty() || s.flags.given("filename")) return;
  const auto hint = fmt::format("You must specify the type of resource to {}. Use \"kubectl api-resources\" for a "
                                "complete list of supported resources.\n",
                                verb);
  if (verb != "get") throw failure(hint);
  write_err(hint + "\n");
  s.misuse("Required resource not specified.\nUse \"kubectl explain <resource>\" for a detailed description of that "
           "resource (e.g. kubectl explain pods).");
}

void run_get(session& s) {
  if (s.flags.given("raw")) {
    if (!s.flags.operands.empty()) fail("arguments may not be passed when --raw is specified");
    if (s.flags.given("output")) s.misuse("--raw and --output are mutually exclusive");
    const auto print = [](std::size_t, std::string_view piece) {
      write_out(piece);
      return true;
    };
    if (!s.server().stream({{"GET", s.flags.text("raw")}}, in(s.request_timeout()), print))
      fail("context deadline exceeded (--request-timeout)");
    return;
  }
  printer out(s, true);
  require_type(s, "get");
  if (s.flags.given("subresource") && s.flags.operands.size() == 1 && !has(s.flags.operands[0], "/"))
    fail("subresource cannot be used when bulk resources are specified");
  if (s.flags.on("show-labels") && !wants_table(out))
    fail("--show-labels option cannot be used with {} printer", out.format());
  if (s.flags.on("watch") || s.flags.on("watch-only")) return get_changes(s, out);
  if (s.flags.on("output-watch-events"))
    s.misuse("--output-watch-events option can only be used with --watch or --watch-only");
  if (wants_table(out))
    get_tables(s, out);
  else
    get_objects(s, out);
}

void run_describe(session& s) {
  require_type(s, "describe");
  const auto& operands = s.flags.operands;
  auto found = live_items(s, operands, true);
  const bool by_prefix = found.empty() && operands.size() == 2 && !has(operands[0], "/") && !s.failures.empty() &&
                         s.failures[0].not_found();
  if (by_prefix) {
    found = live_items(s, {operands[0]}, true);
    std::erase_if(found, [&](const item& each) { return !each.name.starts_with(operands[1]); });
    if (!found.empty()) s.failures.clear();
  }
  if (found.empty() && s.failures.empty()) tell_nothing_found(s.scope());
  for (const auto& each : found)
    s.attempt([&] {
      say("{}{}{}", by_prefix || &each == &found.front() ? "" : "\n\n", describe(s, each), by_prefix ? "\n" : "");
    });
}

} // namespace

void add_get(commands& to) {
  to.push_back({"get", "TYPE[,TYPE] [NAME...] | TYPE/NAME...", "Show objects",
                "pods -o wide\ndeploy/web -o yaml\npods -A -l app=web --sort-by=.metadata.creationTimestamp\n"
                "pods -o jsonpath='{.items[*].status.podIP}'\npods --watch",
                "@print @files all-namespaces chunk-size field-selector ignore-not-found label-columns no-headers "
                "output-watch-events raw selector server-print show-kind show-labels sort-by subresource watch "
                "watch-only",
                run_get});
  to.push_back({"describe", "TYPE [NAME_PREFIX] | TYPE/NAME...", "Show objects in detail, with their events",
                "pod web\nnodes\npods -l app=web", "@files all-namespaces chunk-size selector show-events",
                run_describe});
}

} // namespace troupe::tools::kubectl
