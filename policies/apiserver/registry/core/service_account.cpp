#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

namespace {

/// Secrets are referred to by name only.
void strip_references(json::object& body) {
  if (auto* secrets = array_in(body, "secrets"))
    for (auto& secret : *secrets) {
      const auto name = api::string_at(secret, {"name"});
      secret = name.empty() ? json::object() : json::object{{"name", name}};
    }
}

void create_service_account(json::object& body, const context&) { strip_references(body); }

void update_service_account(std::string_view, json::object& body, const json::object&, const context&) {
  strip_references(body);
}

void warn_service_account(texts& out, const change& c) {
  constexpr std::string_view key = "kubernetes.io/enforce-mountable-secrets";
  auto* before = c.old ? api::object_at(*c.old, {"metadata", "annotations"}) : nullptr;
  if (c.annotated(key) && !(before && before->contains(key)))
    say(out, annotations_at.key(key),
        "deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets");
}

} // namespace

kind service_account_kind() {
  return {.prepare = {.create = create_service_account, .update = update_service_account},
          .warn = warn_service_account,
          .columns = table_columns<name_and_age>};
}

} // namespace troupe::policies::kinds
