#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/framework/base/response.hpp"
#include "net/process/fd.hpp"
#include "policies/api/json.hpp"
#include "policies/text/encoding.hpp"
#include <caf/actor_clock.hpp>
#include <caf/scheduled_actor.hpp>
#include <csignal>
#include <fmt/format.h>
#include <poll.h>
#include <sys/signalfd.h>

namespace troupe::actors::cluster {

namespace {

/// Throws if a blocked stop signal is or becomes pending, and leaves it pending. An unblocked one has its usual effect.
void wait_unless_stopped(std::chrono::milliseconds timeout) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  const net::process::fd pending(::signalfd(-1, &signals, SFD_CLOEXEC));
  pollfd event{pending.number(), POLLIN, 0};
  if (::poll(&event, 1, static_cast<int>(timeout.count())) > 0) throw command_error(stopped_early);
}

} // namespace

std::string cluster_response::message() const {
  auto document = api::parse_or_empty(body);
  auto text = api::string_at(document, {"message"});
  constexpr std::size_t shown_max = 200;
  return text.empty() ? fmt::format("status {}: {}", code, text::first_bytes(body, shown_max)) : std::string(text);
}

error_or<cluster_info> cluster_info_in(const error_or<cluster_response>& response, const std::string& ca_hash) {
  if (!response) return tl::make_unexpected(response.error());
  if (response->code == 503) return tl::make_unexpected(response->message());
  auto document = api::parse_or_empty(response->body);
  cluster_info out;
  out.authority_pem = api::string_at(document, {"authority"});
  out.clock = api::int_at(document, {"clock"});
  out.program = api::string_at(document, {"program"});
  out.placement = api::bool_at(document, {"placement"});
  if (!response->ok() || out.authority_pem.empty())
    return failure("the server at this address is not a troupe cluster");
  auto hash = net::certificates::public_key_hash(out.authority_pem);
  if (!hash || *hash != ca_hash)
    return failure("it belongs to a different cluster: its CA does not match the join string");
  return out;
}

task<> node_context::pause(std::chrono::milliseconds duration) const {
  if (actor == nullptr) co_return wait_unless_stopped(duration);
  co_await wait_for(*actor, duration);
}

std::chrono::steady_clock::time_point node_context::steady_now() const {
  return actor != nullptr ? actor->self().clock().now() : std::chrono::steady_clock::now();
}

std::chrono::milliseconds node_context::time_until(std::chrono::steady_clock::time_point deadline) const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(deadline - steady_now());
}

} // namespace troupe::actors::cluster
