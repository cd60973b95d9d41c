#include "net/tls/system_authorities.hpp"
#include "net/process/programs.hpp"
#include <cstdlib>
#include <unistd.h>

namespace troupe::net::tls {

std::string system_authorities_file(const std::string& root) {
  if (const char* named = std::getenv("SSL_CERT_FILE"); named != nullptr && *named != '\0') return named;
  for (const char* usual : {"/etc/ssl/certs/ca-certificates.crt",                // Debian, Ubuntu, Alpine, Arch, NixOS
                            "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", // RHEL, Fedora
                            "/etc/pki/tls/certs/ca-bundle.crt",                  // Amazon Linux, Photon OS
                            "/etc/ssl/ca-bundle.pem",                            // SUSE
                            "/etc/ssl/cert.pem"})                                // OpenWrt, Void
    if (auto path = root + usual; ::access(path.c_str(), F_OK) == 0) return path;
  return std::getenv("SSL_CERT_DIR") != nullptr ? "" : process::bundled("share/ca-certificates.crt");
}

} // namespace troupe::net::tls
