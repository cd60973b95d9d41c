#include "net/http/server_core.hpp"
#include "net/http/exchange.hpp"
#include <exception>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <utility>

namespace troupe::net::http {

body_queue::ticket body_queue::issue(std::size_t bytes) {
  active_bytes_ += bytes;
  return {this, [queue = shared_from_this(), bytes](void*) { queue->release(bytes); }};
}

body_queue::ticket body_queue::try_start(std::size_t bytes) {
  const std::scoped_lock lock(mutex_);
  return waiting_.empty() && fits(bytes) ? issue(bytes) : nullptr;
}

void body_queue::enqueue(entry request) {
  {
    const std::scoped_lock lock(mutex_);
    // No other limit counts the bodies of clients that have disconnected.
    bytes_since_sweep_ += request.bytes;
    if (bytes_since_sweep_ >= bytes_max_) {
      bytes_since_sweep_ = 0;
      waiting_.remove_if([](const entry& each) { return each.abandoned(); });
    }
    waiting_.push_back(std::move(request));
  }
  release(0);
}

void body_queue::release(std::size_t bytes) {
  std::unique_lock lock(mutex_);
  active_bytes_ -= bytes;
  // A request that drops its ticket at once must not make this function recursive.
  if (std::exchange(starting_, true)) return;
  while (!waiting_.empty() && fits(waiting_.front().bytes)) {
    {
      const auto next = std::move(waiting_.front());
      waiting_.pop_front();
      auto issued = issue(next.bytes);
      lock.unlock();
      next.start(std::move(issued));
    }
    lock.lock();
  }
  starting_ = false;
}

namespace {

/// Smaller requests, such as those for Leases, never wait behind larger ones and have part of the buffer to themselves.
constexpr std::size_t large_body_bytes = std::size_t{32} << 10;

} // namespace

error_body server_core::describe(int status, std::string_view message) const {
  if (config.describe_error) return config.describe_error(status, message);
  return {"text/plain; charset=utf-8", std::string(message) + "\n"};
}

void server_core::reject_as_too_many(const responder& answer, std::string_view message) const {
  auto error = describe(429, message);
  const auto fields = refusal_fields(429, error);
  answer.respond(429, fields, std::move(error.text));
}

void server_core::dispatch(loop& io, connection_account* account, request complete,
                           const std::shared_ptr<exchange>& to) const {
  auto admission = account != nullptr ? account->admit(complete) : std::nullopt;
  const bool is_admitted = account == nullptr || admission;
  auto owner = std::make_shared<exchange_handle>(to, std::move(admission));
  if (!is_admitted)
    return reject_as_too_many(responder(owner),
                              "this client has too many requests in progress, please try again later");
  const auto bytes = complete.body.size();
  const bool counts = bodies && bytes >= large_body_bytes && !(config.long_running && config.long_running(complete));
  if (counts) owner->body_ticket = bodies->try_start(bytes);
  if (!counts || owner->body_ticket) return handle(io, std::move(complete), responder(std::move(owner)));
  // The exchange keeps this object and the loop alive.
  const auto waiting = std::make_shared<request>(std::move(complete));
  const auto resume = [this, &io, owner, waiting, deadline = io.now() + (config.limits.body_timeout / 4)] {
    if (io.now() < deadline) return handle(io, std::move(*waiting), responder(owner));
    // Behind a slow webhook, the delays of all earlier requests would otherwise add up.
    reject_as_too_many(responder(owner), "too many large requests are in progress, please try again later");
  };
  const auto start = [&io, owner, resume](body_queue::ticket ticket) {
    owner->body_ticket = std::move(ticket);
    io.post(resume);
  };
  bodies->enqueue({bytes, start, [to] { return to->closed(); }});
}

void server_core::handle(loop& io, request what, const responder& answer) const {
  if (config.after_burst) io.after_round(config.after_burst);
  try {
    on_request(std::move(what), answer);
  } catch (const std::exception& error) {
    spdlog::error("http: the request handler failed: {}", error.what());
    auto body = describe(500, "internal error");
    answer.respond(500, {{"Content-Type", body.content_type}}, std::move(body.text));
  }
}

headers server_core::refusal_fields(int status, const error_body& body) {
  headers fields{{"Content-Type", body.content_type}};
  // Clients of Kubernetes try again by themselves only where they are told when.
  if (status == 429 || status == 503) fields.set("Retry-After", "1");
  return fields;
}

std::atomic<std::uint64_t>& server_core::held(sender whose) noexcept {
  return whose == sender::known ? counters.buffered_bytes : counters.strangers_bytes;
}

bool server_core::reserve(std::size_t bytes, sender whose) noexcept {
  const auto& limits = config.limits;
  const auto total = held(whose).fetch_add(bytes, std::memory_order_relaxed) + bytes;
  if (total <= (whose == sender::known ? limits.buffered_bytes_max : limits.strangers_bytes_max)) return true;
  release(bytes, whose);
  return false;
}

void server_core::release(std::size_t bytes, sender whose) noexcept {
  held(whose).fetch_sub(bytes, std::memory_order_relaxed);
}

std::chrono::milliseconds server_core::body_timeout(sender whose) const noexcept {
  return whose == sender::known ? config.limits.body_timeout : config.limits.strangers_body_timeout;
}

sender server_core::first_look(const http::peer& at) const noexcept {
  return !config.knows || at.certificate.verified ? sender::known : sender::stranger;
}

bool holding::add(std::size_t bytes) noexcept {
  const auto buffer = core_.config.limits.buffered_bytes_max;
  const bool is_large = whose_ == sender::known && bytes_ + bytes >= large_body_bytes;
  if (is_large && core_.counters.buffered_bytes + bytes > buffer - (buffer / 8)) return false;
  if (!core_.reserve(bytes, whose_)) return false;
  bytes_ += bytes;
  return true;
}

bool holding::pass_to(sender whose) noexcept {
  if (whose == whose_) return true;
  const auto held = bytes_;
  give_back();
  whose_ = whose;
  return add(held);
}

void holding::give_back() noexcept { core_.release(std::exchange(bytes_, 0), whose_); }

sender acquaintance::of(const server_core& core, const request& head) {
  if (!core.config.knows) return sender::known;
  const auto authorization = head.fields.find("authorization");
  if (known_ && authorization == authorization_) return sender::known;
  if (!core.config.knows(head)) return sender::stranger;
  known_ = true;
  authorization_ = authorization;
  return sender::known;
}

void acquaintance::identify(connection_account* account, const server_core& core, const request& head) {
  if (account == nullptr || account->is_identified() || !core.config.knows) return;
  const auto authorization = head.fields.find("authorization");
  if (!authorization.empty() && of(core, head) == sender::known)
    account->identify(fmt::format("token {}", std::hash<std::string_view>()(authorization)));
}

std::string too_large_message(std::size_t limit) { return fmt::format("Request entity too large: limit is {}", limit); }

} // namespace troupe::net::http
