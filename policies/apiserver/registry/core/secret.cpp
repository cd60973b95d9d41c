#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/core/config_data.hpp"
#include "policies/text/base64.hpp"

namespace troupe::policies::kinds {

namespace {

void set_secret(json::object& body) {
  fill_blank(body, "type", "Opaque");
  auto* texts = object_in(body, "stringData");
  if (texts && !texts->empty()) {
    auto copy = *texts;
    if (auto* data = need_object(body, "data"))
      for (auto& text : copy)
        if (auto* value = text.value().if_string())
          (*data)[text.key()] = troupe::text::encode_base64({value->data(), value->size()});
  }
  body.erase("stringData");
}

/// A secret member that must hold a JSON object; the contents never reach an error text.
void check_json_member(report& out, const object_field& data, std::string_view key) {
  auto* member = data.document().if_contains(key);
  auto* text = member ? member->if_string() : nullptr;
  if (!text) return out.required(data.key(key));
  auto bytes = troupe::text::decode_base64({text->data(), text->size()});
  boost::system::error_code error;
  auto document = json::parse(bytes.value_or(std::string()), error);
  constexpr std::string_view redacted = "<secret contents redacted>";
  if (bytes && bytes->empty())
    out.invalid(data.key(key), redacted, "unexpected end of JSON input");
  else if (error)
    out.invalid(data.key(key), redacted, "invalid character in JSON input");
  else if (!document.is_object() && !document.is_null())
    out.invalid(data.key(key), redacted, "json: cannot unmarshal value into Go value of type map[string]interface {}");
}

void check_secret(report& out, const json::object& body) {
  const corev1::secret_field secret(body);
  const auto data = secret.data();
  std::size_t bytes = 0;
  for (const auto [key, value] : api::string_map(data.if_object())) {
    out.invalid(data.key(key), key, is_config_key(key));
    bytes += troupe::text::decoded_size(value);
  }
  if (bytes > bytes_max) out.too_long(data, bytes_max);
  const auto type = secret.type();
  if (type == "kubernetes.io/service-account-token") {
    constexpr std::string_view account = "kubernetes.io/service-account.name";
    if (corev1::secret(body).annotations()[account].empty()) out.required(annotations_at.key(account));
  } else if (type == "kubernetes.io/dockercfg") {
    check_json_member(out, data, ".dockercfg");
  } else if (type == "kubernetes.io/dockerconfigjson") {
    check_json_member(out, data, ".dockerconfigjson");
  } else if (type == "kubernetes.io/basic-auth") {
    if (!has(data, "username") && !has(data, "password"))
      for (auto key : {"username", "password"})
        out.required(data.key(key));
  } else if (type == "kubernetes.io/ssh-auth") {
    if (api::string_map(data.if_object())["ssh-privatekey"].empty()) out.required(data.key("ssh-privatekey"));
  } else if (type == "kubernetes.io/tls") {
    for (auto key : {"tls.crt", "tls.key"})
      if (!has(data, key)) out.required(data.key(key));
  }
}

void check_secret_update(report& out, const json::object& body, const json::object& old) {
  check_immutable(out, corev1::secret_field(body).type(), corev1::secret_field(old).type());
  check_frozen(out, body, old, {"data"});
}

std::string unusable_key_pair(const host_questions& host, const json::object& body) {
  if (!host.pair_complaint || corev1::secret_field(body).type() != "kubernetes.io/tls") return {};
  return host.pair_complaint(api::string_at(body, {"data", "tls.crt"}), api::string_at(body, {"data", "tls.key"}));
}

constexpr column secret_columns[] = {
    name_column,
    {"Type", "string", "", 0, "Type of the Secret, which determines its expected keys.",
     cell([](corev1::secret secret) { return secret.type(); })},
    {"Data", "string", "", 0, "Number of entries.",
     cell([](corev1::secret secret) { return std::ssize(secret.data()); })},
    age_column,
};

} // namespace

kind secret_kind() {
  return {.defaults = set_secret,
          .valid = {.always = check_secret, .update = check_secret_update},
          .advice_of_host = unusable_key_pair,
          .columns = table_columns<secret_columns>};
}

} // namespace troupe::policies::kinds
