#pragma once
#include "policies/api/object.hpp"
#include "policies/api/time.hpp"
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Bootstrap tokens, "<id>.<secret>", and the Secrets in kube-system that define them.
namespace troupe::policies::authentication {

struct bootstrap_token {
  std::string id, secret;
  [[nodiscard]] std::string secret_name() const { return "bootstrap-token-" + id; }
};

/// Returns nothing unless `text` has the form [a-z0-9]{6}.[a-z0-9]{16}.
[[nodiscard]] std::optional<bootstrap_token> parse_bootstrap_token(std::string_view text);

/// Returns the token that a Secret defines, if it is valid at `now` and allows `usage`: "authentication" or "signing".
[[nodiscard]] std::optional<bootstrap_token> token_in(const api::object& secret, std::string_view usage,
                                                      api::time_point now);

struct bootstrap_user {
  std::string name;
  std::vector<std::string> groups;
};

/// Returns the user that presented `token`, or nothing if the Secret does not match it.
[[nodiscard]] std::optional<bootstrap_user> bootstrap_user_of(const bootstrap_token& token, const api::object& secret,
                                                              api::time_point now);

} // namespace troupe::policies::authentication
