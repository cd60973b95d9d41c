#include "tools/chaos/live/api.hpp"
#include "net/http/loop.hpp"
#include "tools/client/api_client.hpp"

namespace troupe::tools::chaos::live {

namespace http = net::http;
namespace json = api::json;

api_servers::~api_servers() {
  for (auto& one : all_)
    one->close();
}

void api_servers::inbox::put(std::function<void()> what) {
  std::lock_guard lock(mutex);
  all.push_back(std::move(what));
  news.notify_one();
}

error_or<> api_servers::add(const endpoint& to) {
  auto config = to.http_config();
  if (!config) return tl::make_unexpected(config.error());
  config->connections_max = http::client_config().connections_max; // Bounds the load on a server that is paused.
  all_.push_back(http::client::make(io_, std::move(*config)));
  user_headers_.push_back(to.user_headers());
  return {};
}

void api_servers::call(std::size_t server, request what, std::function<void(const reply&)> then) {
  http::client_request out{what.method, what.path, user_headers_[server], nullptr, what.limit};
  out.fields.add("Accept", "application/json");
  if (!what.body.empty()) {
    out.fields.add("Content-Type", what.type);
    out.body = std::make_shared<const std::string>(std::move(what.body));
  }
  all_[server]->send(std::move(out), [to = inbox_, then = std::move(then)](auto got) {
    reply r;
    if (got) {
      r.code = got->status;
      r.body = api::parse_or_empty(got->body);
    } else {
      r.sent = got.error().may_have_happened;
    }
    to->put([then, r = std::move(r)] { then(r); });
  });
}

http::canceller api_servers::watch(std::size_t server, const std::string& path,
                                   std::function<void(json::object)> line, std::function<void(int)> end) {
  http::client_request out{"GET", path, user_headers_[server]};
  out.fields.add("Accept", "application/json");
  auto status = std::make_shared<int>();
  http::stream_callbacks calls;
  calls.on_head = [status](int code, const http::headers&) { *status = code; };
  calls.on_data = split_lines([status, to = inbox_, line](std::string_view bytes) {
    if (*status == 200) to->put([line, text = std::string(bytes)] { line(api::parse_or_empty(text)); });
  });
  calls.on_end = [status, to = inbox_, end](const std::optional<http::client_error>&) {
    to->put([end, code = *status] { end(code); });
  };
  return all_[server]->stream(std::move(out), std::move(calls));
}

void api_servers::wait(std::chrono::milliseconds limit) {
  std::deque<std::function<void()>> now;
  {
    std::unique_lock lock(inbox_->mutex);
    inbox_->news.wait_for(lock, limit, [this] { return !inbox_->all.empty(); });
    now.swap(inbox_->all);
  }
  for (auto& one : now)
    one();
}

} // namespace troupe::tools::chaos::live
