#include "actors/cluster/process/installation.hpp"
#include "net/certificates/digest.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/text_file.hpp"
#include "tools/troupe/subcommands.hpp"
#include "tools/upgrade/rollout.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace troupe::tools::upgrade {

using actors::cluster::own_build;

namespace {

namespace rules = policies::upgrade;

struct upgrade_settings : cluster_choice {
  std::string file, sha256, timeout = "5m";
  std::vector<std::string> nodes;
  bool rollback = false, dry_run = false, print_build = false;
};

struct rollout_step {
  rules::node node;
  rules::build target;
  std::string status = "pending";
};

std::string build_label(const rules::build& b) {
  return fmt::format("{} ({})", b.version.empty() ? "new" : b.version, b.sha256.substr(0, 12));
}

/// Reads the file, and completes the request with its checksum and kind.
std::string read_release(const upgrade_settings& s, rules::request& wanted) {
  if (s.file.empty()) throw command_error("give the new binary or tarball, or --rollback");
  auto bytes = unwrap(read_bytes(s.file, std::size_t{2} << 30));
  wanted.sha256 = net::certificates::sha256(bytes);
  if (!s.sha256.empty() && text::lower(s.sha256) != wanted.sha256)
    throw command_error(fmt::format("the SHA-256 of {} is {}, which differs from --sha256", s.file, wanted.sha256));
  wanted.tarball = bytes.starts_with("\037\213");
  if (bytes.starts_with("!<arch>"))
    throw command_error(
        "a Debian package cannot be rolled out, because a node could not undo its installation.\nInstall it with "
        "'apt install' on one host at a time, or give the tarball of the same release;\ndpkg then still lists the old "
        "version.");
  if (!wanted.tarball && !bytes.starts_with("\177ELF"))
    throw command_error(s.file + " is neither a Linux binary nor a .tar.gz file");
  return bytes;
}

/// Checks every node before the first one restarts.
void prepare_steps(const upgrade_settings& s, rollout& cluster, std::vector<rollout_step>& steps,
                   const std::vector<rules::node>& all, std::string_view file) {
  for (auto& step : steps) {
    if (!s.rollback) {
      if (s.dry_run) continue;
      fmt::print(stderr, "{}: copying and verifying {} MiB\n", step.node.name, file.size() >> 20);
      step.target = cluster.stage(step.node.name, file, step.target.sha256);
    }
    if (const auto why = rules::incompatibility(step.node, step.target, all); !why.empty()) throw command_error(why);
    if (const auto format = rules::format_preventing_rollback(step.node, step.target); !format.empty())
      fmt::print(stderr, "Warning: {} cannot be rolled back once it writes {}\n", step.node.name, format);
  }
}

/// Stops at the first failure, and returns it.
std::string run_steps(const upgrade_settings& s, rollout& cluster, std::vector<rollout_step>& steps) {
  for (std::size_t i = 0; i < steps.size(); ++i) {
    auto& step = steps[i];
    fmt::print(stderr, "[{}/{}] {}: restarting with {}\n", i + 1, steps.size(), step.node.name,
               build_label(step.target));
    try {
      cluster.restart(step.node.name, step.target, s.rollback);
      step.status = "done";
    } catch (const command_error& error) {
      step.status = "failed";
      return fmt::format("stopped at {}: {}\nFix the cause and run the command again{}.", step.node.name, error.what(),
                         s.rollback || i == 0 ? "" : ", or undo the upgrade with 'troupe upgrade --rollback'");
    }
  }
  return {};
}

void print_steps(const upgrade_settings& s, const std::vector<rollout_step>& steps, const std::string& error) {
  std::vector<std::vector<std::string>> rows{{"NODE", "FROM", "TO", "STATUS"}};
  api::json::array items;
  for (const auto& [node, target, status] : steps) {
    rows.push_back({node.name, build_label(node.running), build_label(target), status});
    items.push_back(
        {{"name", node.name}, {"from", encode_build(node.running)}, {"to", encode_build(target)}, {"status", status}});
  }
  if (s.json())
    print_document(api::json::object{{"items", std::move(items)}, {"error", error}}, s.format);
  else
    fmt::print("{}", steps.empty() ? "The nodes already run this build.\n" : table_of(rows));
  std::fflush(stdout);
}

int run_upgrade(const upgrade_settings& s) {
  const auto timeout = text::parse_duration(s.timeout);
  if (!timeout || *timeout < std::chrono::seconds(1))
    throw command_error("--timeout: give a duration of at least 1s, such as 90s or 10m");
  rules::request wanted{.rollback = s.rollback, .names = {s.nodes.begin(), s.nodes.end()}};
  const auto file = s.rollback ? std::string() : read_release(s, wanted);
  rollout cluster(s, std::chrono::ceil<std::chrono::seconds>(*timeout));
  const auto health = cluster.health();
  std::vector<rollout_step> steps;
  for (const auto& node : unwrap(rules::plan_rollout(health.nodes, wanted)))
    steps.push_back({node, s.rollback && node.previous ? *node.previous : rules::build{{}, wanted.sha256}});
  try {
    prepare_steps(s, cluster, steps, health.nodes, file);
  } catch (const command_error&) {
    cluster.discard_staged();
    throw;
  }
  std::string error;
  if (!s.dry_run)
    error = run_steps(s, cluster, steps);
  else if (!steps.empty())
    error = rules::restart_blocker(health, steps.front().node.name);
  if (!error.empty()) cluster.discard_staged();
  print_steps(s, steps, error);
  if (!error.empty()) throw command_error(s.dry_run ? "the rollout would have to wait: " + error : error);
  return 0;
}

} // namespace

command_runner declare(CLI::App& app) {
  const auto s = std::make_shared<upgrade_settings>();
  auto* command = app.add_subcommand("upgrade", "Upgrade the nodes one at a time, or roll them back");
  auto* file = command->add_option("FILE", s->file, "New troupe binary or tarball");
  command->add_option("--sha256", s->sha256, "Checksum that the file must have")->type_name("HEX")->needs(file);
  command->add_flag("--rollback", s->rollback, "Return to the version that each node ran before")->excludes(file);
  command->add_option("--node", s->nodes, "Change only this node")->type_name("NAME")->allow_extra_args(false);
  command->add_flag("--dry-run", s->dry_run, "Check the cluster and print the plan, without copying the file");
  command->add_option("--timeout", s->timeout, "How long a node may take to become ready")
      ->type_name("DURATION")
      ->capture_default_str();
  // Nodes of every release call this on a new binary, so its name and output must not change.
  command->add_flag("--print-build", s->print_build)->group("");
  declare_choice(*command, s);
  command->footer("Pods keep running. If the new version does not start on a node, that node returns to its old\n"
                  "version and the rollout stops. Run the command again to continue.\n\n"
                  "Examples:\n  troupe upgrade ./new-binary --dry-run\n  troupe upgrade ./new-binary --node host2\n"
                  "  troupe upgrade troupe-0.2.0-linux-x86_64.tar.gz\n  troupe upgrade --rollback");
  return [=]() -> std::optional<int> {
    if (!*command) return std::nullopt;
    if (!s->print_build) return run_upgrade(*s);
    print_document(encode_build(own_build()), "json");
    return 0;
  };
}

} // namespace troupe::tools::upgrade
