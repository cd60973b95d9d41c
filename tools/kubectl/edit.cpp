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

std::string in_editor(const std::string& file, const std::string& text) {
  write_file(file, text);
  const auto editor = or_else(environment("KUBE_EDITOR"), or_else(environment("EDITOR"), "vi"));
  if (run_program({"/bin/sh", "-c", editor + " \"$1\"", "sh", file}) != 0)
    fail("there was a problem with the editor {}", quote(editor));
  return without_head(read_file(file));
}

void store_edits(session& s, std::vector<item>& items, const std::string& text) {
  for (auto& edited : read_manifests(text)) {
    const auto original = std::find_if(items.begin(), items.end(), [&](const item& each) {
      return title_of(each.object) == title_of(edited) && view(edited)["metadata.namespace"] == each.ns &&
             view(edited)["apiVersion"] == each["apiVersion"].text();
    });
    if (original == items.end()) fail("At least one of apiVersion, kind and name was changed");
    const bool applied = static_cast<bool>((*original)["metadata.annotations"].member(last_applied));
    if (edited != original->object && applied && s.flags.on("save-config"))
      edited = with_last_applied(std::move(edited));
    auto changed = *original;
    const bool sent = send_change(s, changed, edited, "kubectl-edit");
    original->object = edited; // Should the editor open again, this much is done.
    say("{} {}\n", original->title(), sent ? "edited" : "skipped");
  }
}

void run_edit(session& s) {
  const auto format = s.flags.text("output", "yaml");
  if (format != "yaml" && format != "json") fail("the flag 'output' must be one of yaml|json");
  auto items = live_items(s, s.flags.operands, true);
  if (!s.failures.empty()) return;
  if (items.empty()) fail("edit cancelled, no objects found");
  json::array objects;
  for (auto& each : items) {
    erase(each.object, "metadata.managedFields");
    objects.push_back(each.object);
  }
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
    const auto edited = in_editor(file, (format == "yaml" || refusal ? head : "") + text);
    if (edited == text && refusal) {
      folder.keep = true;
      remark("{}A copy of your changes has been stored to {}\n", refusal->told(), quote(file));
      fail("Edit cancelled, no valid changes were saved.");
    }
    if (edited == text) return write_err("Edit cancelled, no changes made.\n");
    if (trim(edited).empty()) return write_err("Edit cancelled, saved file was empty.\n");
    try {
      return store_edits(s, items, text = edited);
    } catch (const failure& why) {
      refusal = why;
    }
  }
}

} // namespace

void add_edit(commands& to) {
  to.push_back({"edit", "TYPE [NAME...] | TYPE/NAME...", "Edit objects with $KUBE_EDITOR or $EDITOR",
                "deploy/web\nconfigmap settings -o json",
                "@files field-manager output#plain save-config subresource validate", run_edit});
}

} // namespace troupe::tools::kubectl
