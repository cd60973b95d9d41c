#include "policies/diagnostics/inspector/redact.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <re2/re2.h>

namespace troupe::policies::inspection {

namespace {

constexpr std::string_view hidden = "(redacted)";

/// "privateKeyPem", "private_key_pem" and "private-key-pem" in small letters: "privatekeypem".
std::string flat(std::string_view name) {
  std::string out;
  for (unsigned char c : name)
    if (text::is_alnum(c)) out += text::to_lower(c);
  return out;
}

bool names_a_secret(std::string_view name) {
  constexpr std::array<std::string_view, 12> marks{
    "privatekey",  "keypem",     "token",         "password",     "passphrase", "secretvalue",
    "credential",  "secretkey",  "authorization", "clientsecret", "apikey",     "lastappliedconfiguration"};
  auto text = flat(name);
  return text == "secret" ||
         std::any_of(marks.begin(), marks.end(), [&](auto m) { return text.find(m) != std::string::npos; });
}

} // namespace

std::string redact_log_message(std::string message) {
  // The group of each pattern is the text that stays before the credential.
  static const RE2 keys(R"((?s)()-----BEGIN [A-Z ]*PRIVATE KEY.*)");
  static const RE2 tokens(R"(()(?:troupe\d+\.eyJ[\w-]*|eyJ[\w-]{8,}[\w.-]*|\b[a-z0-9]{6}\.[a-z0-9]{16}\b))");
  static const RE2 headers(R"((?i)(\bbearer |authorization\W+basic )[\w.~+/=-]{8,})");
  static const RE2 fields(
      R"re((?i)((?:token|password|passphrase|secret|credentials?|authorization|signature|\bsig|)re"
      R"re((?:api|access|secret|private)[_-]?key)(?:=|\\?": ?))(?:\\?"(?:\\.|[^"])*"?|[^\s&"]+))re");
  static const RE2 url_users(R"(://[^/\s"]+@)");
  const std::string replacement(hidden);
  for (const auto* pattern : {&keys, &tokens, &headers, &fields})
    RE2::GlobalReplace(&message, *pattern, "\\1" + replacement);
  RE2::GlobalReplace(&message, url_users, "://" + replacement + "@");
  return message;
}

void redact(api::json::value& v) {
  if (auto* all = v.if_array()) {
    for (auto& each : *all) redact(each);
    return;
  }
  auto* o = v.if_object();
  if (!o) return;
  bool is_secret = api::string_at(*o, {"kind"}) == "Secret";
  for (auto& m : *o) {
    bool content = is_secret && (m.key() == "data" || m.key() == "stringData");
    if (content && m.value().is_object()) {
      for (auto& item : m.value().get_object()) item.value() = hidden;
    } else if ((content || names_a_secret(m.key())) && !m.value().is_bool() && !m.value().is_null() &&
               !m.value().is_number()) {
      m.value() = hidden;
    } else {
      redact(m.value());
    }
  }
}

} // namespace troupe::policies::inspection
