#include "policies/api/cli/client_config.hpp"
#include "policies/api/cli/table_output.hpp"
#include "tools/kubectl/verbs.hpp"
#include <algorithm>
#include <unistd.h>

namespace troupe::tools::kubectl {

namespace {

std::string parent_of(const std::string& name) { return has(name, " ") ? name.substr(0, name.rfind(' ')) : ""; }

std::string flag_help(std::vector<const flag*> flags) {
  std::sort(flags.begin(), flags.end(), [](auto* a, auto* b) { return a->key < b->key; });
  std::string out;
  for (const auto* each : flags)
    out +=
        fmt::format("  {}--{}{}\t{}\n", each->letter != 0 ? fmt::format("-{}, ", each->letter) : "    ", each->name(),
                    each->takes_next()   ? " VALUE"
                    : each->bare.empty() ? ""
                                         : "[=VALUE]",
                    each->help);
  return aligned_description(out);
}

std::string help_of(const commands& known, const command& which, std::string_view program) {
  const auto name = trim(fmt::format("{} {}", program, which.full_name()));
  auto out =
      fmt::format("{}.\n\nUsage:\n  {} [flags]\n", which.summary, trim(name + " " + std::string(which.operands)));
  std::string below;
  for (const auto* each : commands_below(known, which.full_name()))
    below += fmt::format("  {}\t{}\n", split(each->full_name(), ' ').back(), each->summary);
  if (!below.empty()) out += "\nCommands:\n" + aligned_description(below);
  if (!which.examples.empty()) out += "\nExamples:\n";
  for (const auto& line : split(which.examples, '\n'))
    out += fmt::format("  {}\n", trim(fmt::format("{} {}", name, line)));
  if (!which.flags.empty()) out += "\nFlags:\n" + flag_help(flags_named(which.flags));
  return out + "\n`troupe kubectl options` lists the flags that apply to all commands.\n";
}

arguments read_line(const command& chosen, const words& line, std::string_view program) {
  try {
    arguments out(line, flags_named(trim(std::string(chosen.flags) + " @global")));
    if (!has(chosen.operands, "-- "))
      out.operands.insert(out.operands.end(), out.after_dash.begin(), out.after_dash.end());
    return out;
  } catch (const failure& why) {
    fail("{}\nSee '{} --help' for usage.", why.message, trim(fmt::format("{} {}", program, chosen.full_name())));
  }
}

int tell_failures(const std::vector<failure>& all) {
  words told;
  for (const auto& each : all)
    if (auto text = each.told(all.size() == 1); !contains(told, text)) told.push_back(text);
  const auto text = printable(join(told, ""));
  write_err(!text.empty() && shows_colours(STDERR_FILENO) ? "\x1b[31m" + text + "\x1b[0m" : text);
  return all.empty() ? 0 : all.back().exit_status;
}

/// The kuberc's part in one command line.
struct line_preferences {
  json::value all;
  json::value options; ///< The flag defaults of the alias or the command.
  std::string log_line;
};

arguments read_with_defaults(const command& chosen, words line, std::string_view program, view options) {
  auto typed = read_line(chosen, line, program);
  if (options.size() == 0) return typed;
  const auto known = flags_named(trim(std::string(chosen.flags) + " @global"));
  const auto defaults = default_flags(options, typed, known, chosen.full_name());
  line.insert(line.begin(), defaults.begin(), defaults.end());
  return read_line(chosen, line, program);
}

/// Like `find_command`, but for the aliases of the kuberc.
const command* find_alias(const commands& known, words& line, line_preferences& preferences) {
  const auto definitions = view(preferences.all)["aliases"];
  const auto names = texts_at(definitions, "name");
  commands aliases;
  for (const auto& name : names)
    aliases.push_back({name, "", "", "", ""});
  const auto* found = find_command(aliases, line);
  if (found == nullptr) return nullptr;
  const auto alias = definitions.item_with("name", found->name);
  auto name = split(alias["command"].text(), ' ');
  std::erase(name, "");
  const auto* target = find_command(known, name);
  if (target == nullptr || !name.empty())
    fail("command {} not found to set alias {}", quote(alias["command"].text()), quote(found->name));
  const auto before = alias["prependArgs"].texts(), after = alias["appendArgs"].texts();
  line.insert(line.begin(), before.begin(), before.end());
  line.insert(line.end(), after.begin(), after.end());
  preferences.options = alias["options"].value();
  return target;
}

json::value default_options(const commands& known, const command& chosen, view preferences) {
  json::array out;
  for (const auto entry : preferences["defaults"].items()) {
    auto name = split(entry["command"].text(), ' ');
    std::erase(name, "");
    const auto* found = find_command(known, name);
    if (found == nullptr)
      remark("Warning: command {} not found to set kuberc override\n", quote(entry["command"].text()));
    for (const auto option : found == &chosen ? entry["options"].items() : std::vector<view>())
      out.push_back(option.value());
  }
  return out;
}

[[noreturn]] void reject_command(const commands& known, const std::string& parent, const std::string& word) {
  std::string similar;
  for (const auto* each : commands_below(known, parent)) {
    const auto name = split(each->full_name(), ' ').back();
    if (is_similar(word, name) || (name == "get" && (word == "list" || word == "ps"))) similar += "\t" + name + "\n";
  }
  fail("unknown command {} for {}{}", quote(word), quote(trim("kubectl " + parent)),
       similar.empty() ? "" : "\n\nDid you mean this?\n" + similar);
}

int run_chosen(const commands& known, const command& chosen, const words& line, const std::string& last_resort,
               std::string_view program, const line_preferences& preferences);

} // namespace

commands standard_commands() {
  commands out;
  for (const auto add : {add_get,     add_create,  add_generators,   add_access_generators,
                         add_apply,   add_delete,  add_edit,         add_change,
                         add_set,     add_rollout, add_wait,         add_logs,
                         add_exec,    add_copy,    add_port_forward, add_run,
                         add_debug,   add_nodes,   add_top,          add_events,
                         add_explain, add_auth,    add_config,       add_completion,
                         add_cluster})
    add(out);
  for (const auto add : {add_certificate, add_reconcile, add_proxy, add_plugin, add_kuberc})
    add(out);
  out.push_back({"options", "", "List the flags that apply to all commands", " ", "",
                 [](session&) { write_out(flag_help(flags_named("@global"))); }});
  return out;
}

std::vector<const command*> commands_below(const commands& known, const std::string& name) {
  std::vector<const command*> out;
  for (const auto& each : known)
    if (parent_of(each.full_name()) == name) out.push_back(&each);
  return out;
}

const command* find_command(const commands& known, words& line) {
  const command* found = nullptr;
  for (std::size_t at = 0; at < line.size() && line[at] != "--";) {
    const auto word = line[at];
    if (word.starts_with('-')) {
      const auto flags = flags_named(trim(std::string(found != nullptr ? found->flags : "") + " @global"));
      const bool alone =
          has(word, "=") || (word.size() > 2 && word[1] != '-') ||
          std::any_of(flags.begin(), flags.end(), [&](auto* each) {
            return !each->takes_next() && (word.substr(std::min<std::size_t>(2, word.size())) == each->name() ||
                                           (word.size() == 2 && word[1] == each->letter));
          });
      at += alone ? 1 : 2;
      continue;
    }
    const auto below = commands_below(known, found != nullptr ? found->full_name() : "");
    const auto next = std::find_if(below.begin(), below.end(), [&](auto* each) {
      return contains(split(split(each->name, ' ').back(), '|'), word);
    });
    if (next == below.end()) break;
    found = *next;
    line.erase(line.begin() + static_cast<std::ptrdiff_t>(at));
  }
  return found;
}

int run_command(const commands& known, const command& chosen, const words& line, const std::string& last_resort,
                std::string_view program) {
  return run_chosen(known, chosen, line, last_resort, program, {});
}

namespace {

int run_chosen(const commands& known, const command& chosen, const words& line, const std::string& last_resort,
               std::string_view program, const line_preferences& preferences) {
  std::optional<session> s;
  std::vector<failure> last;
  try {
    s.emplace(chosen.full_name(), read_with_defaults(chosen, line, program, preferences.options), last_resort);
    s->preferences = preferences.all;
    if (!preferences.log_line.empty()) s->log(5, preferences.log_line);
    const auto& operands = s->flags.operands;
    if (!operands.empty() && !chosen.run) reject_command(known, s->command, operands[0]);
    if (s->flags.on("help") || !chosen.run) {
      write_out(help_of(known, chosen, program));
      return 0;
    }
    if (!operands.empty() && chosen.operands.empty()) s->misuse("unexpected arguments: [" + join(operands, " ") + "]");
    if (s->flags.on("local") && s->dry() == dry_run::server)
      fail("cannot specify --local and --dry-run=server - did you mean --dry-run=client?");
    resolve_shared_flags(*s);
    chosen.run(*s);
    if (const auto count = s->flags.on("warnings-as-errors") ? s->server().warning_count() : 0; count != 0)
      fail("{} warning{} received", count, count == 1 ? "" : "s");
  } catch (const failure& why) {
    last.push_back(why);
  } catch (const std::exception& why) { // Of files, or of an answer in a form that no API server has.
    last.emplace_back(why.what());
  }
  if (s) last.insert(last.begin(), s->failures.begin(), s->failures.end());
  return tell_failures(last);
}

} // namespace

int run(const commands& known, const words& line, const std::string& last_resort, std::string_view program) {
  auto rest = line;
  if (!rest.empty() && rest[0] == "__candidates") {
    complete(known, {rest.begin() + 1, rest.end()}, last_resort);
    return 0;
  }
  if (!rest.empty() && rest[0] == "help") rest[0] = "--help";
  const command top{"", "COMMAND", "Troupe's client for the Kubernetes API",
                    "get pods -o wide\napply -f web.yaml\nlogs deploy/web --follow\nwhy deploy/web", ""};
  const auto* chosen = find_command(known, rest);
  line_preferences preferences;
  try {
    // `kuberc set` must be able to create the file, or to repair it.
    if (chosen == nullptr || !chosen->name.starts_with("kuberc"))
      preferences.all = load_preferences(line, preferences.log_line);
    if (chosen == nullptr || chosen->name == "create") exec_plugin(line, chosen == nullptr ? 1 : 2);
    if (chosen == nullptr)
      chosen = find_alias(known, rest, preferences);
    else
      preferences.options = default_options(known, *chosen, preferences.all);
  } catch (const failure& why) {
    return tell_failures({why});
  }
  return run_chosen(known, chosen != nullptr ? *chosen : top, rest, last_resort, program, preferences);
}

} // namespace troupe::tools::kubectl
