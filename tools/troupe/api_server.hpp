#pragma once
#include "actors/apiserver/pool.hpp"
#include "actors/cluster/assembly/config.hpp"
#include "net/http/server.hpp"
#include "tools/troupe/pki.hpp"
#include <memory>
#include <string>
#include <tl/expected.hpp>

namespace troupe::tools {

/// Listens for the API as `config` says and hands requests to `entry`. The error is a sentence.
[[nodiscard]] tl::expected<std::unique_ptr<net::http::server>, std::string>
serve_api(const actors::cluster::cluster_config& config, const pki& keys,
          std::shared_ptr<actors::apiserver::entrance> entry);

/// With which the API is spoken: `shown` to clients, and who has a certificate of `authority_pem` is known by it.
[[nodiscard]] tl::expected<net::tls::context, std::string> api_context(const net::certificates::credential& shown,
                                                                       const std::string& authority_pem);

/// The page of `/metrics`: the HTTP server and the actors of this process.
[[nodiscard]] std::string metrics_text(const net::http::server& server);

} // namespace troupe::tools
