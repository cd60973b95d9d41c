#include "policies/api/cli/client_config.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/manifests.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

TEST(KubectlPreferences, ReadsTheFirstKnownVersion) {
  const auto read = parse_preferences("apiVersion: kubectl.config.k8s.io/v9\nkind: Preference\n"
                                      "---\napiVersion: kubectl.config.k8s.io/v1alpha1\nkind: Preference\nextra: 1\n"
                                      "overrides: [{command: get, flags: [{name: output, default: wide}]}]\n");
  EXPECT_EQ(read.unknown_fields, words(1, "extra"));
  const auto options = view(read.content)["defaults"].item(0)["options"];
  const flag output{"output", 'o', flag_kind::text, ""};
  const std::vector<const flag*> known{&output};
  EXPECT_EQ(default_flags(options, {}, known, "get"), words(1, "--output=wide"));
  EXPECT_TRUE(default_flags(options, arguments(words(1, "-ojson"), known), known, "get").empty());
  EXPECT_THROW(std::ignore = default_flags(options, {}, {}, "get"), failure);
}

TEST(KubectlPreferences, RejectsInconsistentFiles) {
  for (const auto* wrong : {"aliases: [{name: a-b}]", "aliases: [{name: a}, {name: a}]", "credentialPluginPolicy: None",
                            "credentialPluginPolicy: Allowlist", "credentialPluginAllowlist: [{command: a}]"})
    EXPECT_THROW(validate_preferences(read_document(wrong)), failure) << wrong;
}

TEST(KubectlPreferences, ReplacesAnEntryOnlyWithOverwrite) {
  json::value preferences;
  arguments flags;
  flags.set("section", "defaults");
  flags.set("command", "get");
  set_preference(preferences, flags);
  flags.set("option", "--selector=a=b");
  EXPECT_THROW(set_preference(preferences, flags), failure);
  flags.set("overwrite", "true");
  set_preference(preferences, flags);
  EXPECT_EQ(view(preferences)["defaults"].text(),
            R"([{"command":"get","options":[{"default":"a=b","name":"selector"}]}])");
}

} // namespace
} // namespace troupe::policies::kubectl
