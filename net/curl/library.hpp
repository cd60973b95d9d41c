#pragma once
#include "net/process/shared_library.hpp"
#include <curl/curl.h>

// clang-format off
#define TROUPE_CURL_FUNCTIONS(F) \
  F(curl_easy_cleanup) F(curl_easy_getinfo) F(curl_easy_init) F(curl_easy_setopt) F(curl_easy_strerror) F(curl_free) \
  F(curl_global_init) F(curl_multi_add_handle) F(curl_multi_cleanup) F(curl_multi_info_read) F(curl_multi_init) \
  F(curl_multi_perform) F(curl_multi_poll) F(curl_multi_remove_handle) F(curl_multi_setopt) F(curl_multi_strerror) \
  F(curl_multi_wakeup) F(curl_share_cleanup) F(curl_share_init) F(curl_share_setopt) F(curl_slist_append) \
  F(curl_slist_free_all) F(curl_url) F(curl_url_cleanup) F(curl_url_get) F(curl_url_set)
// clang-format on

namespace troupe::net::curl {

TROUPE_CURL_FUNCTIONS(TROUPE_DECLARE_IMPORT)

/// This must succeed before any of the functions above is called. It is thread-safe, and cheap after the first time.
[[nodiscard]] error_or<> load_library();

} // namespace troupe::net::curl
