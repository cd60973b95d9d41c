#pragma once
#include <string>

namespace troupe::net::tls {

/// Returns the file with the CA certificates that this host trusts: SSL_CERT_FILE, or else the file of its
/// distribution. A host without one gets the release bundle's file, unless SSL_CERT_DIR is set. The result may be
/// empty. Tests pass the directory that stands in for the host's root.
[[nodiscard]] std::string system_authorities_file(const std::string& root = {});

} // namespace troupe::net::tls
