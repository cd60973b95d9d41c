#include "actors/diagnostics/inspector/node_logs.hpp"
#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/framework/base/vitals.hpp"
#include "net/process/log_ring.hpp"
#include <spdlog/sinks/sink.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::inspector {

namespace {

constexpr std::size_t retained_log_bytes = std::size_t{120} * 1024;

/// The logger's clock stamps the lines, so ages are measured with it. The simulation retains no log.
api::time_point logger_now() { return std::chrono::floor<api::duration>(spdlog::log_clock::now()); }

struct retaining_sink final : spdlog::sinks::sink {
  void log(const spdlog::details::log_msg& line) override {
    const std::string_view message(line.payload.data(), line.payload.size());
    if (policies::inspection::is_polling_audit(message)) return;
    const auto author = tracing::current_sender();
    // The label is copied now, because the lines of an actor that has crashed must still have its name.
    auto label = author.id == 0 ? std::string() : supervised_label(author.id);
    ring.append({line.time, line.level, author.id, author.kind, std::move(label), std::string(message)});
  }
  void flush() override {}
  void set_pattern(const std::string&) override {}
  void set_formatter(std::unique_ptr<spdlog::formatter>) override {}

  net::process::log_ring ring{retained_log_bytes};
  const std::int64_t run = logger_now().time_since_epoch().count();
  const std::string destination = net::process::log_destination();
};

const retaining_sink* find_retaining_sink() {
  for (const auto& sink : spdlog::default_logger_raw()->sinks())
    if (const auto* found = dynamic_cast<const retaining_sink*>(sink.get())) return found;
  return nullptr;
}

} // namespace

void retain_process_log() { spdlog::default_logger_raw()->sinks().push_back(std::make_shared<retaining_sink>()); }

query_result<inspection::log_report> report_logs(inspector_state& state, const inspection::logs_query& parameters) {
  const auto* sink = find_retaining_sink();
  if (!sink) return inspection::query_failure("this process does not keep its log in memory");
  const auto query = parse_node_log_query(parameters, state.config().node_id, sink->run, logger_now());
  if (!query) return inspection::query_failure(query.error().message());
  auto page = sink->ring.read(query->from);
  inspection::retained_log log{
      .next = page.next, .evicted = page.missed, .run = sink->run, .destination = sink->destination};
  for (auto& record : page.records)
    log.lines.push_back({std::chrono::floor<api::duration>(record.time), static_cast<std::size_t>(record.level),
                         record.actor_id, record.actor_kind, std::move(record.actor_label), std::move(record.message)});
  // A sample is costly, and most polls find no lines.
  const auto node = log.lines.empty() ? inspection::node_sample() : state.local().sample(true);
  return build_log_report(log, *query, node.actors);
}

} // namespace troupe::actors::inspector
