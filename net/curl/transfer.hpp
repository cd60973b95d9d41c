#pragma once
#include "net/curl/library.hpp"
#include "net/curl/request.hpp"
#include "net/tls/context.hpp"
#include <array>
#include <limits>
#include <optional>

namespace troupe::net::curl {

using multi_handle = std::unique_ptr<CURLM, decltype(curl_multi_cleanup)>;
/// Requires `load_library`. Initializes libcurl on first use. Throws std::bad_alloc if that or an allocation fails.
[[nodiscard]] multi_handle make_multi(long idle_connections_max);

/// One request on a multi handle, which the owner drives. Redirects are not followed. Destroying an unfinished transfer
/// aborts it.
///
/// libcurl does not see the TLS settings in `trust`, so it would reuse a connection that was verified with other
/// settings. All transfers that share a connection cache must therefore have the same `trust`.
class transfer {
public:
  /// `cache` holds the connections; if it is null, `multi` does.
  transfer(CURLM* multi, CURLSH* cache, request what, tls::context trust,
           std::size_t body_max = std::numeric_limits<std::size_t>::max());
  ~transfer();
  transfer(const transfer&) = delete;
  transfer& operator=(const transfer&) = delete;

  /// Sets `outcome` in every transfer of `multi` that has ended. Call this after curl_multi_perform.
  static void collect_outcomes(CURLM* multi);
  [[nodiscard]] const request& sent() const noexcept { return request_; }

  std::optional<response_head> head;   ///< of the final response, once it is complete
  std::string body;                    ///< Received bytes are appended; the owner may remove them.
  std::optional<result<void>> outcome; ///< A success implies `head`.
  std::uint64_t streamed = 0;          ///< Bytes that were read from the request's `stream`

private:
  CURLcode configure(CURLSH* cache);
  CURLcode configure_content();
  CURLcode add_headers();
  [[nodiscard]] error error_for(CURLcode code) const;
  [[nodiscard]] long info(CURLINFO which) const;
  static std::size_t on_header(char* line, std::size_t, std::size_t size, void* self) noexcept;
  static std::size_t on_body(char* bytes, std::size_t, std::size_t size, void* self) noexcept;
  static std::size_t on_upload(char* to, std::size_t, std::size_t size, void* self) noexcept;
  static curl_socket_t on_socket(void* self, curlsocktype, curl_sockaddr* address) noexcept;

  CURLM* multi_;
  request request_;
  tls::context trust_;
  std::size_t body_max_, head_bytes_ = 0;
  std::string proxy_, upload_error_;
  http::headers received_;        ///< of a head that is not complete yet
  std::array<char, 80> dialed_{}; ///< the last address, as "127.0.0.1:443"
  std::array<char, CURL_ERROR_SIZE> detail_{};
  std::unique_ptr<curl_slist, decltype(curl_slist_free_all)> fields_{nullptr, curl_slist_free_all};
  std::unique_ptr<CURL, decltype(curl_easy_cleanup)> easy_{curl_easy_init(), curl_easy_cleanup};
};

} // namespace troupe::net::curl
