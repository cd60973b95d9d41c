#pragma once
#include <string>
#include <string_view>

namespace troupe::net::certificates {

struct pod_key {
  std::string private_pem{}; ///< PKCS#8
  std::string request_der{}; ///< An empty PKCS#10 request, which proves possession of the key
};

/// `type` is the `keyType` of a `podCertificate` source. An RSA key can take seconds. Throws `std::runtime_error`.
[[nodiscard]] pod_key generate_pod_key(std::string_view type);

} // namespace troupe::net::certificates
