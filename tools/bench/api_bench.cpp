#include "policies/text/error.hpp"
#include "tools/bench/bench_namespace.hpp"
#include "tools/bench/benchmarks.hpp"
#include "tools/bench/histogram.hpp"
#include "tools/bench/lane.hpp"
#include "tools/bench/procfs.hpp"
#include "tools/bench/progress.hpp"
#include "tools/bench/report.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::tools::bench {

namespace {

struct watch_options {
  wire how = wire::h2;
  std::vector<std::size_t> streams; ///< watches on each connection
  std::uint64_t writes = 100;
  std::uint64_t first = 0; ///< number of the first written object
};

struct watch_result {
  histogram seen;                      ///< from sending a write to a watcher having read its event: all pairs
  histogram last;                      ///< the same to the last watcher: one value a write
  histogram written;                   ///< from sending a write to its answer
  std::chrono::nanoseconds opening{0}; ///< until all watches were synced
  double cpu_seconds = 0;
  std::string fatal; ///< why the measurement could not go on; empty if it did
};

using clock = std::chrono::steady_clock;

constexpr auto step_limit = std::chrono::seconds(60);

/// What the watchers of one run share.
struct stage {
  std::string expected; ///< the name in the event that all wait for
  clock::time_point sent{};
  std::size_t open = 0; ///< watchers that have their head
  std::size_t have = 0; ///< watchers that have read the expected event
  histogram seen;
  std::string lost; ///< why a watch ended
};

/// Reads a stream of events: JSON documents, one a line.
class watcher final : public call {
public:
  explicit watcher(stage& all) : all_(all) {}

  void status(int code) override {
    status_ = code;
    if (code == 200) ++all_.open;
  }
  void data(std::string_view piece) override {
    if (status_ != 200) {
      if (error_.size() < 500) error_ += piece.substr(0, 500);
      return;
    }
    for (;;) {
      const auto end = piece.find('\n');
      if (end == std::string_view::npos) {
        partial_ += piece;
        return;
      }
      if (partial_.empty())
        event(piece.substr(0, end));
      else {
        partial_ += piece.substr(0, end);
        event(partial_);
        partial_.clear();
      }
      piece.remove_prefix(end + 1);
    }
  }
  void ended(bool complete) override {
    all_.lost = status_ == 200 || !complete ? "a watch was closed by the server"
                                            : fmt::format("a watch was rejected with status {}: {}", status_, error_);
  }

private:
  void event(std::string_view line) {
    if (all_.expected.empty() || line.find(all_.expected) == std::string_view::npos) return;
    ++all_.have;
    all_.seen.record(static_cast<std::uint64_t>((clock::now() - all_.sent).count()));
  }

  stage& all_;
  std::string partial_, error_;
  int status_ = 0;
};

/// The request that writes.
class write_call final : public call {
public:
  void status(int code) override { code_ = code; }
  void data(std::string_view piece) override {
    if (code_ >= 300 && error.size() < 500) error += piece.substr(0, 500);
  }
  void ended(bool complete) override {
    done = true;
    at = clock::now();
    if (!complete)
      error = "the connection was lost";
    else if (code_ >= 300 && error.empty())
      error = fmt::format("status {}", code_);
  }
  bool done = false;
  clock::time_point at{};
  std::string error;

private:
  int code_ = 0;
};

class loop {
public:
  explicit loop(watch_result& out) : out_(out) {}

  bool open(const dialer& to, request_pattern watch, const watch_options& options,
            const std::function<void(std::string_view)>& tell) {
    std::size_t asked = 0;
    for (const auto streams : options.streams) {
      auto made = open_lane(to, options.how, events_);
      if (!made) return fail(made.error().message());
      lanes_.push_back(std::move(*made));
      for (std::size_t i = 0; i < streams; ++i) {
        watchers_.push_back(std::make_unique<watcher>(stage_));
        lanes_.back()->submit(watch.with(0), *watchers_.back());
      }
      lanes_.back()->settle();
      asked += streams;
      events_.dispatch(0);
      if (tell) tell(fmt::format("watch: {} of {} watchers open", stage_.open, asked));
      if (interrupted()) return fail("interrupted");
    }
    return until([&] { return stage_.open == watchers_.size(); }, "not all watches were opened");
  }

  bool open_writer(const dialer& to) {
    auto made = open_lane(to, wire::h1, events_);
    if (!made) return fail(made.error().message());
    writer_ = made->get();
    lanes_.push_back(std::move(*made));
    return true;
  }

  /// Writes one object and waits until all have seen it.
  bool write(const wire_request& what, std::string_view name) {
    write_call answer;
    stage_.expected = name;
    stage_.have = 0;
    stage_.sent = clock::now();
    writer_->submit(what, answer);
    const bool ok = until([&] { return answer.done && (stage_.have >= watchers_.size() || !answer.error.empty()); },
                          "not all watchers received a write");
    const auto end = clock::now();
    if (!ok) {
      lanes_.clear(); // Before the answer goes that the writer still points to.
      return false;
    }
    if (!answer.error.empty()) return fail("a write failed: " + answer.error);
    out_.written.record(static_cast<std::uint64_t>((answer.at - stage_.sent).count()));
    out_.last.record(static_cast<std::uint64_t>((end - stage_.sent).count()));
    return true;
  }

  [[nodiscard]] const histogram& seen() const noexcept { return stage_.seen; }
  void forget_figures() { stage_.seen = out_.written = out_.last = histogram(); }

private:
  bool fail(std::string why) {
    if (out_.fatal.empty()) out_.fatal = std::move(why);
    return false;
  }

  template <class Condition> bool until(const Condition& met, std::string_view otherwise) {
    const auto end = clock::now() + step_limit;
    while (!met()) {
      events_.dispatch(poll_limit_ms);
      if (!stage_.lost.empty()) return fail(stage_.lost);
      if (interrupted()) return fail("interrupted");
      if (clock::now() > end)
        return fail(fmt::format("{} within a minute ({} of {})", otherwise,
                                stage_.expected.empty() ? stage_.open : stage_.have, watchers_.size()));
    }
    return true;
  }

  watch_result& out_;
  stage stage_;
  poller events_;
  std::vector<std::unique_ptr<watcher>> watchers_;
  std::vector<std::unique_ptr<lane>> lanes_;
  lane* writer_ = nullptr;
};

/// Opens all watches with `watch`, waits until each has its head and what was there before, then sends `write` again
/// and again, each time when all watchers have read the event of the last one. Events are recognized by
/// `name_of(number)`, which stands in the written object. One thread. `tell` hears what is going on, for a person.
watch_result run_watch_loop(const dialer& watchers, const dialer& writer, const request_pattern& watch,
                            const request_pattern& write, numbered_text name, const watch_options& options,
                            const std::function<void(std::string_view)>& tell) {
  watch_result out;
  loop all(out);
  const auto begin = clock::now();
  if (!all.open(watchers, watch, options, tell) || !all.open_writer(writer)) return out;
  auto pattern = write;
  // The first write is not counted: when all have seen it, all are synced.
  if (!all.write(pattern.with(options.first), name.with(options.first))) return out;
  out.opening = clock::now() - begin;
  all.forget_figures();
  const auto cpu = thread_cpu_seconds();
  for (std::uint64_t i = 1; i <= options.writes && !interrupted(); ++i) {
    if (!all.write(pattern.with(options.first + i), name.with(options.first + i))) break;
    if (tell) tell(fmt::format("watch: {} of {} writes", i, options.writes));
  }
  out.cpu_seconds = thread_cpu_seconds() - cpu;
  out.seen = all.seen();
  return out;
}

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
  auto to = unwrap(resolve(options.server));
  catch_signals();
  raise_file_limit();
  auto out = open_report();
  auto api = unwrap(api_client::connect(to));
  out.facts.emplace_back("server", fmt::format("{} at {}", api->server_version(), to.url()));
  auto where = unwrap(bench_namespace::open(*api, options.name_space));
  api_session all(options, *api, where, out);
  return finish(options, out, all.measure(*modes), [&] { return all.clean_up(); });
}

} // namespace troupe::tools::bench
