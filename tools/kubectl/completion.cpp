#include "tools/options/completion.hpp"
#include "tools/kubectl/verbs.hpp"

namespace troupe::tools::kubectl {

namespace {

words object_names(session& s, const std::string& word, const std::string& prefix = {}) {
  words out;
  for (const auto& each : select_items(s, s.type_named(word), s.ns(), ""))
    if (!each.name.starts_with('-')) out.push_back(prefix + each.name); // A Role can be named "--all".
  return out;
}

words flag_values(session& s, std::string_view name) {
  if (name == "namespace") return object_names(s, "namespaces");
  if (name == "output") return split("json yaml name wide jsonpath= go-template= custom-columns=", ' ');
  if (name == "dry-run") return split("none client server", ' ');
  if (name == "context" || name == "cluster" || name == "user") {
    const auto config = merge_configs(read_configs(s.flags, s.last_resort), false);
    return texts_at(view(config)[std::string(name) + "s"], "name");
  }
  if (name != "container" || s.flags.operands.empty()) return {};
  const auto what = one_item(s, s.flags.operands[0]);
  return texts_at(what[pod_spec_path(what)]["containers"], "name");
}

/// By how the command's help names its operands.
words operand_values(session& s, const command& chosen, const std::string& last) {
  const auto& before = s.flags.operands;
  const auto takes = chosen.operands;
  if (s.command.starts_with("config ") && s.command.ends_with("-context")) return flag_values(s, "context");
  if (has(last, "/") && has(takes, "TYPE/")) return object_names(s, cut(last, "/").first, cut(last, "/").first + "/");
  if (takes.starts_with("NODE")) return object_names(s, "nodes");
  if (takes.starts_with("POD") && before.empty()) return object_names(s, "pods");
  if (!takes.starts_with("TYPE")) return {};
  if (!before.empty()) return object_names(s, before[0]);
  words out;
  for (const auto& each : preferred_versions(s.types()))
    out.push_back(each.plural);
  return out;
}

words candidates(const commands& known, words line, const std::string& last, const std::string& last_resort) {
  const auto* chosen = find_command(known, line);
  const auto flags = flags_named(trim(std::string(chosen != nullptr ? chosen->flags : "") + " @global"));
  const flag* open = nullptr; // The one whose value is being typed.
  words out;
  for (const auto* each : flags) {
    const auto name = fmt::format("--{}", each->name());
    const bool follows =
        each->takes_next() && !line.empty() && (line.back() == name || line.back() == std::string{'-', each->letter});
    if (follows || last.starts_with(name + "=")) open = each;
    if (last.starts_with('-')) out.push_back(name);
  }
  const bool joined = open != nullptr && last.starts_with("--");
  if (open == nullptr && !out.empty()) return out;
  if (open != nullptr && !joined) line.pop_back();
  session s(chosen != nullptr ? chosen->full_name() : "", arguments(line, flags), last_resort);
  s.flags.set("request-timeout", "2s");
  std::string log_line;
  s.preferences = load_preferences(line, log_line); // The policy for credential plugins also applies here.
  if (open != nullptr) {
    out = flag_values(s, open->name());
    for (auto& each : out)
      each.insert(0, joined ? cut(last, "=").first + "=" : "");
    return out;
  }
  for (const auto* each : commands_below(known, s.command))
    out.push_back(split(each->full_name(), ' ').back());
  return out.empty() && chosen != nullptr ? operand_values(s, *chosen, last) : out;
}

} // namespace

void complete(const commands& known, words line, const std::string& last_resort) {
  if (line.empty()) line.emplace_back();
  const auto last = line.back();
  line.pop_back();
  try {
    for (const auto& each : candidates(known, line, last, last_resort))
      if (each.starts_with(last) && is_safe_candidate(each)) say("{}\n", each);
  } catch (const std::exception&) { // NOLINT(bugprone-empty-catch): a line that is wrong so far has no candidates.
  }
}

void add_completion(commands& to) {
  to.push_back({"completion", "bash | zsh | fish", "Print a shell completion script for kubectl",
                "bash > /etc/bash_completion.d/kubectl\nfish | source", "", [](session& s) {
                  const auto shell = join(s.flags.operands, " ");
                  if (!contains({"bash", "zsh", "fish"}, shell))
                    s.misuse("Unsupported shell type " + quote(shell) + ".");
                  write_out(completion_script(shell, "kubectl"));
                }});
}

} // namespace troupe::tools::kubectl
