#include "tools/chaos/app/app_command.hpp"
#include "policies/api/documents/yaml_writer.hpp"
#include "policies/diagnostics/chaos/reduce.hpp"
#include "policies/diagnostics/chaos/scenario.hpp"
#include "tools/chaos/app/app_run.hpp"
#include "tools/chaos/report/app_report.hpp"
#include "tools/chaos/scenario_run.hpp"
#include "tools/options/command_error.hpp"
#include "tools/options/output.hpp"
#include "tools/options/shell_word.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <unistd.h>

namespace troupe::tools::chaos::app {

namespace {

namespace fs = std::filesystem;
using model::verdict;

constexpr int reduction_runs_max = 20;

model::run_result install_and_run(const run_settings& settings, const model::scenario& scenario, std::uint64_t seed) {
  std::optional<target_cluster> cluster;
  model::run_result result{.seed = seed};
  try {
    result = run_application(cluster.emplace(settings, scenario), scenario, seed);
  } catch (const command_error& error) {
    result.interrupted = interrupted();
    if (!result.interrupted) result.error = error.what();
  }
  if (cluster && settings.keep && result.outcome() != verdict::passed && !result.interrupted) cluster->keep();
  return result;
}

/// Returns the scenario with only the faults that the first failed check needs to fail again.
model::scenario minimized(run_settings settings, const model::scenario& scenario, const model::run_result& failed) {
  settings.keep = false;
  const auto has_failed = [](const model::check_result& check) { return !check.failure.empty(); };
  const auto check = static_cast<std::size_t>(std::ranges::find_if(failed.checks, has_failed) - failed.checks.begin());
  auto best = scenario;
  int runs = 0;
  best.faults = policies::chaos::reduce(scenario.faults, [&](const std::vector<model::fault>& rest) {
    if (rest.empty() || ++runs > reduction_runs_max || interrupted()) return false;
    fmt::print(stderr, "Minimizing: trying {} of {} faults\n", rest.size(), scenario.faults.size());
    auto trial = scenario; // The duration stays, because an error budget is a share of it.
    trial.run_ms = scenario.duration_ms();
    trial.faults = rest;
    const auto result = install_and_run(settings, trial, failed.seed);
    if (!result.error.empty()) fmt::print(stderr, "Warning: {}\n", result.error);
    return check < result.checks.size() && has_failed(result.checks[check]);
  });
  best.run_ms = scenario.duration_ms();
  return best;
}

std::string command_for(const run_settings& settings, const std::string& file, std::uint64_t seed) {
  auto out = fmt::format("troupe chaos run {} --seed {}", shell_word(file), seed);
  for (const auto& [flag, value] : {std::pair("time", settings.time),
                                    {"cluster", settings.cluster},
                                    {"kubeconfig", settings.kubeconfig},
                                    {"context", settings.context}})
    if (!value.empty()) out += fmt::format(" --{} {}", flag, shell_word(value));
  return out;
}

/// Afterwards, the current directory is the scenario's, and the paths in `settings` are absolute.
model::scenario prepare(run_settings& settings, const policies::documents::document& document) {
  auto scenario =
      unwrap(model::read_scenario(document).map_error([&](const error& cause) { return error(settings.file, cause); }));
  if (!settings.runtime.empty() || !settings.image.empty() || settings.log)
    throw command_error("--runtime, --image and --log do not apply to a scenario with 'app'");
  if (!settings.time.empty()) scenario.run_ms = unwrap(policies::chaos::read_duration(settings.time));
  for (auto* path : {&settings.kubeconfig, &settings.report_dir})
    if (!path->empty()) *path = fs::absolute(*path);
  if (const char* clusters = std::getenv("TROUPE_CLUSTERS_DIR"); clusters && *clusters)
    ::setenv("TROUPE_CLUSTERS_DIR", fs::absolute(clusters).c_str(), 1);
  scenario.directory = (fs::absolute(settings.file).parent_path() / scenario.directory).lexically_normal();
  if (::chdir(scenario.directory.c_str()) != 0)
    throw command_error(fmt::format("there is no directory {}", scenario.directory));
  return scenario;
}

} // namespace

int run_app_scenario(run_settings settings, const policies::documents::document& document) try {
  const auto output_dir = fs::absolute(settings.report_dir.empty() ? "." : settings.report_dir).lexically_normal();
  const auto save = [&](const std::string& name, const std::string& content) {
    if (!write_report_file(output_dir, name, content)) throw command_error("the report is incomplete");
  };
  const auto scenario = prepare(settings, document);
  if (scenario.faults.empty()) fmt::print(stderr, "Warning: the scenario has no faults\n");
  catch_interrupts();
  std::vector<model::run_result> runs;
  std::vector<std::string> commands;
  for (auto seed = settings.seed; seed < settings.seed + settings.seeds; ++seed) {
    const auto& result = runs.emplace_back(interrupted() ? model::run_result{.seed = seed, .interrupted = true}
                                                         : install_and_run(settings, scenario, seed));
    if (settings.format == "text") fmt::print("{}", app_text(scenario.name, result));
    std::fflush(stdout);
    if (!result.error.empty() || result.interrupted || (settings.keep && result.outcome() == verdict::inconclusive))
      break;
    if (result.outcome() != verdict::failed) continue;
    auto file = settings.file;
    if (settings.minimize) {
      const auto name = fmt::format("{}-minimized-{}.yaml", fs::path(file).stem().string(), seed);
      save(name, policies::documents::write_yaml(
                     rewritten(document.value().get_object(), minimized(settings, scenario, result))));
      file = output_dir / name;
    }
    commands.push_back(command_for(settings, file, seed));
    if (settings.format == "text") fmt::print("Run it again with: {}\n", commands.back());
    std::fflush(stdout);
    if (settings.keep) break;
  }
  const auto report = app_document(scenario.name, runs, commands);
  if (settings.format != "text") print_document(report, settings.format);
  if (!settings.report_dir.empty()) {
    save("report.json", document_text(report, "json"));
    save("junit.xml", app_junit(scenario.name, runs));
    save("report.html", app_page(scenario, runs));
  }
  if (!commands.empty()) return exit_violated;
  if (!runs.empty() && !runs.back().error.empty()) return exit_unable;
  return api::bool_at(report, {"passed"}) ? 0 : exit_unproven;
} catch (const std::exception& error) {
  fmt::print(stderr, "Error: {}\n", error.what());
  return exit_unable;
}

} // namespace troupe::tools::chaos::app
