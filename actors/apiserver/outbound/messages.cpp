#include "actors/apiserver/outbound/messages.hpp"
#include "actors/framework/base/error.hpp"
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

error_or<std::string> answer::success() const {
  constexpr std::size_t shown_max = 512;
  if (status == 0) return tl::unexpected(body);
  if (status / 100 == 2) return body;
  return failure(fmt::format("the server responded with status {}: {}", status, text::first_bytes(body, shown_max)));
}

task<answer> client::send_through(client via, call request) {
  if (!via.target_) co_return answer{0, "the server is starting"};
  const caf::timespan timeout = request.request.timeout + std::chrono::seconds(1);
  auto response =
      co_await send_request(*via.caller_, via.target_, timeout, call_atom::value, std::move(request)).or_error();
  if (!response) co_return answer{0, text_of(response.error())};
  co_return std::move(*response);
}

} // namespace troupe::actors::outbound
