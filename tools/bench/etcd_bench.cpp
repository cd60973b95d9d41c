#include "tools/bench/benchmarks.hpp"
#include "policies/text/error.hpp"
#include "tools/bench/etcd_requests.hpp"
#include "tools/bench/lane.hpp"
#include "tools/bench/procfs.hpp"
#include "tools/bench/request_pattern.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <thread>

namespace troupe::tools::bench {

namespace {

struct watches_result {
  std::size_t streams = 0;
  std::chrono::nanoseconds opening{0}; ///< until the last one was confirmed
  std::uint64_t server_rss_kib = 0;    ///< with all of them open and a second of rest
};

constexpr std::size_t watches_of_a_stream = 1000, streams_of_a_connection = 50;
constexpr auto silence_limit = std::chrono::seconds(60);

/// A stream with many watches: its request asks for all of them at once and ends there; the answers have no end.
class watch_stream final : public call {
public:
  explicit watch_stream(std::size_t wanted) : wanted_(wanted) {}
  void status(int code) override { status_ = code; }
  void data(std::string_view piece) override {
    if (status_ == 200) answers_.feed(piece);
    else error_ += piece;
  }
  void ended(bool) override { ended_ = true; }

  [[nodiscard]] std::uint64_t open() const noexcept { return std::min<std::uint64_t>(answers_.messages(), wanted_); }
  [[nodiscard]] bool ended() const noexcept { return ended_; }
  [[nodiscard]] std::string what() const {
    return error_.empty() ? fmt::format("the server closed a watch stream (status {})", status_) : error_;
  }

private:
  std::size_t wanted_;
  etcd::message_counter answers_;
  int status_ = 0;
  bool ended_ = false;
  std::string error_;
};

/// Opens watches, each on its own key below `prefix`. With 0 `connections`, it uses as few as the streams need.
class opener {
public:
  opener(const dialer& to, const std::string& prefix, std::size_t watches, std::size_t connections)
      : to_(to), prefix_(prefix) {
    for (std::size_t left = watches; left > 0;) {
      const auto n = std::min(left, watches_of_a_stream);
      streams_.push_back(std::make_unique<watch_stream>(n));
      sizes_.push_back(n);
      left -= n;
    }
    const auto needed = (streams_.size() + streams_of_a_connection - 1) / streams_of_a_connection;
    lanes_.resize(std::max({needed, std::min(connections, streams_.size()), std::size_t{1}}));
  }

  error_or<watches_result> operator()(const std::vector<int>& pids, const std::function<void(std::uint64_t)>& tell) {
    watches_result out;
    out.streams = streams_.size();
    const auto begin = clock::now();
    if (auto ok = submit().and_then([&] { return await(tell); }); !ok) return failure(ok.error());
    out.opening = clock::now() - begin;
    std::this_thread::sleep_for(std::chrono::seconds(1)); // What it allocated for the opening alone goes.
    out.server_rss_kib = read_memory(pids);
    return out;
  }

private:
  [[nodiscard]] error_or<> submit() {
    for (auto& lane : lanes_) {
      auto made = open_lane(to_, wire::h2, events_);
      if (!made) return failure(made.error());
      lane = std::move(*made);
    }
    std::uint64_t number = 0;
    for (std::size_t i = 0; i < streams_.size(); ++i) {
      std::string body;
      for (std::size_t n = 0; n < sizes_[i]; ++n) body += etcd::watch(fmt::format("{}{:08}", prefix_, number++));
      auto& lane = *lanes_[i % lanes_.size()];
      lane.submit({{}, "POST", etcd::watch_path, body, grpc_content}, *streams_[i]);
      lane.settle();
    }
    return {};
  }

  [[nodiscard]] error_or<> await(const std::function<void(std::uint64_t)>& tell) {
    std::uint64_t wanted = 0, before = 0;
    for (const auto size : sizes_) wanted += size;
    for (auto last = clock::now(); clock::now() - last < silence_limit;) {
      if (interrupted()) return failure("interrupted");
      events_.dispatch(poll_limit_ms);
      std::uint64_t open = 0;
      for (const auto& s : streams_) {
        if (s->ended()) return failure(s->what());
        open += s->open();
      }
      if (open == wanted) return {};
      if (open != before) last = clock::now();
      before = open;
      tell(open);
    }
    return failure(fmt::format("only {} of {} watches were opened", before, wanted));
  }

  const dialer& to_;
  const std::string& prefix_;
  poller events_;
  std::vector<std::size_t> sizes_;
  std::vector<std::unique_ptr<watch_stream>> streams_;
  std::vector<std::unique_ptr<lane>> lanes_; ///< last, so that they end before their calls
};

class etcd_session {
public:
  etcd_session(const etcd_options& options, dialer to, report& out)
      : options_(options), to_(std::move(to)), report_(out), prefix_("troupe-bench/" + new_run_name() + "/"),
        key_(prefix_ + std::string(numbered_text::place)) {}

  error_or<> measure() {
    for (std::string_view mode : {"put", "get", "watch"}) {
      if (interrupted() || (options_.mode != "all" && options_.mode != mode)) continue;
      auto got = mode == "put" ? loop("put", put_request()) : mode == "get" ? get() : watch();
      progress_.clear();
      if (!got) return failure(fmt::format("{}", mode), got.error());
      report_.sections.push_back(std::move(*got));
    }
    return {};
  }

  error_or<> clean_up() {
    progress_.say("deleting the benchmark's keys");
    const auto got = once(etcd::delete_path, etcd::remove_prefix(prefix_));
    progress_.clear();
    if (got.latencies.count() == 1) return {};
    return failure("cannot delete the benchmark's keys: " + (got.fatal.empty() ? got.first_error : got.fatal));
  }

  /// Shows a wrong address or protocol at once.
  error_or<> greet() {
    const auto got = once(etcd::status_path, etcd::status());
    if (got.latencies.count() == 1) return {};
    if (!got.fatal.empty()) return failure(got.fatal);
    return failure("the endpoint does not serve the etcd v3 API: " +
                   (got.first_error.empty() ? "the connection was lost" : got.first_error));
  }

private:
  [[nodiscard]] request_pattern request(std::string_view path, std::string_view body) const {
    return {{to_.to().authority(), {}}, "POST", path, body, std::string(grpc_content)};
  }
  [[nodiscard]] request_pattern put_request() const {
    return request(etcd::put_path, etcd::put(key_, std::string(options_.value_bytes, 'v')));
  }

  [[nodiscard]] loop_result once(std::string_view path, std::string_view body) const {
    return run_closed_loop(to_, request(path, body), {wire::h2, spread(1, 1, wire::h2, 1, 1), {.count = 1}}, {});
  }

  error_or<section> loop(std::string_view name, const request_pattern& what) {
    const auto plan = options_.plan(wire::h2, options_.keys);
    const server_processes server(options_.pids);
    const auto got = run_closed_loop(to_, what, plan, show_rate(progress_, name));
    if (!got.fatal.empty()) return failure(got.fatal);
    const auto about =
        fmt::format("{} clients on {} connections, {} keys, values of {} bytes{}", options_.clients, plan.connections(),
                    options_.keys, options_.value_bytes, options_.serializable ? ", serializable" : "");
    auto out = loop_section(name, about, got, report_.warnings);
    server.report(out, in_seconds(got.wall), got.issued);
    return out;
  }

  error_or<section> get() {
    auto fill = options_.plan(wire::h2, options_.keys);
    fill.limit = {options_.keys, {}};
    const auto got = run_closed_loop(to_, put_request(), fill, show_rate(progress_, "keys to read"));
    if (interrupted()) return failure("interrupted");
    if (!got.fatal.empty()) return failure(got.fatal);
    if (got.latencies.count() != options_.keys) return failure("could not create the keys to read: " + got.first_error);
    return loop("get", request(etcd::range_path, etcd::get(key_, options_.serializable)));
  }

  error_or<section> watch() {
    const auto cold = read_memory(options_.pids);
    auto got = opener(to_, prefix_, options_.watchers, options_.connections)(options_.pids, [&](std::uint64_t n) {
      progress_.say(fmt::format("{} of {} watches are open", n, options_.watchers));
    });
    if (!got) return failure(got.error());
    section out{"watch", fmt::format("{} watches of one key each on {} streams", options_.watchers, got->streams)};
    out.figures.push_back({"opening_seconds", "time to open", in_seconds(got->opening), "s", 2});
    if (!options_.pids.empty()) {
      const auto bytes = static_cast<double>(got->server_rss_kib > cold ? got->server_rss_kib - cold : 0) * 1024;
      const auto each = bytes / static_cast<double>(options_.watchers);
      out.figures.push_back({"server_rss_before_mib", "server RSS before", static_cast<double>(cold) / 1024, "MiB", 1});
      out.figures.push_back(
          {"server_rss_mib", "server RSS after", static_cast<double>(got->server_rss_kib) / 1024, "MiB", 1});
      out.figures.push_back({"bytes_per_watch", "memory", each, "bytes/watch", 0});
    }
    return out;
  }

  const etcd_options& options_;
  dialer to_;
  report& report_;
  std::string prefix_, key_;
  progress progress_;
};

} // namespace

int run_etcd(const etcd_options& options) {
  const auto where = unwrap(resolve({.server = (options.ca.empty() ? "http://" : "https://") + options.endpoint,
                                     .ca = options.ca,
                                     .certificate = options.certificate,
                                     .key = options.key}));
  auto to = unwrap(dialer::make(where, protocols_of(wire::h2)));
  catch_signals();
  raise_file_limit();
  auto out = open_report();
  out.facts.emplace_back("server", options.endpoint);
  etcd_session all(options, std::move(to), out);
  unwrap(all.greet());
  return finish(options, out, all.measure(), [&] { return all.clean_up(); });
}

} // namespace troupe::tools::bench
