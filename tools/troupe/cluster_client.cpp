#include "tools/troupe/cluster_client.hpp"
#include "policies/api/json.hpp"
#include "policies/text/encoding.hpp"
#include "tools/client/api_client.hpp"
#include <fmt/format.h>

namespace troupe::tools {

namespace {

namespace json = api::json;

/// A name in the certificate of every API server of the cluster and of nothing else: addresses may change.
constexpr std::string_view server_name = "kubernetes";
constexpr std::size_t answer_max = 8 << 20;

json::object parsed(const std::string& text) {
  boost::system::error_code error;
  auto value = json::parse(text, error);
  return !error && value.is_object() ? std::move(value.get_object()) : json::object();
}

} // namespace

std::string cluster_answer::message() const {
  auto document = parsed(body);
  auto text = api::string_at(document, {"message"});
  constexpr std::size_t shown_max = 200;
  return text.empty() ? fmt::format("status {}: {}", code, text::first_bytes(body, shown_max)) : std::string(text);
}

tl::expected<cluster_answer, std::string> ask_cluster(const policies::joining::address& at, const trust& how,
                                                      const std::string& method, const std::string& path,
                                                      std::string body, std::chrono::milliseconds limit) {
  endpoint to{.host = at.host, .port = at.port, .tls = true, .server_name = std::string(server_name)};
  to.verify = !how.authority_pem.empty();
  to.ca_pem = how.authority_pem;
  to.response_bytes_max = answer_max;
  if (how.own) {
    to.certificate_pem = how.own->certificate_pem;
    to.key_pem = how.own->key.private_pem();
  }
  auto client = api_client::open(to, limit);
  if (!client) return tl::make_unexpected(client.error());
  auto answer = (*client)->send(method, "/troupe/v1/" + path, std::move(body));
  if (!answer) return tl::make_unexpected(answer.error().message);
  return cluster_answer{answer->status, std::move(answer->body)};
}

tl::expected<cluster_face, face_error> look_at(const policies::joining::address& at, const std::string& ca_hash,
                                               std::chrono::milliseconds limit) {
  auto answer = ask_cluster(at, {}, "GET", "ca", {}, limit);
  if (!answer) return tl::make_unexpected(face_error{false, answer.error()});
  if (answer->code == 503) return tl::make_unexpected(face_error{false, answer->message()});
  auto document = parsed(answer->body);
  cluster_face out;
  out.authority_pem = api::string_at(document, {"authority"});
  out.clock = api::int_at(document, {"clock"});
  out.program = api::string_at(document, {"program"});
  out.placement = api::bool_at(document, {"placement"});
  if (!answer->ok() || out.authority_pem.empty())
    return tl::make_unexpected(face_error{true, "the server at this address is not a troupe cluster"});
  auto hash = net::certificates::public_key_hash(out.authority_pem);
  if (!hash || *hash != ca_hash)
    return tl::make_unexpected(
        face_error{true, "it belongs to a different cluster: its CA does not match the join string"});
  return out;
}

} // namespace troupe::tools
