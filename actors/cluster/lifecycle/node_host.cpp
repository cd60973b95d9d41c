#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/framework/base/response.hpp"
#include "policies/api/json.hpp"
#include "policies/text/encoding.hpp"
#include <caf/actor_clock.hpp>
#include <caf/scheduled_actor.hpp>
#include <fmt/format.h>
#include <thread>

namespace troupe::actors::cluster {

namespace {

namespace json = api::json;

json::object parsed(const std::string& text) {
  boost::system::error_code error;
  auto value = json::parse(text, error);
  return !error && value.is_object() ? std::move(value.get_object()) : json::object();
}

} // namespace

std::string cluster_response::message() const {
  auto document = parsed(body);
  auto text = api::string_at(document, {"message"});
  constexpr std::size_t shown_max = 200;
  return text.empty() ? fmt::format("status {}: {}", code, text::first_bytes(body, shown_max)) : std::string(text);
}

error_or<cluster_info> cluster_info_in(const error_or<cluster_response>& response, const std::string& ca_hash) {
  if (!response) return tl::make_unexpected(response.error());
  if (response->code == 503) return tl::make_unexpected(response->message());
  auto document = parsed(response->body);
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
  if (actor == nullptr) co_return std::this_thread::sleep_for(duration);
  co_await wait_for(*actor, duration);
}

std::chrono::steady_clock::time_point node_context::steady_now() const {
  return actor != nullptr ? actor->self().clock().now() : std::chrono::steady_clock::now();
}

std::chrono::milliseconds node_context::time_until(std::chrono::steady_clock::time_point deadline) const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(deadline - steady_now());
}

} // namespace troupe::actors::cluster
