#include "tools/client/endpoint.hpp"
#include "net/http/target.hpp"
#include "policies/text/ip.hpp"
#include "tools/client/access.hpp"
#include "tools/options/text_file.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::tools {

namespace {

error_or<endpoint> resolve_flags(const server_options& from) {
  auto out = parse_server(from.server);
  if (!out) return out;
  out->verify = !from.insecure;
  for (auto [to, path] :
       {std::pair{&out->ca_pem, &from.ca}, {&out->certificate_pem, &from.certificate}, {&out->key_pem, &from.key}}) {
    if (path->empty()) continue;
    auto text = read_pem(*path);
    if (!text) return tl::unexpected(text.error());
    *to = std::move(*text);
  }
  if (out->certificate_pem.empty() != out->key_pem.empty())
    return troupe::failure("--client-cert and --client-key must be used together");
  return out;
}

void require_context_entries(kubectl::view config, const std::string& name) {
  const auto context = config["contexts"].item_with("name", name);
  if (!context) kubectl::fail("context \"{}\" not found", name);
  for (const std::string part : {"cluster", "user"}) {
    const auto entry = context["context"][part].text();
    if (!entry.empty() && !config[part + "s"].item_with("name", entry))
      kubectl::fail("{} \"{}\" not found", part, entry);
  }
}

/// Throws a `kubectl::failure`.
endpoint resolve_kubeconfig(const server_options& from) {
  kubectl::arguments flags;
  flags.set("kubeconfig", from.kubeconfig);
  flags.set("context", from.context);
  if (!from.token.empty()) flags.set("token", from.token);
  const auto files = kubectl::read_configs(flags, from.last_resort);
  const auto config = kubectl::merge_configs(files, true);
  const auto name = kubectl::or_else(from.context, kubectl::view(config)["current-context"].text());
  if (!name.empty()) require_context_entries(config, name);
  auto context = kubectl::choose_context(config, flags);
  if (from.kubeconfig.empty()) kubectl::complete_from_pod(context);
  if (context.cluster.is_null()) {
    constexpr std::string_view hint = "select a cluster with --kubeconfig";
    // A file in a directory that the user cannot enter also looks missing, so the reason comes from the system.
    if (!files.empty() && std::ranges::none_of(files, kubectl::path_exists, &kubectl::config_file::path))
      if (const auto bytes = read_bytes(files.front().path); !bytes)
        kubectl::fail("cannot read {}; {}", bytes.error().message(), hint);
    kubectl::fail("the kubeconfig has no current-context with a cluster; {}", hint);
  }
  if (!from.credential_plugins && kubectl::view(context.user)["exec"])
    kubectl::fail("its user needs a credential plugin; use a token or a client certificate");
  auto out = kubectl::endpoint_of(context);
  out.context = name;
  return out;
}

} // namespace

std::string endpoint::authority() const {
  return text::join_host_port(host, port);
}

std::string endpoint::url() const { return fmt::format("{}://{}{}", tls ? "https" : "http", authority(), path); }

net::http::headers endpoint::user_headers() const {
  auto out = extra_headers;
  if (!token.empty()) out.set("Authorization", "Bearer " + token);
  return out;
}

error_or<net::http::client_config> endpoint::http_config() const {
  constexpr std::size_t connections_max = 1024; // Every watch and every log stream needs its own connection.
  net::http::client_config out{host, port, std::nullopt, server_name, connections_max, response_bytes_max};
  if (!tls) return out;
  auto context = net::tls::context::client({ca_pem, certificate_pem, key_pem, verify, {"http/1.1"}, any_name});
  if (!context) return tl::unexpected(context.error());
  out.tls = std::move(*context);
  return out;
}

error_or<endpoint> parse_server(std::string_view url) {
  const auto parts = net::http::parse_url(url);
  if (!parts) return tl::unexpected(fmt::format("\"{}\" is not an http or https URL", url));
  endpoint out{.server = std::string(url), .host = parts->host, .port = parts->port, .tls = parts->tls};
  out.path = parts->target.substr(0, parts->target.find('?'));
  while (out.path.ends_with('/'))
    out.path.pop_back();
  return out;
}

error_or<endpoint> resolve(const server_options& from) {
  try {
    auto out = from.server.empty() ? resolve_kubeconfig(from) : resolve_flags(from);
    // Unlike a token in a kubeconfig, an explicit token is also sent over plain HTTP.
    if (out && !from.token.empty()) out->token = from.token;
    return out;
  } catch (const kubectl::failure& error) {
    return tl::unexpected(error.message);
  }
}

} // namespace troupe::tools
