#include "tests/support/registry/registry.hpp"
#include "net/http/h1_head.hpp"
#include "net/http/target.hpp"
#include "net/registry/digest.hpp"
#include "net/tls/channel.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

namespace troupe::tests {

namespace http = net::http;
using net::registry::digest_of;

struct registry::answer {
  int status = 404;
  std::string body{};
  http::headers fields{};
  std::uint64_t cut_after = 0;
};

namespace {

/// Blocks until all is done; false if the client has gone.
class peer {
public:
  peer(net::process::fd socket, const std::optional<net::tls::context>& secure) : socket_(std::move(socket)) {
    channel_ = secure ? std::make_unique<net::tls::channel>(socket_.number(), *secure, net::tls::role::server)
                      : std::make_unique<net::tls::channel>(socket_.number());
  }
  bool greet() {
    while (true) {
      auto state = channel_->handshake();
      if (state == net::tls::progress::done) return true;
      if (!wait(state)) return false;
    }
  }
  bool send(std::string_view bytes) {
    while (!bytes.empty()) {
      auto [state, n] = channel_->write(bytes);
      if (state == net::tls::progress::done)
        bytes.remove_prefix(n);
      else if (!wait(state))
        return false;
    }
    return true;
  }
  std::size_t receive(std::span<char> into) {
    while (true) {
      auto [state, n] = channel_->read(into);
      if (state == net::tls::progress::done) return n;
      if (!wait(state)) return 0;
    }
  }

private:
  bool wait(net::tls::progress state) {
    if (state == net::tls::progress::failed || state == net::tls::progress::end) return false;
    pollfd one{socket_.number(), static_cast<short>(state == net::tls::progress::want_write ? POLLOUT : POLLIN), 0};
    return ::poll(&one, 1, 30'000) > 0;
  }
  net::process::fd socket_;
  std::unique_ptr<net::tls::channel> channel_;
};

} // namespace

registry::registry(manners how, std::optional<net::tls::context> secure)
    : how_(std::move(how)), secure_(std::move(secure)), listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof at;
  if (::bind(listener_.number(), reinterpret_cast<sockaddr*>(&at), size) != 0)
    throw std::system_error(errno, std::generic_category(), "bind");
  ::listen(listener_.number(), 64);
  ::getsockname(listener_.number(), reinterpret_cast<sockaddr*>(&at), &size);
  port_ = ntohs(at.sin_port);
  const std::lock_guard starting(mutex_);
  threads_.emplace_back([this] {
    while (true) {
      net::process::fd client(::accept4(listener_.number(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
      if (!client) return;
      std::lock_guard guard(mutex_);
      if (ending_) return; // The destructor is reading `threads_`.
      threads_.emplace_back(
          [this, c = std::make_shared<net::process::fd>(std::move(client))] { serve(std::move(*c)); });
    }
  });
}

registry::~registry() {
  {
    std::lock_guard guard(mutex_);
    ending_ = true;
  }
  ended_.notify_all();
  ::shutdown(listener_.number(), SHUT_RDWR);
  threads_.front().join();
  for (std::size_t i = 1; i < threads_.size(); ++i)
    threads_[i].join();
}

void registry::behave(manners how) {
  std::lock_guard guard(mutex_);
  how_ = std::move(how);
}

std::string registry::add_blob(const std::string& content) {
  auto digest = digest_of(content);
  std::lock_guard guard(mutex_);
  blobs_[digest] = content;
  return digest;
}

std::string registry::add_manifest(const std::string& repository, const std::string& tag, const std::string& content,
                                   const std::string& type) {
  auto digest = digest_of(content);
  std::lock_guard guard(mutex_);
  for (auto& name : {tag, digest})
    manifests_[fmt::format("{}/{}", repository, name)] = {type, content};
  return digest;
}

std::string registry::add_image(const std::string& repository, const std::string& tag,
                                const std::vector<std::string>& layers, const std::vector<std::string>& plain) {
  std::string ids, list;
  for (std::size_t i = 0; i < layers.size(); ++i) {
    ids += fmt::format("{}\"{}\"", i ? "," : "", digest_of(plain.empty() ? layers[i] : plain[i]));
    list += fmt::format(R"({}{{"digest":"{}","size":{}}})", i ? "," : "", add_blob(layers[i]), layers[i].size());
  }
  auto config = fmt::format(R"({{"config":{{"Cmd":["{}"]}},"rootfs":{{"diff_ids":[{}]}}}})", tag, ids);
  return add_manifest(
      repository, tag,
      fmt::format(R"({{"config":{{"digest":"{}","size":{}}},"layers":[{}]}})", add_blob(config), config.size(), list));
}

std::vector<std::string> registry::asked() const {
  std::lock_guard guard(mutex_);
  return asked_;
}

std::size_t registry::count(const std::string& words) const {
  auto all = asked();
  return static_cast<std::size_t>(
      std::count_if(all.begin(), all.end(), [&](auto& line) { return line.find(words) != std::string::npos; }));
}

std::string registry::field(const std::string& name) const {
  std::lock_guard guard(mutex_);
  return std::string(last_.find(name));
}

bool registry::may(const http::headers& fields, answer& refusal) {
  if (how_.user.empty()) return true;
  auto given = fields.find("authorization");
  if (!how_.tokens) {
    if (given == "Basic " + text::encode_base64(how_.user + ":" + how_.password)) return true;
    refusal = {401, "{}", {{"WWW-Authenticate", "Basic realm=\"test\""}}};
    return false;
  }
  if (token_ > 0 && given == fmt::format("Bearer t{}", token_) && token_uses_++ < how_.uses_of_token) return true;
  auto challenge =
      fmt::format("Bearer realm=\"{}://{}/token\",service=\"test\"", secure_ ? "https" : "http", address());
  refusal = {401, "{}", {{"WWW-Authenticate", challenge}}};
  return false;
}

registry::answer registry::blob(const std::string& digest, const http::headers& fields) {
  if (!how_.blobs_at.empty()) return {307, "", {{"Location", how_.blobs_at + "/v2/x/blobs/" + digest}}};
  if (how_.busy > 0) return --how_.busy, answer{503, "busy"};
  auto found = blobs_.find(digest);
  if (found == blobs_.end()) return {404, "{}"};
  answer out{200, found->second};
  auto range = fields.find("range");
  if (range.starts_with("bytes=") && !how_.ignores_ranges) {
    auto from = std::stoull(std::string(range.substr(6)));
    out = {206,
           out.body.substr(from),
           {{"Content-Range", fmt::format("bytes {}-{}/{}", from, out.body.size() - 1, out.body.size())}}};
  }
  if (how_.cuts > 0 && how_.cut_after > 0) {
    --how_.cuts;
    out.cut_after = how_.cut_after;
  }
  return out;
}

registry::answer registry::answer_to(const std::string& method, const std::string& target, const http::headers& fields,
                                     const std::string& body) {
  std::unique_lock guard(mutex_);
  asked_.push_back(method + " " + target + (body.empty() ? "" : " " + body));
  last_ = fields;
  if (const auto hook = how_.on_request) {
    guard.unlock();
    if (const int status = hook(); status != 0) return {status, "{}"};
    guard.lock();
  }
  if (target.starts_with("/token")) {
    auto wanted = "Basic " + text::encode_base64(how_.user + ":" + how_.password);
    const bool refreshes =
        body.find(fmt::format("&refresh_token={}&", http::percent_encode(how_.password))) != std::string::npos;
    if (!refreshes && fields.find("authorization") != wanted) return {401, "{}"};
    token_uses_ = 0;
    return {200, fmt::format(R"({{"token":"t{}"}})", ++token_)};
  }
  auto path = target.substr(0, target.find('?'));
  if (!path.starts_with(how_.root + "/")) return {404, "{}"};
  answer out;
  if (!may(fields, out)) return out;
  if (auto at = path.find("/blobs/"); at != std::string::npos) {
    if (how_.late.count() > 0) ended_.wait_for(guard, how_.late, [this] { return ending_; });
    return blob(path.substr(at + 7), fields);
  }
  auto at = path.find("/manifests/");
  if (at == std::string::npos) return {404, "{}"};
  auto repository = path.substr(how_.root.size() + 1, at - how_.root.size() - 1);
  auto found = manifests_.find(repository + "/" + path.substr(at + 11));
  if (found == manifests_.end()) return {404, R"({"errors":[{"code":"MANIFEST_UNKNOWN"}]})"};
  auto& [type, content] = found->second;
  return {200, content, {{"Content-Type", type}, {"Docker-Content-Digest", digest_of(content)}}};
}

void registry::serve(net::process::fd client) {
  peer p(std::move(client), secure_);
  if (!p.greet()) return;
  http::h1::head_reader reader(std::size_t{64} * 1024);
  char buffer[std::size_t{16} * 1024];
  while (auto n = p.receive(buffer)) {
    std::string_view input(buffer, n);
    while (!input.empty()) {
      auto text = reader.feed(input);
      if (!text) return (void)p.send("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
      if (text->empty()) continue;
      auto request = http::h1::parse_request(*text);
      if (!request) return;
      auto& r = request->request;
      auto target = r.query.empty() ? r.path : r.path + "?" + r.query;
      const auto length = troupe::text::leading_number<std::size_t>(r.fields.find("content-length"));
      std::string body(input.substr(0, length));
      input.remove_prefix(body.size());
      for (char byte = 0; body.size() < length && p.receive({&byte, 1}) == 1;)
        body += byte;
      auto out = answer_to(r.method, target, r.fields, body);
      if (out.status < 0) return;
      auto head = http::h1::encode_response(out.status, out.fields, {.length = out.body.size()}, true, {});
      if (r.method == "HEAD") out.body.clear();
      const bool cut = out.cut_after > 0 && out.cut_after < out.body.size();
      if (cut) out.body.resize(out.cut_after);
      if (!p.send(head) || !p.send(out.body) || cut) return;
    }
  }
}

} // namespace troupe::tests
