#include "policies/api/cli/table_output.hpp"
#include "tools/kubectl/verbs.hpp"
#include <algorithm>

namespace troupe::tools::kubectl {

namespace {

api::time_point last_seen(view event) {
  const auto text = event["series.lastObservedTime"].text(event["lastTimestamp"].text(event["eventTime"].text()));
  return api::parse_time(text).value_or(api::time_point());
}

std::string event_line(view event, bool with_namespace) {
  const auto first = age_of(event[event["eventTime"] ? "eventTime" : "firstTimestamp"], now());
  const auto count = event["series.count"].number(event["count"].number());
  const auto seen =
      count > 1 ? fmt::format("{} (x{} over {})", api::human_duration(now() - last_seen(event)), count, first) : first;
  return printable(fmt::format(
      "{}{}\t{}\t{}\t{}/{}\t{}\n", with_namespace ? event["metadata.namespace"].text() + "\t" : "", seen, event["type"],
      event["reason"], event["involvedObject.kind"], event["involvedObject.name"], trim(event["message"].text())));
}

std::string events_path(session& s) {
  auto path = builtin("v1", "Event").path(s.scope());
  if (!s.flags.given("for")) return path;
  const auto [word, name] = cut(s.flags.text("for"), "/");
  if (name.empty()) fail("--for must be in resource/name form");
  const auto type = s.type_named(word);
  return with_query(path, "fieldSelector",
                    fmt::format("involvedObject.kind={},involvedObject.apiVersion={},involvedObject.name={}", type.kind,
                                type.api_version(), name));
}

void run_events(session& s) {
  printer out(s);
  out.struct_order = true;
  const auto types = split(lower(join(s.flags.all("types"), ",")), ',');
  for (const auto& each : types)
    if (each != "normal" && each != "warning") fail("valid --types are Normal or Warning");
  const auto path = events_path(s);
  const bool everywhere = s.flags.on("all-namespaces");
  auto head = s.flags.on("no-headers")
                  ? ""
                  : fmt::format("{}LAST SEEN\tTYPE\tREASON\tOBJECT\tMESSAGE\n", everywhere ? "NAMESPACE\t" : "");
  const auto wanted = [&](view event) { return types.empty() || contains(types, lower(event["type"].text())); };
  if (s.flags.on("watch")) {
    tab_writer writer;
    watch(s, {"GET", path}, "", in(s.request_timeout()), [&](const std::string& change, view event) {
      if (change == "DELETED" || !wanted(event)) return true;
      if (!out.format().empty())
        out.print(event);
      else
        write_out(writer.aligned(std::exchange(head, "") + event_line(event, everywhere)));
      return true;
    });
    return;
  }
  auto events = list_items(s, builtin("v1", "Event"), path);
  std::erase_if(events, [&](const item& each) { return !wanted(each.object); });
  if (events.empty()) return remark("No events found{}.\n", everywhere ? "" : " in " + s.ns() + " namespace");
  std::stable_sort(events.begin(), events.end(),
                   [](auto& a, auto& b) { return last_seen(a.object) < last_seen(b.object); });
  json::array objects;
  for (const auto& each : events) {
    head += event_line(each.object, everywhere);
    objects.push_back(each.object);
  }
  if (out.format().empty()) return print_table(head);
  auto list = list_of(std::move(objects), false);
  if (out.shows_objects()) place(list, "kind") = "EventList";
  out.print(list);
}

} // namespace

void add_events(commands& to) {
  to.push_back({"events", "", "List events, oldest first", "--for=pod/web-1 --watch\n-A --types=Warning",
                "@print all-namespaces chunk-size for no-headers types watch", run_events});
}

} // namespace troupe::tools::kubectl
