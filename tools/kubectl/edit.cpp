#include "policies/api/cli/manifests.hpp"
#include "policies/api/cli/three_way.hpp"
#include "policies/api/cli/yaml_output.hpp"
#include "tools/kubectl/verbs.hpp"
#include <algorithm>

namespace troupe::tools::kubectl {

namespace {

std::string without_head(std::string text) {
  while (text.starts_with('#'))
    text = cut(text, "\n").second;
  return text;
}

std::string in_editor(const session& s, const std::string& file, const std::string& text) {
  write_file(file, s.flags.on("windows-line-endings") ? replace_all(text, "\n", "\r\n") : text);
  const auto editor = or_else(environment("KUBE_EDITOR"), or_else(environment("EDITOR"), "vi"));
  if (run_program({"/bin/sh", "-c", editor + " \"$1\"", "sh", file}) != 0)
    fail("there was a problem with the editor {}", quote(editor));
  return without_head(replace_all(read_file(file), "\r\n", "\n"));
}

item& original_of(std::vector<item>& items, view edited) {
  const auto found = std::find_if(items.begin(), items.end(), [&](const item& each) {
    return title_of(each.object) == title_of(edited) && edited["metadata.namespace"].text(each.ns) == each.ns;
  });
  if (found == items.end()) fail("At least one of apiVersion, kind and name was changed");
  return *found;
}

/// Returns nothing if an object cannot be read: an edit of the others would hide that error.
std::vector<item> items_to_edit(session& s) {
  if (!contains({"yaml", "json"}, s.flags.text("output", "yaml"))) fail("the flag 'output' must be one of yaml|json");
  auto items = live_items(s, s.flags.operands, true);
  if (!s.failures.empty()) return {};
  if (items.empty()) fail("edit cancelled, no objects found");
  return items;
}

void run_edit(session& s) {
  auto items = items_to_edit(s);
  json::array objects;
  for (auto& each : items) {
    erase(each.object, "metadata.managedFields");
    objects.push_back(each.object);
  }
  edit_objects(s, objects, [&](json::value& edited) {
    auto& original = original_of(items, edited);
    if (original["apiVersion"] != view(edited)["apiVersion"].text())
      fail("At least one of apiVersion, kind and name was changed");
    if (edited != original.object) record_command(s, edited);
    if (edited != original.object && s.flags.on("save-config")) edited = with_last_applied(std::move(edited));
    if (edited != original.object && s.flags.on("output-patch"))
      say("Patch: {}\n", go_json(three_way_patch(original.object, edited, original.object).body));
    auto changed = original;
    const bool sent = send_change(s, changed, edited, "kubectl-edit");
    original.object = edited; // Should the editor open again, this much is done.
    say("{} {}\n", original.title(), sent ? "edited" : "skipped");
  });
}

void edit_last_applied(session& s) {
  auto items = items_to_edit(s);
  json::array objects;
  for (const auto& each : items) {
    const auto text = each["metadata.annotations"].member(last_applied).text();
    if (text.empty())
      fail("no last-applied-configuration annotation found on resource: {}, to create the annotation, use "
           "`kubectl apply set-last-applied --create-annotation`",
           each.name);
    objects.push_back(parse_json(text));
  }
  edit_objects(s, objects, [&](json::value& edited) {
    auto& original = original_of(items, edited);
    auto wanted = original.object;
    object_place(wanted, "metadata.annotations")[last_applied] = go_json(edited) + "\n";
    if (wanted != original.object) record_command(s, wanted);
    const bool sent = send_change(s, original, wanted, "kubectl-client-side-apply");
    say("{} {}\n", original.title(), sent ? "edited" : "skipped");
  });
}

} // namespace

void edit_objects(session& s, const json::array& objects, const std::function<void(json::value&)>& store) {
  if (objects.empty()) return;
  const std::string format = s.flags.text("output") == "json" ? "json" : "yaml";
  const auto shown = objects.size() == 1 ? objects[0] : list_of(objects, false);
  auto text = format == "yaml" ? go_yaml(shown) : go_json(shown, {.indent = 4}) + "\n";
  scratch_folder folder("kubectl-edit-");
  const auto file = folder.path + "/objects." + format;
  std::optional<failure> refusal;
  for (;;) {
    std::string head =
        "# Save this file to apply your changes, or empty it to cancel. Errors from the server are shown here.\n";
    for (const auto& line : split(refusal ? refusal->told() : "", '\n'))
      head += trim("# " + line) + "\n";
    const auto edited = in_editor(s, file, (format == "yaml" || refusal ? head : "") + text);
    if (edited == text && refusal) {
      folder.keep = true;
      remark("{}A copy of your changes has been stored to {}\n", refusal->told(), quote(file));
      fail("Edit cancelled, no valid changes were saved.");
    }
    if (edited == text) return write_err("Edit cancelled, no changes made.\n");
    if (trim(edited).empty()) return write_err("Edit cancelled, saved file was empty.\n");
    try {
      for (auto& each : read_manifests(text = edited))
        store(each);
      return;
    } catch (const failure& why) {
      refusal = why;
    }
  }
}

void add_edit(commands& to) {
  to.push_back({"edit", "TYPE [NAME...] | TYPE/NAME...", "Edit objects with $KUBE_EDITOR or $EDITOR",
                "deploy/web\nconfigmap settings -o json",
                "@files field-manager output#plain output-patch record save-config subresource validate "
                "windows-line-endings",
                run_edit});
  to.push_back({"apply edit-last-applied", "TYPE [NAME...] | TYPE/NAME...", "Edit the last applied configuration",
                "deploy/web", "@files field-manager output#plain record windows-line-endings", edit_last_applied});
}

} // namespace troupe::tools::kubectl
