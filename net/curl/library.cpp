#include "net/curl/library.hpp"
#include <stdexcept>

namespace troupe::net::curl {

error_or<> load_library() try {
  static const shared_library library("libcurl.so.4", {TROUPE_CURL_FUNCTIONS(TROUPE_BIND_IMPORT)});
  return {};
} catch (const std::runtime_error& thrown) {
  return troupe::failure(thrown.what());
}

} // namespace troupe::net::curl
