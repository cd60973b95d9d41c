#include "tools/kubectl/client/printer.hpp"
#include "policies/api/cli/go_template.hpp"
#include "policies/api/cli/jsonpath.hpp"
#include "policies/api/cli/table_output.hpp"
#include "policies/api/cli/three_way.hpp"
#include "policies/api/cli/yaml_output.hpp"

namespace troupe::tools::kubectl {

namespace {

/// Converts a line of headers and a line of paths to the form of -o custom-columns.
std::string columns_of_file(const std::string& text) {
  const auto [first, rest] = cut(replace_all(replace_all(text, "\t", " "), "\r", ""), "\n");
  auto headers = split(first, ' '), paths = split(cut(rest, "\n").first, ' ');
  std::erase(headers, "");
  std::erase(paths, "");
  if (paths.empty() && has(first, ":")) return trim(first);
  if (headers.size() != paths.size())
    fail("number of headers ({}) and field specifications ({}) don't match", headers.size(), paths.size());
  for (std::size_t i = 0; i < headers.size(); ++i)
    headers[i] += ":" + paths[i];
  return join(headers, ",");
}

void print_template(view object, const std::string& source, bool allow_missing) {
  try {
    write_out(render_go_template(object, source, allow_missing));
  } catch (const failure& why) {
    if (has(why.message, "map has no entry")) say("Error executing template: {}\n", why.message); // As kubectl does.
    throw;
  }
}

} // namespace

printer::printer(session& s, bool tables) : session_(s) {
  const auto asked = s.flags.text("output", s.flags.given("template") ? "go-template" : "");
  std::tie(format_, argument_) = cut(asked, "=");
  const auto known = fmt::format("{}go-template,go-template-file,json,jsonpath,jsonpath-as-json,jsonpath-file,name,"
                                 "template,templatefile,{}yaml",
                                 tables ? "custom-columns,custom-columns-file," : "", tables ? "wide," : "");
  format_ = lower(format_);
  if (!format_.empty() && !contains(split(known, ','), format_))
    fail("unable to match a printer suitable for the output format {}, allowed formats are: {}", quote(asked), known);
  argument_ = or_else(argument_, s.flags.text("template"));
  if ((has(format_, "template") || has(format_, "jsonpath")) && argument_.empty())
    fail("template format specified but no template given");
  if (format_.ends_with("file")) argument_ = read_file(argument_);
  if (format_ == "custom-columns-file") argument_ = columns_of_file(argument_);
  format_ = has(format_, "template") ? "go-template" : replace_all(format_, "-file", "");
}

void printer::print(view object, std::string_view done) {
  const bool list = object["kind"] == "List";
  if (!shows_objects()) {
    std::string lines;
    for (const auto each : list ? object["items"].items() : std::vector(1, object))
      lines += title_of(each) + (format_.empty() ? fmt::format(" {}{}\n", done, dry_run_note(session_)) : "\n");
    return write_out(lines);
  }
  const bool lenient = session_.flags.on("allow-missing-template-keys", true);
  if (format_ == "go-template") return print_template(object, argument_, lenient);
  if (format_.starts_with("jsonpath"))
    return write_out(render_jsonpath(object, argument_, {lenient, format_ != "jsonpath"}));
  auto shown = object.value();
  if (!session_.flags.on("show-managed-fields")) {
    erase(shown, "metadata.managedFields");
    if (object["items"].size() != 0)
      for (auto& each : array_place(shown, "items"))
        erase(each, "metadata.managedFields");
  }
  if (format_ == "json") return write_out(go_json(shown, {.indent = 4, .sorted = !struct_order}) + "\n");
  write_out((std::exchange(first_, false) ? "" : "---\n") + go_yaml(shown));
}

json::value list_of(json::array objects, bool with_revision) {
  json::value out = json::object{{"kind", "List"}, {"apiVersion", "v1"}, {"metadata", json::object()}};
  if (with_revision) place(out, "metadata.resourceVersion") = "";
  place(out, "items") = std::move(objects);
  return out;
}

std::string title_of(view object) {
  return builtin(object["apiVersion"].text(), object["kind"].text()).kind_name() + "/" +
         object["metadata.name"].text("<unknown>");
}

std::string dry_run_note(const session& s) {
  return s.dry() == dry_run::client ? " (dry run)" : s.dry() == dry_run::server ? " (server dry run)" : "";
}

void tell_nothing_found(const std::string& ns) {
  remark("No resources found{}\n", ns.empty() ? "" : " in " + ns + " namespace.");
}

void print_table(const std::string& lines) { write_table(tab_writer().aligned(lines)); }

bool send_change(session& s, item& what, const json::value& wanted, std::string_view manager) {
  if (wanted == what.object) return false;
  if (s.offline()) {
    what.object = wanted;
    return true;
  }
  const auto patch = three_way_patch(what.object, wanted, what.object);
  const auto path = s.write_path(what.path(s.flags.text("subresource")), manager, s.command == "edit");
  what.object = s.server().ask({"PATCH", path, go_json(patch.body), patch.content_type()});
  return true;
}

} // namespace troupe::tools::kubectl
