#include "tools/store/pem.hpp"
#include "tools/options/text_file.hpp"
#include <initializer_list>

namespace troupe::tools::store {

namespace {

struct wanted {
  const std::string& path;
  std::string& to;
};

/// Reads the files that have a name.
error_or<> read_files(std::initializer_list<wanted> files) {
  for (auto& f : files) {
    if (f.path.empty()) continue;
    auto text = read_pem(f.path);
    if (!text) return failure("read " + text.error().message());
    f.to = std::move(*text);
  }
  return {};
}

} // namespace

error_or<std::optional<net::etcd::server_tls>> read_server_tls(const std::string& certificate, const std::string& key,
                                                               const std::string& client_ca) {
  if (certificate.empty() && key.empty() && client_ca.empty()) return std::nullopt;
  if (certificate.empty() || key.empty()) return failure("TLS requires both --cert and --key");
  net::etcd::server_tls out;
  auto ok = read_files({{certificate, out.certificate}, {key, out.key}, {client_ca, out.client_ca}});
  if (!ok) return tl::unexpected(ok.error());
  return out;
}

error_or<net::etcd::client_tls> read_client_tls(const std::string& ca, const std::string& certificate,
                                                const std::string& key) {
  if (certificate.empty() != key.empty()) return failure("--cert and --key must be used together");
  net::etcd::client_tls out;
  auto ok = read_files({{ca, out.ca}, {certificate, out.certificate}, {key, out.key}});
  if (!ok) return tl::unexpected(ok.error());
  return out;
}

} // namespace troupe::tools::store
