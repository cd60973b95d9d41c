#include "actors/cloud_controller/remote_provider.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/client.hpp"
#include "net/http/client.hpp"
#include "net/http/loop.hpp"
#include "policies/cloud_controller/protocol.hpp"
#include "policies/text/error.hpp"
#include <charconv>
#include <fstream>
#include <sstream>

namespace troupe::actors::cloud {

namespace {

std::string failed_answer(std::string_view why) { return api::json::serialize(api::json::object{{"error", why}}); }

/// Empty if it cannot be read.
std::string trimmed_file(const std::string& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path).rdbuf();
  auto text = std::move(bytes).str();
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  return text;
}

using http_reply_atom = caf::atom_constant<caf::atom("http_reply")>;

using remote_provider_actor = provider_actor::extend<
    /// The I/O thread has the response to the request with this number.
    caf::reacts_to<http_reply_atom, std::uint64_t, std::string>>;

struct remote_state {
  static inline const char* name = "remote_provider";
  using self_pointer = stateful<remote_state, remote_provider_actor::base>*;
  explicit remote_state(self_pointer s) : self(s) {}
  ~remote_state() {
    if (client) client->close();
    if (io) io->stop();
  }

  error_or<> make_client() {
    if (client) return {};
    net::http::client_config to{.host = config.url.host, .port = config.url.port, .body_bytes_max = 16 << 20};
    if (config.url.tls) {
      const auto authorities = config.ca_file.empty() ? std::string() : trimmed_file(config.ca_file);
      if (!config.ca_file.empty() && authorities.empty())
        return failure("the CA file is empty or unreadable: " + config.ca_file);
      auto context = net::tls::context::client({.ca_pem = authorities});
      if (!context) return tl::unexpected(context.error());
      to.tls = std::move(*context);
    }
    io = net::http::loop::start("cloud");
    client = net::http::client::make(io, std::move(to));
    return {};
  }

  void send(const std::string& operation, const std::string& document, response_promise<std::string> promise) {
    if (auto made = make_client(); !made) return promise.deliver(failed_answer(made.error().message()));
    net::http::client_request request{.method = "POST",
                                      .target = config.url.path + "/v1/" + operation,
                                      .fields = {{"Content-Type", "application/json"}},
                                      .body = std::make_shared<const std::string>(document),
                                      .timeout = timeout};
    if (!config.token_file.empty()) {
      const auto token = trimmed_file(config.token_file);
      if (token.empty() || std::ranges::any_of(token, [](char c) { return c <= ' ' || c > '~'; }))
        return promise.deliver(failed_answer(config.token_file + " does not contain a valid token"));
      request.fields.add("Authorization", "Bearer " + token);
    }
    open.emplace(++last, std::pair(operation, std::move(promise)));
    client->send(std::move(request), [weak = weak_handle<remote_provider_actor>(self), number = last](auto got) {
      auto text = got ? answer_of_http(got->status, got->fields.find("Retry-After"), std::move(got->body))
                      : failed_answer("no response from the provider: " + got.error().message);
      weak.notify(http_reply_atom::value, number, text);
    });
  }

  void answered(std::uint64_t number, const std::string& text) {
    auto asked = open.extract(number);
    if (!asked) return;
    auto& [operation, promise] = asked.mapped();
    if (operation == policies::cloud::operation::describe)
      timeout = std::chrono::duration_cast<std::chrono::milliseconds>(
          policies::cloud::facts_of(policies::cloud::read_answer(operation, text).body).timeout);
    promise.deliver(text);
  }

  self_pointer self;
  remote_config config;
  std::shared_ptr<net::http::loop> io;
  std::shared_ptr<net::http::client> client;
  std::chrono::milliseconds timeout{30'000}; ///< after which the controller waits no longer either
  std::map<std::uint64_t, std::pair<std::string, response_promise<std::string>>> open; ///< with their operations
  std::uint64_t last = 0;
};

remote_provider_actor::behavior_type
remote_provider(remote_state::self_pointer self, const directory::directory_actor& directory, remote_config config) {
  self->state.config = std::move(config);
  directory::offer(directory, roles::cloud_provider, self);
  tell_state(self, [self] {
    auto& s = self->state;
    return api::json::object{{"host", s.config.url.host}, {"port", s.config.url.port}, {"requests", s.open.size()}};
  });
  return {
      [self](call_atom, const std::string& operation, const std::string& document) -> caf::result<std::string> {
        const auto promise = self->make_promise<std::string>();
        self->state.send(operation, document, promise);
        return promise;
      },
      [](watch_atom, const caf::actor&) {},
      [self](http_reply_atom, std::uint64_t number, const std::string& text) { self->state.answered(number, text); }};
}

} // namespace

std::string answer_of_http(int status, std::string_view retry_after, std::string body) {
  if (status == 200) return body;
  api::json::error_code wrong;
  auto parsed = api::json::parse(body, wrong);
  api::json::object out;
  if (!api::string_at(parsed, {"error"}).empty())
    out = std::move(parsed.get_object());
  else
    out["error"] = fmt::format("the provider responded with HTTP status {}", status);
  unsigned seconds = 1;
  const bool told =
      std::from_chars(retry_after.data(), retry_after.data() + retry_after.size(), seconds).ec == std::errc{};
  if (told || status == 429) out.emplace("retryAfterSeconds", seconds);
  return api::json::serialize(out);
}

provider_actor spawn_remote_provider(caf::local_actor& parent, const directory::directory_actor& directory,
                                     const remote_config& config) {
  return parent.spawn(remote_provider, directory, config);
}

} // namespace troupe::actors::cloud
