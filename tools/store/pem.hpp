#pragma once
#include "net/etcd/client.hpp"
#include "net/etcd/server.hpp"
#include "policies/text/error.hpp"

/// PEM files of the command line. Errors are sentences.
namespace troupe::tools::store {

/// Nothing if no file is named. `client_ca` may be empty.
[[nodiscard]] error_or<std::optional<net::etcd::server_tls>>
read_server_tls(const std::string& certificate, const std::string& key, const std::string& client_ca);
/// `certificate` and `key` may both be empty.
[[nodiscard]] error_or<net::etcd::client_tls> read_client_tls(const std::string& ca, const std::string& certificate,
                                                              const std::string& key);

} // namespace troupe::tools::store
