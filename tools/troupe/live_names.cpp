#include "tools/troupe/live_names.hpp"
#include "actors/cluster/settings/catalog.hpp"
#include "net/http/target.hpp"
#include "policies/diagnostics/inspector/sample.hpp"
#include "policies/framework/command_error.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/local_cluster/spec.hpp"
#include "tools/options/completion.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/subcommands.hpp"
#include <algorithm>
#include <cstdlib>
#include <fmt/format.h>
#include <set>

namespace troupe::tools {

namespace {

std::string typed_flag(const partial_line& line, const std::string& flag) {
  const auto found = line.flags.find(flag);
  return found == line.flags.end() ? std::string() : found->second;
}

cluster_choice typed_cluster(const partial_line& line) {
  cluster_choice choice;
  choice.kubeconfig = typed_flag(line, "--kubeconfig");
  choice.context = typed_flag(line, "--context");
  choice.data_dir = typed_flag(line, "--data-dir");
  if (const auto name = typed_flag(line, "--cluster"); !name.empty())
    choice.kubeconfig = local_cluster::load_spec(name).admin_kubeconfig();
  return choice;
}

void offer_name(const partial_line& line, const std::string& name) {
  if (name.starts_with(line.value) && !name.starts_with('-') && is_safe_candidate(name))
    fmt::print("{}{}\n", line.prefix, name);
}

void offer_clusters(const partial_line& line) {
  if (line.flag.empty() && !line.arguments.empty()) return;
  for (const auto& name : local_cluster::cluster_names())
    offer_name(line, name);
}

/// Unlike the Node objects, the members include hosts without a kubelet.
void offer_nodes(const partial_line& line) {
  const auto members = unwrap(connect_cluster(typed_cluster(line))->get("/troupe/v1/nodes"));
  const auto type = line.value.substr(0, line.value.find('/') + 1); // Empty without a slash
  for (const auto& member : objects_at(members, "items"))
    offer_name(line, type + cell(member, "name"));
}

void offer_actors(const partial_line& line) {
  inspect::inspect_settings options;
  options.where = typed_cluster(line);
  options.direct = typed_flag(line, "--direct");
  std::string path = "/troupe/v1/inspect/actors";
  if (const auto node = typed_flag(line, "--node"); !node.empty()) path += "?node=" + net::http::percent_encode(node);
  const auto response = unwrap(unwrap(inspect::open_inspector(options))->get(path));
  std::set<std::string> names;
  for (const auto& node : policies::inspection::read_nodes(response))
    for (const auto& actor : node.actors) {
      names.insert(actor.label.empty() ? actor.name : actor.label);
      names.insert(actor.roles.begin(), actor.roles.end());
    }
  for (const auto& name : names)
    offer_name(line, name);
}

void print_kubectl_candidates(std::vector<std::string> typed) {
  typed.insert(typed.begin(), {"kubectl", candidates_command});
  (void)kubectl::run_if_called(typed);
}

/// Completes objects and --context as `kubectl why` does for the same cluster.
void offer_like_kubectl(const partial_line& line) {
  std::vector<std::string> typed{"why"};
  if (const auto file = kubeconfig_of(typed_cluster(line)); !file.empty()) typed.push_back("--kubeconfig=" + file);
  for (const auto* flag : {"--context", "--namespace"})
    if (line.flags.contains(flag)) typed.push_back(fmt::format("{}={}", flag, line.flags.at(flag)));
  typed.insert(typed.end(), line.arguments.begin(), line.arguments.end());
  if (!line.flag.empty() && line.prefix.empty()) typed.push_back(line.flag);
  typed.push_back(line.prefix + line.value);
  print_kubectl_candidates(std::move(typed));
}

/// Completes a flag whose value is an object.
void offer_endpoint(const partial_line& line) {
  if (!line.prefix.empty()) return;
  auto as_argument = line;
  as_argument.flag.clear();
  offer_like_kubectl(as_argument);
}

void offer_claims(const partial_line& line) {
  auto with_type = line;
  with_type.arguments = {"persistentvolumeclaims"};
  offer_like_kubectl(with_type);
}

void offer_namespaces(const partial_line& line) {
  const auto list = unwrap(connect_cluster(typed_cluster(line))->get("/api/v1/namespaces"));
  for (const auto& item : objects_at(list, "items"))
    offer_name(line, cell(item.at("metadata").as_object(), "name"));
}

void offer_settings(const partial_line& line) {
  for (const auto& entry : actors::cluster::settings_catalog().definitions)
    offer_name(line, entry.first);
}

/// Bash and zsh pass a word as it was typed, with its quotes and its tilde.
std::string expand_typed_word(const std::string& word) {
  const auto equals = word.starts_with("--") ? word.find('=') : std::string::npos;
  const auto flag = equals == std::string::npos ? std::string() : word.substr(0, equals + 1);
  const auto value = word.substr(flag.size());
  if (value.size() > 1 && (value.front() == '"' || value.front() == '\'') && value.back() == value.front())
    return flag + value.substr(1, value.size() - 2);
  const auto* home = std::getenv("HOME");
  return home != nullptr && word.starts_with("~/") ? home + word.substr(1) : word;
}

struct name_source {
  std::string_view command; ///< The start of the command's path
  std::string_view option;  ///< A flag, or the name of the command's first positional argument
  void (*offer)(const partial_line&);
};

/// The first row that matches applies.
constexpr name_source name_sources[] = {
    {"cluster create", "name", nullptr},
    {"cluster", "name", offer_clusters},
    {"", "--cluster", offer_clusters},
    {"cluster", "--node", nullptr}, // The value is a number.
    {"", "--node", offer_nodes},
    {"node remove", "name", offer_nodes},
    {"store transfer-leader", "name", offer_nodes},
    {"store shards", "--hosts", offer_nodes},
    {"chaos", "--other", offer_nodes},
    {"component", "--from", offer_nodes},
    {"component", "--to", offer_nodes},
    {"volume move", "--from", offer_nodes},
    {"volume move", "--to", offer_nodes},
    {"", "actor", offer_actors},
    {"", "--actor", offer_actors},
    {"inspect", "--role", offer_actors},
    {"", "--namespace", offer_namespaces},
    {"", "--to-namespace", offer_namespaces},
    {"", "--context", offer_like_kubectl},
    {"", "object", offer_like_kubectl},
    {"inspect why", "--from", offer_endpoint},
    {"inspect why", "--to", offer_endpoint},
    {"", "pvc", offer_claims},
    {"config", "name", offer_settings},
    {"config", "setting", offer_settings},
};

void offer_live_names(const described_command& command, const partial_line& line) {
  const auto argument = std::ranges::find_if(command.options, &described_option::is_argument);
  const auto& option = line.flag.empty() && argument != command.options.end() ? argument->names.front() : line.flag;
  for (const auto& source : name_sources) {
    if (source.option != option || !line.command.starts_with(source.command)) continue;
    if (source.offer != nullptr) source.offer(line);
    return;
  }
}

} // namespace

void print_candidates(const std::vector<described_command>& all, std::vector<std::string> typed) {
  for (auto& word : typed)
    word = expand_typed_word(word);
  if (typed.size() > 1 && typed.front() == "kubectl") {
    print_kubectl_candidates({typed.begin() + 1, typed.end()});
    return;
  }
  const auto line = parse_partial_line(all, std::move(typed));
  for (const auto& candidate : line.candidates)
    fmt::print("{}\n", candidate);
  if (line.value.starts_with('-')) return;
  try {
    offer_live_names(*std::ranges::find(all, line.command, &described_command::path), line);
  } catch (const std::exception&) { // NOLINT(bugprone-empty-catch): a message would garble the line being typed.
  }
}

} // namespace troupe::tools
