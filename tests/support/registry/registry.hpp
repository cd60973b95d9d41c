#pragma once
#include "net/http/message.hpp"
#include "net/process/fd.hpp"
#include "net/tls/context.hpp"
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace troupe::tests {

/// How a registry treats its clients.
struct manners {
  std::string user, password;        ///< wanted, by the name `Basic`; empty: everybody may read
  bool tokens = false;               ///< the same, but by tokens from its own `/token`
  int uses_of_token = 1000;          ///< then it is too old
  std::uint64_t cut_after = 0;       ///< bytes of each answer to a request for a blob; 0: it is whole
  int cuts = 0;                      ///< how many answers are cut
  int busy = 0;                      ///< so many requests for blobs are answered with 503
  bool ignores_ranges = false;       ///< sends blobs from their start
  std::chrono::milliseconds late{0}; ///< before the answer to a request for a blob
  std::string blobs_at;              ///< "http://host:port": where clients are sent for blobs
  std::string root = "/v2";
  /// Runs before each response, and may block. Returns a status to fail with, -1 to drop the connection, or 0.
  std::function<int()> on_request = nullptr;
};

/// A registry on a free port of the loopback interface, with one thread for each connection.
class registry {
public:
  explicit registry(manners how = {}, std::optional<net::tls::context> secure = std::nullopt);
  ~registry();

  [[nodiscard]] std::string address() const { return "127.0.0.1:" + std::to_string(port_); }
  [[nodiscard]] std::uint16_t port() const { return port_; }
  void behave(manners how);

  /// Answers the digest.
  std::string add_blob(const std::string& content);
  std::string add_manifest(const std::string& repository, const std::string& tag, const std::string& content,
                           const std::string& type = "application/vnd.oci.image.manifest.v1+json");
  /// An image of these layers, archives as they are or compressed; `plain`: the same unpacked, if they differ.
  std::string add_image(const std::string& repository, const std::string& tag, const std::vector<std::string>& layers,
                        const std::vector<std::string>& plain = {});

  /// "GET /v2/…" in their order.
  [[nodiscard]] std::vector<std::string> asked() const;
  [[nodiscard]] std::size_t count(const std::string& words) const;
  /// Of the last request.
  [[nodiscard]] std::string field(const std::string& name) const;

private:
  struct answer;
  void serve(net::process::fd client);
  answer answer_to(const std::string& method, const std::string& target, const net::http::headers& fields,
                   const std::string& body);
  answer blob(const std::string& digest, const net::http::headers& fields);
  bool may(const net::http::headers& fields, answer& refusal);

  mutable std::mutex mutex_;
  std::condition_variable ended_;
  bool ending_ = false;
  manners how_;
  std::optional<net::tls::context> secure_;
  std::map<std::string, std::string> blobs_;
  std::map<std::string, std::pair<std::string, std::string>> manifests_; ///< by "repository/tag": type and content
  std::vector<std::string> asked_;
  net::http::headers last_;
  int token_ = 0, token_uses_ = 0;
  std::uint16_t port_ = 0;
  net::process::fd listener_;
  std::vector<std::thread> threads_; ///< the first one accepts
};

} // namespace troupe::tests
