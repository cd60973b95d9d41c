#include "actors/runtime/interface/credential_providers.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/process/process.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/runtime/interface/provider_backoff.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace {

constexpr std::size_t provider_cache_bytes_max = std::size_t{4} << 20;

/// A provider's error output becomes a health problem, which must not show the token.
std::string without_token(const std::string& output, const policies::oci::provider_token* sent) {
  return !sent || sent->token.empty() ? output : text::replace_all(output, sent->token, "[redacted]");
}

} // namespace

error_or<credential_providers> credential_providers::load(const std::string& file, const std::string& directory) {
  if (file.empty()) return credential_providers();
  const auto content = files::read(file);
  if (!content) return failure("the file cannot be read");
  const auto document = policies::documents::read_object(*content);
  if (!document) return tl::unexpected(document.error());
  auto found = policies::oci::parse_credential_providers(*document);
  if (!found) return tl::unexpected(found.error());
  return credential_providers(std::move(*found), directory);
}

error_or<policies::oci::provider_answer> credential_providers::call(const policies::oci::credential_provider& provider,
                                                                    const std::string& image, api::time_point now,
                                                                    const policies::oci::pull_account& account) {
  const auto* sent = policies::oci::token_for(provider, account);
  const auto owner = policies::oci::cache_owner(provider, account);
  for (const auto& scope : {image, image.substr(0, image.find('/')), std::string()})
    if (const auto known = cache_.find({provider.name, scope, owner}); known != cache_.end())
      return known->second.response;
  if (policies::oci::is_provider_in_backoff(backoff_until_[provider.name], now))
    return failure("the credential provider timed out for an earlier pull");
  net::process::command invocation{.argv = {directory_ + "/" + provider.name}};
  invocation.argv.append(text::command_line::trusted(provider.args));
  for (auto** variable = ::environ; variable && *variable; ++variable)
    invocation.env.emplace_back(*variable);
  for (const auto& [variable, value] : provider.env) {
    const auto prefix = variable + "=";
    std::erase_if(invocation.env, [&](const auto& each) { return each.starts_with(prefix); });
    invocation.env.push_back(prefix + value);
  }
  const auto input = policies::oci::provider_request(provider, image, sent);
  invocation.input = input;
  invocation.limit = policies::oci::provider_timeout;
  invocation.kills_group = true;
  const auto done = net::process::run(invocation);
  if (done.timed_out) {
    backoff_until_[provider.name] = policies::oci::provider_backoff_end(now);
    return failure("the credential provider timed out");
  }
  if (done.code < 0) return failure("the credential provider did not start: " + done.err);
  if (!done.ok()) {
    const auto output = text::escape_controls(without_token(done.err, sent));
    return failure(fmt::format("exit code {}: {}", done.code, text::trim(text::first_bytes(output, 500))));
  }
  auto response = policies::oci::parse_provider_answer(provider, image, done.out, sent);
  if (!response) return response;
  if (sent)
    for (auto& login : response->logins)
      login.source = account_source;
  if (response->cache_seconds > 0)
    store({provider.name, response->valid_for, owner},
          {*response, now + std::chrono::seconds(response->cache_seconds),
           sizeof(cache_key) + sizeof(cache_entry) + image.size() + owner.size() + done.out.size()});
  return response;
}

void credential_providers::store(const cache_key& key, cache_entry entry) {
  if (entry.bytes > provider_cache_bytes_max) return;
  auto total = entry.bytes;
  for (const auto& each : cache_)
    total += each.second.bytes;
  while (total > provider_cache_bytes_max) {
    const auto first = std::ranges::min_element(cache_, {}, [](const auto& each) { return each.second.expiry; });
    total -= first->second.bytes;
    cache_.erase(first);
  }
  cache_[key] = std::move(entry);
}

void credential_providers::add_logins(const std::string& image, api::time_point now, node_logins& to,
                                      const policies::oci::pull_account& account) {
  std::erase_if(cache_, [&](const auto& each) { return each.second.expiry <= now; });
  for (const auto& provider : providers_) {
    if (!policies::oci::knows_image(provider, image) || !policies::oci::serves_account(provider, account)) continue;
    if (const auto response = call(provider, image, now, account))
      to.logins.insert(to.logins.end(), response->logins.begin(), response->logins.end());
    else
      to.errors[provider.name] = fmt::format("image {}: {}", image, response.error());
  }
}

} // namespace troupe::actors::runtime
