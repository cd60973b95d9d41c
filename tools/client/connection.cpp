#include "tools/client/connection.hpp"
#include "net/http/loop.hpp"
#include "net/http/message.hpp"
#include "net/http/target.hpp"
#include "policies/framework/tracing/traceparent.hpp"
#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <unistd.h>

namespace troupe::tools::kubectl {

namespace http = net::http;

namespace {

constexpr std::chrono::milliseconds no_limit = 24h * 365;

http::client_config config_for(const endpoint& to) {
  auto out = to.http_config();
  if (!out) throw failure(out.error().message());
  return std::move(*out);
}

/// What the I/O thread has read and the command has not yet taken.
struct stream_inbox {
  struct piece {
    std::size_t index;
    std::string bytes;
    int status = 0; ///< of the last piece
    std::optional<http::client_error> error{};
    std::optional<http::client_response> head{}; ///< If set, the piece has nothing else.
  };
  std::mutex mutex;
  std::condition_variable changed;
  std::deque<piece> pieces;
  bool abandoned = false;

  void put(piece next) {
    constexpr std::size_t pieces_max = 1024; // Then the server waits for whoever reads our output.
    std::unique_lock lock(mutex);
    changed.wait(lock, [&] { return abandoned || pieces.size() < pieces_max; });
    if (!abandoned) pieces.push_back(std::move(next));
    changed.notify_all();
  }
};

http::stream_callbacks callbacks_for(const std::shared_ptr<stream_inbox>& inbox, std::size_t index) {
  auto last = std::make_shared<stream_inbox::piece>(stream_inbox::piece{index, {}});
  return {[=](int status, const http::headers& fields) {
            last->status = status;
            inbox->put({.index = index, .bytes = {}, .head = http::client_response{status, fields, {}}});
          },
          [=](std::string_view bytes) {
            if (last->status >= 300)
              last->bytes += bytes;
            else if (!bytes.empty())
              inbox->put({index, std::string(bytes)});
          },
          [=](std::optional<http::client_error> error) {
            last->error = std::move(error);
            inbox->put(*last);
          }};
}

std::string header_lines(const http::headers& fields) {
  std::string out = "<\n";
  for (const auto [name, value] : fields)
    out += fmt::format("\t{}: {}\n", name, http::iequals(name, "Authorization") ? std::string_view("<masked>") : value);
  return out + " >";
}

} // namespace

std::string with_query(const std::string& path, std::string_view name, std::string_view value) {
  if (value.empty()) return path;
  const auto [base, query] = cut(path, "?");
  auto parameters = split(query, '&');
  const auto later = std::ranges::find_if(parameters, [&](auto& each) { return cut(each, "=").first > name; });
  parameters.insert(later, fmt::format("{}={}", name, http::percent_encode(value)));
  return base + "?" + join(parameters, "&");
}

connection::connection(std::function<endpoint()> locate, std::chrono::milliseconds timeout)
    : locate_(std::move(locate)), timeout_(timeout > 0ms ? std::min(timeout, no_limit) : no_limit) {
  open();
}

connection::~connection() { close(); }

void connection::open() {
  to_ = locate_();
  auto config = config_for(to_);
  if (!loop_) loop_ = http::loop::start("client");
  client_ = http::client::make(loop_, std::move(config));
}

void connection::close() {
  client_->close();
  loop_->stop();
}

http::client_request connection::prepared(const api_request& what) const {
  http::client_request out{what.method, to_.path + what.path, to_.user_headers(), nullptr, timeout_};
  if (!what.path.starts_with('/') || what.path.find_first_of(" \r\n") != std::string::npos)
    fail("{} is not a valid URL path", quote(what.path));
  if (redirected_trace_) out.target = tracing::with_trace_parameter(out.target, redirected_trace_);
  out.fields.add("Accept", what.accept);
  if (!what.user_agent.empty()) out.fields.add("User-Agent", what.user_agent);
  if (!what.body.empty()) out.fields.add("Content-Type", what.content_type);
  if (what.method != "GET") out.body = std::make_shared<const std::string>(what.body);
  log_request(out);
  return out;
}

bool connection::follow_trace_redirect(int status) {
  const auto start = to_.path.rfind("/troupe/trace/");
  if (status != 307 || start == std::string::npos) return false;
  auto prefix = to_.path.substr(start);
  redirected_trace_ = tracing::take_trace_prefix(prefix);
  to_.path.erase(start);
  return true;
}

void connection::log_body(std::string_view title, std::string_view body) const {
  if (verbosity < 8 || body.empty()) return;
  const auto shown = body.substr(0, verbosity == 8 ? 1024 : verbosity == 9 ? 10240 : body.npos);
  write_log(fmt::format("\"{}\" body=<\n\t{}{}\n >", title, trim(shown),
                        shown == body ? "" : fmt::format(" [truncated {} chars]", body.size() - shown.size())));
}

void connection::log_request(const http::client_request& request) const {
  if (verbosity < 7) return;
  if (request.body) log_body("Request Body", *request.body);
  write_log(fmt::format(R"("Request" verb="{}" url="{}{}" headers={})", request.method, to_.url(),
                        request.target.substr(to_.path.size()), header_lines(request.fields)));
}

void connection::log_response(const api_request& request, const http::client_response& response, deadline sent) const {
  if (verbosity < 6) return;
  write_log(fmt::format(R"("Response" verb="{}" url="{}{}" status="{} {}"{} milliseconds={})", request.method,
                        to_.url(), request.path, response.status, http::reason_phrase(response.status),
                        verbosity < 8 ? "" : " headers=" + header_lines(response.fields),
                        (std::chrono::steady_clock::now() - sent) / 1ms));
  log_body("Response Body", response.body);
}

failure connection::unreachable(const http::client_error& why) const {
  if (!has(why.message, "refused")) return failure::verbatim("Unable to connect to the server: " + why.message);
  return failure::verbatim(fmt::format(
      "The connection to the server {} was refused - did you specify the right host or port?", to_.authority()));
}

void connection::tell_warnings(const http::headers& fields) {
  for (const auto [name, value] : fields) {
    if (!http::iequals(name, "Warning") || !value.starts_with("299 ")) continue;
    std::string text;
    for (auto i = value.find('"') + 1; i < value.size() && value[i] != '"'; ++i)
      text += value[value[i] == '\\' && i + 1 < value.size() ? ++i : i];
    if (on_warning)
      on_warning(text);
    else if (warnings_.insert(text).second)
      remark("{} {}\n", shows_colours(STDERR_FILENO) ? "\x1b[33;1mWarning:\x1b[0m" : "Warning:", printable(text));
  }
}

std::string connection::call(const api_request& what) {
  constexpr int retries_max = 10;
  for (int retries = 0;; ++retries) {
    const auto sent = std::chrono::steady_clock::now();
    auto answer = client_->call(prepared(what));
    if (!answer) throw unreachable(answer.error());
    log_response(what, *answer, sent);
    tell_warnings(answer->fields);
    if (answer->status < 300) {
      accepted_ = true;
      return std::move(answer->body);
    }
    if (follow_trace_redirect(answer->status)) continue;
    const auto pause = parse_integer(answer->fields.find("Retry-After"));
    // An eviction that a budget refuses has that answer, too; who drains tells the user and waits.
    const bool busy = (answer->status == 429 && !has(what.path, "/eviction")) || answer->status >= 500;
    if (answer->status == 401 && std::exchange(accepted_, false))
      open();
    else if (busy && pause && retries < retries_max)
      std::this_thread::sleep_for(std::chrono::seconds(*pause));
    else
      throw failure::of_answer(answer->status, answer->body);
  }
}

json::value connection::find(const std::string& path) {
  try {
    return get(path);
  } catch (const failure& why) {
    if (!why.not_found()) throw;
    return nullptr;
  }
}

bool connection::stream(const std::vector<api_request>& what, deadline until,
                        const std::function<bool(std::size_t, std::string_view)>& take) {
  const auto inbox = std::make_shared<stream_inbox>();
  std::vector<http::canceller> cancellers;
  const std::shared_ptr<void> leave(nullptr, [&](void*) {
    const std::lock_guard lock(inbox->mutex);
    inbox->abandoned = true;
    inbox->changed.notify_all();
    for (const auto& cancel : cancellers)
      cancel();
  });
  const auto sent = std::chrono::steady_clock::now();
  // The callers of a watch decide whether the request timeout ends it.
  const bool watches = !what.empty() && has(what[0].path, "watch=true");
  const auto limit = watches ? until : std::min(until, in(timeout_));
  for (std::size_t i = 0; i < what.size(); ++i)
    cancellers.push_back(client_->stream(prepared(what[i]), callbacks_for(inbox, i)));
  for (auto unfinished = what.size(); unfinished > 0;) {
    std::unique_lock lock(inbox->mutex);
    const bool ready = inbox->changed.wait_until(lock, limit, [&] { return !inbox->pieces.empty(); });
    if (limit < until && std::chrono::steady_clock::now() >= limit)
      fail("context deadline exceeded (--request-timeout expired while reading the response)");
    if (!ready) return false;
    const auto next = std::move(inbox->pieces.front());
    inbox->pieces.pop_front();
    inbox->changed.notify_all();
    lock.unlock();
    if (next.head) {
      log_response(what[next.index], *next.head, sent);
      tell_warnings(next.head->fields);
      continue;
    }
    if (follow_trace_redirect(next.status)) return stream(what, until, take);
    if (next.status >= 300) throw failure::of_answer(next.status, next.bytes);
    if (next.error && next.status == 0) throw unreachable(*next.error);
    // A watch goes on from where it was; any other answer that breaks off is incomplete.
    if (next.error && !has(what[next.index].path, "watch=true")) fail("unexpected EOF");
    if (next.bytes.empty()) --unfinished;
    if (!take(next.index, next.bytes)) break;
  }
  return true;
}

http::upgrade_result connection::upgrade(const std::string& method, const std::string& path,
                                         const http::headers& fields) {
  auto request = prepared({method, path});
  for (const auto [name, value] : fields)
    request.fields.add(name, value);
  const auto sent = std::chrono::steady_clock::now();
  auto answer = client_->call_upgrade(std::move(request));
  if (!answer) throw unreachable(answer.error());
  log_response({method, path}, answer->response, sent);
  if (!answer->stream) throw failure::of_answer(answer->response.status, answer->response.body);
  return std::move(*answer);
}

std::string download(std::string url) {
  constexpr int redirections_max = 10;
  const auto loop = http::loop::start("download");
  const std::shared_ptr<void> stop(nullptr, [&](void*) { loop->stop(); });
  for (int i = 0; i <= redirections_max; ++i) {
    const auto where = http::parse_url(url);
    if (!where) fail("the URL passed to filename {} is not valid", quote(url));
    const auto config = config_for({.host = where->host, .port = where->port, .tls = where->tls});
    auto answer = http::client::make(loop, config)->call({.target = where->target, .timeout = 2min});
    if (!answer) fail("unable to read URL {}: {}", quote(url), answer.error().message);
    if (answer->status == 200) return std::move(answer->body);
    const std::string next(answer->fields.find("Location"));
    if (answer->status / 100 != 3 || next.empty())
      fail("unable to read URL {}, server reported status code={}", quote(url), answer->status);
    url = next[0] == '/' ? url.substr(0, url.find('/', url.find("://") + 3)).append(next) : next;
  }
  fail("unable to read URL {}: stopped after {} redirects", quote(url), redirections_max);
}

} // namespace troupe::tools::kubectl
