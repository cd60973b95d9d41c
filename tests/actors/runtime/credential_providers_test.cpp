#include "actors/runtime/interface/credential_providers.hpp"
#include "actors/runtime/interface/files.hpp"
#include <filesystem>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::actors::runtime {
namespace {

credential_providers shell_provider(const std::string& script) {
  const auto file = std::filesystem::temp_directory_path() / ("troupe-providers-" + std::to_string(::getpid()));
  const std::string config = R"({"apiVersion":"kubelet.config.k8s.io/v1","kind":"CredentialProviderConfig","providers":[
      {"name":"sh","apiVersion":"credentialprovider.kubelet.k8s.io/v1","matchImages":["reg.test"],
       "tokenAttributes":{"serviceAccountTokenAudience":"a","cacheType":"ServiceAccount","requireServiceAccount":true},
       "defaultCacheDuration":"1h","args":["-c",)";
  EXPECT_TRUE(files::write(file, config + api::json::serialize(api::json::value(script)) + "]}]}"));
  auto loaded = credential_providers::load(file, "/bin");
  std::filesystem::remove(file);
  return loaded.value();
}

node_logins logins_of_account(credential_providers& providers, int number) {
  policies::oci::pull_account account{"red", "app", std::to_string(number)};
  account.tokens["sh"].token = "secret-jwt";
  node_logins out;
  providers.add_logins("reg.test/app", api::time_point() + std::chrono::seconds(number), out, account);
  return out;
}

TEST(provider_cache, is_bounded_and_separates_service_accounts) {
  // Each response has 500 kB, and the process ID as its password.
  auto providers = shell_provider(R"(cat >/dev/null; printf '{"kind":"CredentialProviderResponse",
      "cacheKeyType":"Global","auth":{"reg.test":{"username":"%500000s","password":"%s"}}}' u $$)");
  const auto password = [&](int number) { return logins_of_account(providers, number).logins.at(0).password; };
  const auto first = password(0);
  EXPECT_EQ(password(0), first);
  for (int number = 1; number < 10; ++number)
    EXPECT_NE(password(number), first);
  EXPECT_EQ(providers.cached(), 8U);
  EXPECT_NE(password(0), first);
  EXPECT_EQ(logins_of_account(providers, 0).logins.at(0).source, credential_providers::account_source);
}

TEST(provider_errors, do_not_show_the_token) {
  auto providers = shell_provider("cat >&2; exit 1");
  EXPECT_TRUE(logins_of_account(providers, 0).errors.at("sh").ends_with(R"("serviceAccountToken":"[redacted]"})"));
}

} // namespace
} // namespace troupe::actors::runtime
