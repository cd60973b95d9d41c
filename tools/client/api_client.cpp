#include "tools/client/api_client.hpp"
#include "net/http/client.hpp"
#include "net/http/loop.hpp"
#include "net/tls/context.hpp"
#include "tools/options/text_file.hpp"
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sstream>

namespace troupe::tools::bench {

namespace http = net::http;
namespace json = api::json;
using failure = tl::unexpected<std::string>;

namespace {

tl::expected<void, std::string> read_into(std::string& to, const std::string& path) {
  if (path.empty()) return {};
  auto text = read_pem(path);
  if (!text) return failure(text.error());
  to = std::move(*text);
  return {};
}

/// $KUBECONFIG is a list, and kubectl skips its missing files. If all are missing, the first is returned for the error.
std::vector<std::string> default_kubeconfigs() {
  const auto* named = std::getenv("KUBECONFIG");
  std::istringstream list(named == nullptr ? "" : named);
  std::vector<std::string> out;
  std::string first;
  std::error_code error;
  for (std::string path; std::getline(list, path, ':');) {
    if (first.empty()) first = path;
    if (std::filesystem::exists(path, error)) out.push_back(path);
  }
  const auto* home = std::getenv("HOME");
  if (out.empty()) out.push_back(first.empty() ? std::string(home == nullptr ? "" : home) + "/.kube/config" : first);
  return out;
}

std::string in_words(const api_error& why, const endpoint& to) {
  if (why.code == 0) return fmt::format("the server {} cannot be reached: {}", to.url(), why.message);
  if (why.code == 401)
    return fmt::format("the server {} does not accept these credentials ({})", to.url(), why.message);
  if (why.code == 403) return fmt::format("permission denied for {}: {}", to.url(), why.message);
  return fmt::format("{} returned status {}: {}", to.url(), why.code, why.message);
}

} // namespace

tl::expected<endpoint, std::string> resolve(const server_options& from) {
  if (from.server.empty()) {
    const auto paths = from.kubeconfig.empty() ? default_kubeconfigs() : std::vector{from.kubeconfig};
    std::vector<kubeconfig_source> files;
    for (const auto& path : paths) {
      auto text = read_bytes(path);
      if (!text) return failure("cannot read " + text.error() + "; select a cluster with --kubeconfig or --server");
      const auto slash = path.rfind('/');
      files.push_back({std::move(*text), slash == std::string::npos ? "." : path.substr(0, slash)});
    }
    auto out = parse_kubeconfigs(files, from.context, read_pem);
    if (!out) return failure(fmt::format("kubeconfig {}: {}", fmt::join(paths, ":"), out.error()));
    if (!from.token.empty()) out->token = from.token;
    return out;
  }
  auto out = parse_server(from.server);
  if (!out) return out;
  out->verify = !from.insecure;
  out->token = from.token;
  for (auto [to, path] :
       {std::pair{&out->ca_pem, &from.ca}, {&out->certificate_pem, &from.certificate}, {&out->key_pem, &from.key}})
    if (auto ok = read_into(*to, *path); !ok) return failure(ok.error());
  if (out->certificate_pem.empty() != out->key_pem.empty())
    return failure("--client-cert and --client-key must be used together");
  return out;
}

namespace {

/// What a Status says, or the first of another body.
api_error refusal(int status, const std::string& body) {
  constexpr std::size_t shown_max = 200;
  boost::system::error_code error;
  const auto document = json::parse(body, error);
  const bool object = !error && document.is_object();
  return {status, object ? std::string(api::string_at(document, {"message"}, body)) : body.substr(0, shown_max)};
}

} // namespace

struct api_client::impl {
  endpoint to;
  std::string version;
  std::chrono::milliseconds patience{};
  std::shared_ptr<http::loop> loop;
  std::shared_ptr<http::client> client;

  ~impl() {
    if (client) client->close();
    if (loop) loop->stop();
  }

  [[nodiscard]] http::client_request request(const std::string& method, const std::string& path) const {
    http::client_request out;
    out.method = method;
    out.target = to.path + path;
    out.timeout = patience;
    out.fields.add("Accept", "application/json");
    if (!to.token.empty()) out.fields.add("Authorization", "Bearer " + to.token);
    return out;
  }
};

api_client::api_client(std::unique_ptr<impl> i) : impl_(std::move(i)) {}
api_client::~api_client() = default;

tl::expected<std::unique_ptr<api_client>, std::string> api_client::open(const endpoint& to,
                                                                          std::chrono::milliseconds patience) {
  auto i = std::make_unique<impl>();
  i->to = to;
  i->patience = patience;
  http::client_config config;
  config.host = to.host;
  config.port = to.port;
  config.server_name = to.server_name;
  if (to.tls) {
    auto tls = net::tls::context::client(
        {to.ca_pem, to.certificate_pem, to.key_pem, to.verify, {"http/1.1"}, to.any_name});
    if (!tls) return failure(tls.error());
    config.tls = std::move(*tls);
  }
  i->loop = http::loop::start("bench");
  i->client = http::client::make(i->loop, std::move(config));
  return std::unique_ptr<api_client>(new api_client(std::move(i)));
}

tl::expected<std::unique_ptr<api_client>, std::string> api_client::connect(const endpoint& to,
                                                                             std::chrono::milliseconds patience) {
  auto out = open(to, patience);
  if (!out) return out;
  const auto version = (*out)->get("/version");
  if (!version) return failure(in_words(version.error(), to));
  (*out)->impl_->version = api::string_at(*version, {"gitVersion"}, "unknown");
  // Anybody may see the version: whether the credentials count shows elsewhere.
  if (const auto probe = (*out)->get("/api"); !probe) return failure(in_words(probe.error(), to));
  return out;
}

const endpoint& api_client::to() const noexcept { return impl_->to; }
const std::string& api_client::server_version() const noexcept { return impl_->version; }

api_result<json::object> api_client::call(const std::string& method, const std::string& path, std::string body,
                                          const std::string& type) {
  auto request = impl_->request(method, path);
  if (!body.empty()) {
    request.fields.add("Content-Type", type);
    request.body = std::make_shared<const std::string>(std::move(body));
  }
  const auto got = impl_->client->call(std::move(request));
  if (!got) return tl::unexpected(api_error{0, got.error().message});
  boost::system::error_code error;
  auto document = json::parse(got->body, error);
  const bool object = !error && document.is_object();
  if (got->status < 200 || got->status >= 300) return tl::unexpected(refusal(got->status, got->body));
  if (!object) return tl::unexpected(api_error{got->status, "the response is not a JSON object"});
  return std::move(document.get_object());
}

api_result<json::object> api_client::get(const std::string& path) { return call("GET", path, {}, {}); }
api_result<json::object> api_client::post(const std::string& path, std::string body, const std::string& type) {
  return call("POST", path, std::move(body), type);
}
api_result<json::object> api_client::put(const std::string& path, std::string body) {
  return call("PUT", path, std::move(body), "application/json");
}
api_result<json::object> api_client::remove(const std::string& path, std::string body) {
  return call("DELETE", path, std::move(body), "application/json");
}

namespace {

class stream_watch final : public api_client::watch {
public:
  ~stream_watch() override { stop(); }
  void stop() override {
    if (const auto cancel = std::exchange(cancel_, nullptr)) cancel();
  }
  http::canceller cancel_;
};

} // namespace

std::unique_ptr<api_client::watch> api_client::open_watch(const std::string& path,
                                                          std::function<void(std::string_view)> on_event,
                                                          std::function<void(std::string)> on_end) {
  struct reading {
    std::string partial;
    int status = 0;
  };
  const auto state = std::make_shared<reading>();
  http::stream_callbacks callbacks;
  callbacks.on_head = [state](int status, const http::headers&) { state->status = status; };
  callbacks.on_data = [state, on_event = std::move(on_event)](std::string_view bytes) {
    for (;;) {
      const auto end = bytes.find('\n');
      state->partial += bytes.substr(0, end);
      if (end == std::string_view::npos) return;
      if (state->status == 200) on_event(state->partial);
      state->partial.clear();
      bytes.remove_prefix(end + 1);
    }
  };
  callbacks.on_end = [state, on_end = std::move(on_end)](std::optional<http::client_error> why) {
    if (why)
      on_end(why->message);
    else
      on_end(state->status == 200
                 ? ""
                 : fmt::format("the watch was rejected with status {}: {}", state->status, state->partial));
  };
  auto out = std::make_unique<stream_watch>();
  out->cancel_ = impl_->client->stream(impl_->request("GET", path), std::move(callbacks));
  return out;
}

std::unique_ptr<api_client::watch>
api_client::open_download(const std::string& path, std::function<void(std::string_view)> on_data,
                          std::function<void(std::optional<api_error>)> on_end) {
  struct reading {
    std::string refused;
    int status = 0;
  };
  constexpr std::size_t refused_max = 64 << 10;
  const auto state = std::make_shared<reading>();
  http::stream_callbacks callbacks;
  callbacks.on_head = [state](int status, const http::headers&) { state->status = status; };
  callbacks.on_data = [state, on_data = std::move(on_data)](std::string_view bytes) {
    if (state->status == 200) on_data(bytes);
    else if (state->refused.size() < refused_max) state->refused += bytes;
  };
  callbacks.on_end = [state, on_end = std::move(on_end)](std::optional<http::client_error> why) {
    if (why) on_end(api_error{0, why->message});
    else if (state->status != 200) on_end(refusal(state->status, state->refused));
    else on_end(std::nullopt);
  };
  auto out = std::make_unique<stream_watch>();
  out->cancel_ = impl_->client->stream(impl_->request("GET", path), std::move(callbacks));
  return out;
}

} // namespace troupe::tools::bench
