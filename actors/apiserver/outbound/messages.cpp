#include "actors/apiserver/outbound/messages.hpp"
#include "policies/text/encoding.hpp"
#include <fmt/format.h>

namespace troupe::actors::outbound {

call review(policies::routing::destination to, std::string body, std::chrono::seconds timeout) {
  return {std::move(to),
          {.method = "POST",
           .target = fmt::format("?timeout={}s", timeout.count()),
           .fields = {{"Content-Type", "application/json"},
                      {"Accept", "application/json, */*"},
                      {"User-Agent", "kube-apiserver-admission"}},
           .body = std::make_shared<const std::string>(std::move(body)),
           .timeout = timeout}};
}

tl::expected<std::string, std::string> answer::success() const {
  constexpr std::size_t shown_max = 512;
  if (status == 0) return tl::unexpected(body);
  if (status / 100 == 2) return body;
  return tl::unexpected(
      fmt::format("the server responded with status {}: {}", status, text::first_bytes(body, shown_max)));
}

} // namespace troupe::actors::outbound
