#include "tools/bench/bench_namespace.hpp"
#include "policies/text/error.hpp"
#include "tools/bench/benchmarks.hpp"
#include "tools/bench/watch_loop.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::tools::bench {

namespace {

class api_session {
public:
  api_session(const api_options& options, api_client& api, bench_namespace& where, report& out)
      : options_(options), api_(api), where_(where), report_(out), run_(new_run_name()),
        path_(api.to().path + collection("configmaps", where.name())), name_(object_name(run_)) {}

  error_or<> measure(const std::vector<api_mode>& modes) {
    for (const auto mode : modes) {
      if (interrupted()) break;
      auto got = measure(mode);
      progress_.clear();
      if (!got) return failure(fmt::format("{}", name_of(mode)), got.error());
      report_.sections.push_back(std::move(*got));
    }
    return {};
  }

  error_or<> clean_up() {
    progress_.say("deleting the benchmark's objects");
    auto result = where_.clean_up(api_, run_, {"configmaps"});
    progress_.clear();
    return result;
  }

private:
  [[nodiscard]] wire how() const { return options_.http1 ? wire::h1 : wire::h2; }
  [[nodiscard]] request_origin origin() const { return {api_.to().authority(), api_.to().token}; }
  [[nodiscard]] request_pattern create_pattern() const {
    return {origin(), "POST", path_, config_map(name_, run_, options_.object_bytes)};
  }

  error_or<section> measure(api_mode mode) {
    if (mode == api_mode::watch) return watch();
    if (mode == api_mode::create) return loop("create", create_pattern(), 0);
    if (auto ok = fill(); !ok) return failure(ok.error());
    if (mode == api_mode::get)
      return loop("get", {origin(), "GET", path_ + "/" + name_, {}}, std::min(made_, options_.objects));
    return loop("list", {origin(), "GET", fmt::format("{}?limit={}&resourceVersion=0", path_, options_.list_limit), {}},
                1);
  }

  /// Objects to read: what a create run left, or as many as are missing.
  error_or<> fill() {
    if (made_ >= options_.objects) return {};
    auto plan = options_.plan(how(), 0);
    plan.first = made_;
    plan.limit = {options_.objects - made_, {}};
    const auto to = dialer::make(api_.to(), protocols_of(how()));
    if (!to) return failure(to.error());
    const auto got = run_closed_loop(*to, create_pattern(), plan, [&](std::uint64_t n) {
      progress_.say(fmt::format("creating {} objects to read: {}", options_.objects, n));
    });
    if (interrupted()) return failure("interrupted");
    if (!got.fatal.empty()) return failure(got.fatal);
    if (got.latencies.count() != plan.limit.count)
      return failure("could not create the objects to read: " + got.first_error);
    made_ = options_.objects;
    return {};
  }

  error_or<section> loop(std::string_view name, const request_pattern& what, std::uint64_t objects) {
    const auto to = dialer::make(api_.to(), protocols_of(how()));
    if (!to) return failure(to.error());
    auto plan = options_.plan(how(), objects);
    const auto creates = objects == 0;
    if (creates) plan.first = made_;
    const server_processes server(options_.pids);
    const auto got = run_closed_loop(*to, what, plan, show_rate(progress_, name));
    // Gets need objects with consecutive numbers, so these count only if no create failed.
    if (creates && got.latencies.count() == got.issued) made_ += got.issued;
    if (!got.fatal.empty()) return failure(got.fatal);
    const auto about =
        fmt::format("{} clients on {} connections, {}, {} client thread{}", options_.clients, plan.connections(),
                    protocol(), plan.shares.size(), plan.shares.size() == 1 ? "" : "s");
    auto out = loop_section(name, about, got, report_.warnings);
    server.report(out, in_seconds(got.wall));
    return out;
  }

  [[nodiscard]] std::string protocol() const {
    return fmt::format("HTTP/{}{}", options_.http1 ? "1.1" : "2", api_.to().tls ? " over TLS" : "");
  }

  error_or<section> watch() {
    const auto from = api_.get(collection("configmaps", where_.name()) + "?limit=1");
    if (!from) return failure(from.error().message);
    const auto revision = api::string_at(*from, {"metadata", "resourceVersion"});
    const auto kind = how();
    const auto watchers = dialer::make(api_.to(), protocols_of(kind)),
               writer = dialer::make(api_.to(), protocols_of(wire::h1));
    if (!watchers || !writer) return failure(!watchers ? watchers.error().message() : writer.error().message());
    watch_options plan;
    plan.how = kind;
    plan.streams = spread(options_.watchers, 1, kind, options_.connections, usual_streams).front().streams;
    plan.writes = options_.writes;
    // Numbers of their own: a create run may have used any below.
    plan.first = numbered_text::number_max - plan.writes - 1;
    const request_pattern open(
        origin(), "GET", fmt::format("{}?watch=1&allowWatchBookmarks=true&resourceVersion={}", path_, revision), {});
    const server_processes server(options_.pids);
    const auto begin = clock::now();
    const auto got = run_watch_loop(*watchers, *writer, open, create_pattern(), numbered_text(name_), plan,
                                    [&](std::string_view text) { progress_.say(text); });
    if (!got.fatal.empty()) return failure(got.fatal);
    section out{"watch", fmt::format("{} watchers on {} connections, {}, {} writes one at a time", options_.watchers,
                                     plan.streams.size(), protocol(), got.written.count())};
    out.figures.push_back({"opening_seconds", "time to open", in_seconds(got.opening), "s", 2});
    add_latencies(out, got.seen);
    out.figures.push_back(milliseconds("last_watcher_p50_ms", "last watcher p50", got.last.at(0.5)));
    out.figures.push_back(milliseconds("last_watcher_p99_ms", "last watcher p99", got.last.at(0.99)));
    out.figures.push_back(milliseconds("write_p50_ms", "write p50", got.written.at(0.5)));
    out.figures.push_back(milliseconds("write_p99_ms", "write p99", got.written.at(0.99)));
    const auto events = static_cast<double>(std::max<std::uint64_t>(1, got.seen.count()));
    out.figures.push_back({"client_cpu_us", "client CPU", got.cpu_seconds * 1e6 / events, "µs/event", 2});
    server.report(out, in_seconds(clock::now() - begin));
    return out;
  }

  const api_options& options_;
  api_client& api_;
  bench_namespace& where_;
  report& report_;
  std::string run_, path_, name_;
  std::size_t made_ = 0; ///< objects with the numbers below exist
  progress progress_;
};

} // namespace

int run_api(const api_options& options) {
  const auto modes = parse_modes(options.mode);
  if (!modes) return complain("unknown mode or output");
  auto to = resolve(options.server);
  if (!to) return complain(to.error().message());
  catch_signals();
  raise_file_limit();
  auto out = open_report();
  auto api = api_client::connect(*to);
  if (!api) return complain(api.error().message());
  out.facts.emplace_back("server", fmt::format("{} at {}", (*api)->server_version(), to->url()));
  auto where = bench_namespace::open(**api, options.name_space);
  if (!where) return complain(where.error().message());
  api_session all(options, **api, *where, out);
  return finish(options, out, all.measure(*modes), [&] { return all.clean_up(); });
}

} // namespace troupe::tools::bench
