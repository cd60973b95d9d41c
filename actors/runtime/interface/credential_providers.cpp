#include "actors/runtime/interface/credential_providers.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/process/process.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <unistd.h>

namespace troupe::actors::runtime {

tl::expected<credential_providers, std::string> credential_providers::load(const std::string& file,
                                                                           const std::string& directory) {
  credential_providers out;
  if (file.empty()) return out;
  const auto content = files::read(file);
  if (!content) return tl::unexpected(std::string("the file cannot be read"));
  const auto document = policies::documents::read_object(*content);
  if (!document) return tl::unexpected(document.error());
  auto found = policies::oci::parse_credential_providers(*document);
  if (!found) return tl::unexpected(found.error());
  out.directory_ = directory;
  out.providers_ = std::move(*found);
  return out;
}

tl::expected<policies::oci::provider_answer, std::string>
credential_providers::call(const policies::oci::credential_provider& provider, const std::string& image,
                           api::time_point now) {
  for (const auto& scope : {image, image.substr(0, image.find('/')), std::string()})
    if (const auto known = cache_.find({provider.name, scope}); known != cache_.end()) return known->second.response;
  net::process::command invocation{.argv = {directory_ + "/" + provider.name}};
  invocation.argv.insert(invocation.argv.end(), provider.args.begin(), provider.args.end());
  for (auto** variable = ::environ; variable && *variable; ++variable)
    invocation.env.emplace_back(*variable);
  for (const auto& [variable, value] : provider.env) {
    const auto prefix = variable + "=";
    std::erase_if(invocation.env, [&](const auto& each) { return each.starts_with(prefix); });
    invocation.env.push_back(prefix + value);
  }
  const auto input = policies::oci::provider_request(provider, image);
  invocation.input = input;
  invocation.limit = std::chrono::minutes(1);
  const auto done = net::process::run(invocation);
  if (done.timed_out) return tl::unexpected(std::string("the credential provider timed out"));
  if (!done.ok())
    return tl::unexpected(fmt::format("exit code {}: {}", done.code, text::trim(text::first_bytes(done.err, 500))));
  auto response = policies::oci::parse_provider_answer(provider, image, done.out);
  if (response && response->cache_seconds > 0)
    cache_[{provider.name, response->valid_for}] = {*response, now + std::chrono::seconds(response->cache_seconds)};
  return response;
}

void credential_providers::add_logins(const std::string& image, api::time_point now, node_logins& to) {
  std::erase_if(cache_, [&](const auto& each) { return each.second.expiry <= now; });
  for (const auto& provider : providers_) {
    if (!policies::oci::knows_image(provider, image)) continue;
    if (const auto response = call(provider, image, now))
      to.logins.insert(to.logins.end(), response->logins.begin(), response->logins.end());
    else
      to.errors[provider.name] = fmt::format("image {}: {}", image, response.error());
  }
}

} // namespace troupe::actors::runtime
