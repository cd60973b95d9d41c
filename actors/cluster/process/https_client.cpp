#include "actors/cluster/process/https_client.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/spawn.hpp"
#include "net/http/client.hpp"
#include "net/http/loop.hpp"

namespace troupe::actors::cluster {

namespace {

struct registrar_call_state {
  static inline const char* name = "registrar_call";
};

caf::behavior registrar_call(stateful<registrar_call_state>* self, const cluster_request& request,
                             const std::shared_ptr<error_or<cluster_response>>& result) {
  return {[=](call_atom) {
    *result = call_registrar(request);
    self->quit();
    return true;
  }};
}

} // namespace

error_or<cluster_response> call_registrar(const cluster_request& request) {
  const auto& credentials = request.credentials;
  net::tls::client_options options;
  options.ca_pem = credentials.authority_pem;
  options.verify = !credentials.authority_pem.empty();
  options.alpn = {"http/1.1"};
  if (credentials.own) {
    options.certificate_pem = credentials.own->certificate_pem;
    options.key_pem = credentials.own->key.private_pem();
  }
  auto tls = net::tls::context::client(options);
  if (!tls) return tl::make_unexpected(tls.error());
  // Addresses may change, but all API servers and no other hosts have this name in their certificates.
  net::http::client_config config{request.server.host, request.server.port, std::move(*tls), "kubernetes"};
  config.body_bytes_max = 8 << 20;
  net::http::client_request message{request.method, "/troupe/v1/" + request.path, {}, nullptr, request.timeout};
  message.fields.add("Accept", "application/json");
  if (!request.body.empty()) message.fields.add("Content-Type", "application/json");
  if (request.method != "GET") message.body = std::make_shared<const std::string>(request.body);

  const auto loop = net::http::loop::start("client");
  const auto client = net::http::client::make(loop, std::move(config));
  auto response = client->call(std::move(message));
  client->close();
  loop->stop();
  if (!response) return tl::make_unexpected(response.error().message);
  return cluster_response{response->status, std::move(response->body)};
}

task<error_or<cluster_response>> send_over_https(actor_core* caller, cluster_request request) {
  if (caller == nullptr) co_return call_registrar(request);
  const auto result = std::make_shared<error_or<cluster_response>>();
  const auto helper = spawn_blocking(caller->self(), *environment::production(), registrar_call, request, result);
  const caf::timespan timeout = request.timeout + std::chrono::seconds(10);
  const auto done = co_await send_request(*caller, helper, timeout, call_atom::value).as<bool>().or_error();
  if (!done) co_return tl::make_unexpected(text_of(done.error()));
  co_return std::move(*result);
}

} // namespace troupe::actors::cluster
