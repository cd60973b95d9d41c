#include "net/tls/openssl.hpp"

namespace troupe::net::tls {

namespace {

std::vector<std::string> entries(const X509_NAME* name, int kind) {
  std::vector<std::string> values;
  for (int at = X509_NAME_get_index_by_NID(name, kind, -1); at >= 0; at = X509_NAME_get_index_by_NID(name, kind, at)) {
    unsigned char* text = nullptr;
    const auto size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at)));
    if (size >= 0) values.emplace_back(reinterpret_cast<char*>(text), static_cast<std::size_t>(size));
    OPENSSL_free(text);
  }
  return values;
}

} // namespace

std::string take_error() {
  const auto code = ERR_get_error();
  ERR_clear_error();
  if (code == 0) return "unknown error";
  if (const auto* reason = ERR_reason_error_string(code)) return reason;
  return "error " + std::to_string(code);
}

bio_ptr reader(std::string_view text) { return bio_ptr(BIO_new_mem_buf(text.data(), static_cast<int>(text.size()))); }

bio_ptr writer() { return bio_ptr(BIO_new(BIO_s_mem())); }

std::string written(BIO* out) {
  char* data = nullptr;
  const auto size = BIO_get_mem_data(out, &data);
  return {data, static_cast<std::size_t>(size)};
}

std::string to_pem(X509* certificate) {
  const auto out = writer();
  return out && PEM_write_bio_X509(out.get(), certificate) == 1 ? written(out.get()) : std::string();
}

key_ptr parse_private_key(std::string_view pem) {
  // OpenSSL 3.0 sets up the decoders of all key types and formats for each key, unless it is given the type.
  if (pem.starts_with("-----BEGIN " PEM_STRING_ECPRIVATEKEY "-----")) {
    unsigned char* der = nullptr;
    long size = 0;
    if (PEM_bytes_read_bio(&der, &size, nullptr, PEM_STRING_ECPRIVATEKEY, reader(pem).get(), no_passphrase, nullptr)) {
      const unsigned char* position = der;
      key_ptr parsed(d2i_PrivateKey(EVP_PKEY_EC, nullptr, &position, size));
      OPENSSL_clear_free(der, static_cast<std::size_t>(size));
      if (parsed) return parsed;
    }
    ERR_clear_error();
  }
  return key_ptr(PEM_read_bio_PrivateKey(reader(pem).get(), nullptr, no_passphrase, nullptr));
}

std::string common_name_of(const X509_NAME* name) {
  const auto all = entries(name, NID_commonName);
  return all.empty() ? std::string() : all.back();
}

std::vector<std::string> organizations_of(const X509_NAME* name) { return entries(name, NID_organizationName); }

names_ptr alternative_names(X509* certificate) {
  return names_ptr(static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
}

std::vector<std::string> names_of_type(const names_ptr& names, int type) {
  std::vector<std::string> values;
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i)
    if (const auto* name = sk_GENERAL_NAME_value(names.get(), i); name->type == type)
      values.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.ia5)),
                          static_cast<std::size_t>(ASN1_STRING_length(name->d.ia5)));
  return values;
}

} // namespace troupe::net::tls
