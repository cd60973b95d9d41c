#include "tools/client/endpoint.hpp"
#include "net/certificates/base64.hpp"
#include "net/http/target.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/documents/encoding.hpp"
#include "policies/api/documents/words.hpp"
#include <fmt/format.h>

namespace troupe::tools::bench {

namespace {

namespace json = api::json;
using failure = tl::unexpected<std::string>;
using text_result = tl::expected<std::string, std::string>;

std::string scalar(const json::object& from, const std::string& name) {
  return std::string(api::string_at(from, {name}));
}

struct parsed_kubeconfig {
  json::object root;
  std::string folder;
};

struct kubeconfig_entry {
  const json::object& value;
  const std::string& folder;
};

/// The member `inner` of the first entry of `list` with that name.
tl::expected<kubeconfig_entry, std::string> named(const std::vector<parsed_kubeconfig>& files, const char* list,
                                                  const char* inner, const std::string& name) {
  for (const auto& file : files)
    if (const auto* entries = api::array_at(file.root, {list}))
      for (const auto& each : *entries)
        if (const auto* entry = each.if_object(); entry && scalar(*entry, "name") == name)
          if (const auto* found = api::object_at(*entry, {inner})) return kubeconfig_entry{*found, file.folder};
  return failure(fmt::format("{} \"{}\" not found", inner, name));
}

struct source {
  const std::string& folder;
  const file_reader& read;

  text_result file(std::string path) const {
    if (!path.starts_with('/')) path = folder + "/" + path;
    return read(path);
  }
  /// `<name>-data` in base64, or the file `<name>`, or nothing.
  text_result credential(const json::object& from, const std::string& name) const {
    if (auto data = scalar(from, name + "-data"); !data.empty()) {
      auto bytes = net::certificates::base64_decode(data);
      if (!bytes) return failure(fmt::format("{}-data is not base64", name));
      return std::move(*bytes);
    }
    auto path = scalar(from, name);
    return path.empty() ? text_result(std::string()) : file(std::move(path));
  }
};

tl::expected<void, std::string> fill_user(endpoint& to, const json::object& user, const source& from) {
  if (user.contains("exec") || user.contains("auth-provider"))
    return failure("its user needs a credential plugin; use --token or a client certificate");
  auto certificate = from.credential(user, "client-certificate"), key = from.credential(user, "client-key");
  if (!certificate) return failure(certificate.error());
  if (!key) return failure(key.error());
  to.certificate_pem = std::move(*certificate);
  to.key_pem = std::move(*key);
  to.token = scalar(user, "token");
  if (auto path = scalar(user, "tokenFile"); to.token.empty() && !path.empty()) {
    auto token = from.file(std::move(path));
    if (!token) return failure(token.error());
    auto word = policies::documents::to_word(*token);
    if (!word) return failure(word.error().text("tokenFile"));
    to.token = std::move(*word);
  }
  return {};
}

tl::expected<endpoint, std::string> read_config(const std::vector<parsed_kubeconfig>& files, std::string context,
                                                const file_reader& read) {
  for (const auto& file : files)
    if (context.empty()) context = scalar(file.root, "current-context");
  if (context.empty()) return failure("it has no current-context");
  const auto where = named(files, "contexts", "context", context);
  if (!where) return failure(where.error());
  const auto cluster = named(files, "clusters", "cluster", scalar(where->value, "cluster"));
  if (!cluster) return failure(cluster.error());
  auto out = parse_server(scalar(cluster->value, "server"));
  if (!out) return out;
  out->server_name = scalar(cluster->value, "tls-server-name");
  out->verify = !policies::documents::read_truth(scalar(cluster->value, "insecure-skip-tls-verify")).value_or(false);
  auto ca = source{cluster->folder, read}.credential(cluster->value, "certificate-authority");
  if (!ca) return failure(ca.error());
  out->ca_pem = std::move(*ca);
  if (const auto name = scalar(where->value, "user"); !name.empty()) {
    const auto user = named(files, "users", "user", name);
    if (!user) return failure(user.error());
    if (auto ok = fill_user(*out, user->value, {user->folder, read}); !ok) return failure(ok.error());
  }
  return out;
}

} // namespace

std::string endpoint::authority() const {
  return host.find(':') == std::string::npos ? fmt::format("{}:{}", host, port) : fmt::format("[{}]:{}", host, port);
}

std::string endpoint::url() const { return fmt::format("{}://{}{}", tls ? "https" : "http", authority(), path); }

tl::expected<endpoint, std::string> parse_server(std::string_view url) {
  const auto parts = net::http::parse_url(url);
  if (!parts) return failure(fmt::format("\"{}\" is not an http or https URL", url));
  endpoint out;
  out.host = parts->host;
  out.port = parts->port;
  out.tls = parts->tls;
  out.path = parts->target.substr(0, parts->target.find('?'));
  while (out.path.ends_with('/'))
    out.path.pop_back();
  return out;
}

tl::expected<endpoint, std::string> parse_kubeconfig(const std::string& text, const std::string& context,
                                                     const std::string& folder, const file_reader& read) {
  return parse_kubeconfigs({{text, folder}}, context, read);
}

tl::expected<endpoint, std::string> parse_kubeconfigs(const std::vector<kubeconfig_source>& files,
                                                      const std::string& context, const file_reader& read) {
  std::vector<parsed_kubeconfig> parsed;
  for (const auto& file : files) {
    const auto document = policies::documents::document::read(file.text, {.as_written = true, .lenient = true});
    if (!document) return failure(document.error().text());
    if (document->value().is_null() && files.size() > 1) continue;
    const auto* root = document->value().if_object();
    if (!root) return failure("it is not a YAML mapping");
    parsed.push_back({*root, file.folder});
  }
  return read_config(parsed, context, read);
}

} // namespace troupe::tools::bench
