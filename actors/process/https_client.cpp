#include "actors/process/https_client.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/spawn.hpp"
#include "net/http/client.hpp"
#include "net/http/loop.hpp"

namespace troupe::actors::cluster {

namespace {

using https_client_ptr = std::shared_ptr<net::http::client>;

using registrar_call_actor = caf::typed_actor<
    /// Sends the request, and responds when the result is stored.
    caf::replies_to<call_atom>::with<bool>,
    /// From the I/O thread: the request has ended.
    caf::reacts_to<close_atom>>;

struct registrar_call_state {
  static inline const char* name = "registrar_call";
  std::optional<response_promise<bool>> promise;
};

error_or<https_client_ptr> registrar_client_for(const cluster_request& request, std::shared_ptr<net::http::loop> loop) {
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
  return net::http::client::make(std::move(loop), std::move(config));
}

net::http::client_request registrar_message(const cluster_request& request) {
  net::http::client_request message{request.method, "/troupe/v1/" + request.path, {}, nullptr, request.timeout};
  message.fields.add("Accept", "application/json");
  if (!request.body.empty()) message.fields.add("Content-Type", "application/json");
  if (request.method != "GET") message.body = std::make_shared<const std::string>(request.body);
  return message;
}

error_or<cluster_response> registrar_result(net::http::client_result<net::http::client_response> response) {
  if (!response) return failure(response.error().message);
  return cluster_response{response->status, std::move(response->body)};
}

registrar_call_actor::behavior_type registrar_call(stateful<registrar_call_state, registrar_call_actor::base>* self,
                                                   const https_client_ptr& client, const cluster_request& request,
                                                   const std::shared_ptr<error_or<cluster_response>>& result) {
  return {[=](call_atom) -> caf::result<bool> {
            // The strong handle makes a shutdown wait, so that the callback never finds the actor system gone.
            client->send(registrar_message(request), [result, to = registrar_call_actor(self)](auto response) mutable {
              *result = registrar_result(std::move(response));
              actors::notify(std::exchange(to, registrar_call_actor()), close_atom::value);
            });
            return self->state.promise.emplace(self->make_promise<bool>());
          },
          [=](close_atom) {
            self->state.promise.value().deliver(true);
            self->quit();
          }};
}

struct https_client_closer {
  void operator()(net::http::client* client) const { client->close(); }
};

/// All actors share one I/O thread. Blocking callers do not use it, because their process may still fork.
const std::shared_ptr<net::http::loop>& registrar_loop() {
  static const auto loop = net::http::loop::start("client");
  return loop;
}

} // namespace

error_or<cluster_response> call_registrar(const cluster_request& request) {
  const auto loop = net::http::loop::start("client");
  const auto client = registrar_client_for(request, loop);
  if (!client) return failure(client.error());
  auto response = (*client)->call(registrar_message(request));
  (*client)->close();
  loop->stop();
  return registrar_result(std::move(response));
}

task<error_or<cluster_response>> send_over_https(actor_core* caller, cluster_request request) {
  if (caller == nullptr) co_return call_registrar(request);
  const auto client = registrar_client_for(request, registrar_loop());
  if (!client) co_return failure(client.error());
  // If the caller exits, this cancels the request, so that a shutdown does not wait for its timeout.
  const std::unique_ptr<net::http::client, https_client_closer> close_on_exit(client->get());
  const auto result = std::make_shared<error_or<cluster_response>>();
  const auto helper = caller->self().spawn(registrar_call, *client, request, result);
  const caf::timespan timeout = request.timeout + std::chrono::seconds(10);
  const auto done = co_await send_request(*caller, helper, timeout, call_atom::value).or_error();
  if (!done) co_return tl::make_unexpected(text_of(done.error()));
  co_return std::move(*result);
}

} // namespace troupe::actors::cluster
