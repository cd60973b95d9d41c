#include "net/haproxy/options.hpp"
#include "net/haproxy/frontends.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <string_view>

namespace troupe::net::haproxy {

/// Lua actions for the two kinds of authentication that HAProxy lacks. They only set variables, so a request is denied
/// if an action fails.
inline constexpr std::string_view auth_script = R"lua(
-- Returns the 16 bytes of Apache's MD5 password hash, in the alphabet and the byte order of crypt(3).
local function apr1(txn, password, salt)
  local function md5(text) return txn.c:digest(text, "md5") end
  local filler = md5(password .. salt .. password):rep(#password // 16 + 1):sub(1, #password)
  local text = password .. "$apr1$" .. salt .. filler
  local bits = #password
  while bits > 0 do
    text = text .. (bits & 1 == 1 and "\0" or password:sub(1, 1))
    bits = bits >> 1
  end
  local sum = md5(text)
  for i = 0, 999 do
    local middle = (i % 3 > 0 and salt or "") .. (i % 7 > 0 and password or "")
    sum = md5(i % 2 == 1 and password .. middle .. sum or sum .. middle .. password)
  end
  local alphabet, out = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz", ""
  for _, group in ipairs({{1, 7, 13}, {2, 8, 14}, {3, 9, 15}, {4, 10, 16}, {5, 11, 6}, {12}}) do
    local value = 0
    for _, at in ipairs(group) do value = value << 8 | sum:byte(at) end
    for _ = 0, #group do
      out = out .. alphabet:sub((value & 63) + 1, (value & 63) + 1)
      value = value >> 6
    end
  end
  return out
end

core.register_action("check_password", {"http-req"}, function(txn)
  local hash, password = txn:get_var("txn.hash"), txn.f:http_auth_pass()
  if not hash or not password or #password > 256 then return end
  local salt, computed = hash:match("^%$apr1%$([^$]*)%$"), "{PLAIN}" .. password
  if salt then computed = "$apr1$" .. salt .. "$" .. apr1(txn, password, salt) end
  if hash:sub(1, 5) == "{SHA}" then computed = "{SHA}" .. txn.c:base64(txn.c:digest(password, "sha1")) end
  -- Comparing digests reveals nothing about the position of the first difference.
  if txn.c:digest(computed, "sha256") == txn.c:digest(hash, "sha256") then txn:set_var("txn.user_ok", 1) end
end)

local not_forwarded = {connection = true, ["content-length"] = true, ["transfer-encoding"] = true, expect = true,
                       te = true, upgrade = true, ["x-original-uri"] = true}

-- Sends the request's headers to the frontend "auth", which forwards them to the authentication server.
core.register_action("ask_auth_server", {"http-req"}, function(txn, method, backend, copied)
  local function var(name) return txn:get_var("txn." .. name) or "" end
  local own = {host = var("auth_host"), connection = "close", ["x-troupe-backend"] = backend,
               ["x-original-url"] = var("proto") .. "://" .. var("authority") .. var("uri"),
               ["x-original-method"] = txn.sf:method(), ["x-auth-request-redirect"] = var("auth_redirect"),
               ["x-sent-from"] = "nginx-ingress-controller"}
  local family = txn.sf:src():find(":") and "TCP6" or "TCP4"
  -- The client of a trusted proxy may have another IP family than the connection.
  local destination = family == "TCP6" and "::" or "0.0.0.0"
  local lines = {("PROXY %s %s %s 1 %d"):format(family, txn.sf:src(), destination, txn.f:dst_port()),
                 method .. " " .. var("auth_path"):gsub("[%c ]", "") .. " HTTP/1.1", "x-original-uri: " .. var("uri")}
  for name, value in pairs(own) do lines[#lines + 1] = name .. ": " .. value end
  for name, values in pairs(txn.http:req_get_headers()) do
    if not own[name] and not not_forwarded[name] then
      for i = 0, #values do lines[#lines + 1] = name .. ": " .. values[i] end
    end
  end
  local socket = core.tcp()
  socket:settimeout(60)
  if not socket:connect("unix@/auth") or not socket:send(table.concat(lines, "\r\n") .. "\r\n\r\n") then return end
  local status, headers, cookies = tonumber((socket:receive("*l") or ""):match("^HTTP/1%.%d (%d+)")), {}, 0
  while true do
    local line = socket:receive("*l")
    if not line then return socket:close() end
    local name, value = line:match("^([^:]+):%s*(.*)")
    if not name then break end
    name = name:lower()
    headers[name] = headers[name] and headers[name] .. ", " .. value or value
    if name == "set-cookie" and cookies < 4 then
      cookies = cookies + 1
      txn:set_var("txn.auth_cookie" .. cookies, value)
    end
  end
  socket:close()
  local count = 0
  for name in copied:gmatch("[^,]+") do
    count = count + 1
    if headers[name] then txn:set_var("txn.auth_header" .. count, headers[name]) end
  end
  if headers["www-authenticate"] then txn:set_var("txn.auth_challenge", headers["www-authenticate"]) end
  if status then txn:set_var("txn.auth_status", status) end
end, 3)
)lua";

namespace {

namespace model = policies::http_routes;

std::string redirect_line(std::int64_t status, const model::text_template& location, std::string_view condition = {}) {
  return fmt::format("  http-request redirect code {} location {}{}\n", status, template_format(location), condition);
}

/// Without a hop limit, one request for a URL that leads back to the proxy would use up all connections.
constexpr std::string_view hop_limit_rule = "  http-request return status 508 if { req.hdr_cnt(x-troupe-hop) ge 4 }\n";

/// `needed` is a condition, or empty if every request needs authentication.
std::string external_auth_lines(const model::external_auth& auth, const std::string& needed) {
  // An authentication URL that is itself protected would call itself without end.
  std::string out = "  http-request deny deny_status 500 if { fe_name -m str auth }\n", copied, copy_lines;
  out += hop_limit_rule;
  for (int count = 0; const auto& header : auth.response_headers) {
    if (!model::is_field_name(header)) continue;
    copied += text::lower(header) + ',';
    copy_lines += fmt::format("  http-request del-header {0}\n  http-request set-header {0} %[var(txn.auth_header{1})]"
                              " if {{ var(txn.auth_header{1}) -m found }}\n",
                              header, ++count);
  }
  out += fmt::format("  http-request set-var-fmt(txn.auth_host) {}\n  http-request set-var-fmt(txn.auth_path) {}\n"
                     "  http-request set-var-fmt(txn.auth_redirect) {}\n"
                     "  http-request lua.ask_auth_server {} {} {} if TRUE{}\n",
                     template_format(auth.host), template_format(auth.path), template_format(auth.redirect_header),
                     model::is_field_name(auth.method) ? auth.method : "GET",
                     auth.backend.empty() ? "routes" : backend_name(auth.backend), escaped_word(copied + ','), needed);
  constexpr std::string_view unauthorized = " if { var(txn.auth_status) -m int eq 401 }";
  if (!auth.sign_in.empty()) out += redirect_line(302, auth.sign_in, unauthorized);
  out += fmt::format("  http-request return status 401{}\n"
                     "  http-request deny if {{ var(txn.auth_status) -m int eq 403 }}\n"
                     "  http-request deny deny_status 500 if !{{ var(txn.auth_status) -m int 200:299 }}{}\n"
                     "  http-after-response set-header WWW-Authenticate %[var(txn.auth_challenge)]{}"
                     " {{ var(txn.auth_challenge) -m found }}\n",
                     unauthorized, needed, unauthorized);
  for (int i = 1; i <= 4; ++i)
    out += fmt::format("  http-after-response add-header Set-Cookie %[var(txn.auth_cookie{0})]"
                       " if {{ var(txn.auth_cookie{0}) -m found }}{1}\n",
                       i, auth.always_set_cookie ? "" : " { status lt 400 }");
  return out + copy_lines;
}

/// The capture groups are read through the query, separated by '?', which a path cannot contain.
std::string rewrite_lines(const model::rewrite_rule& rule) {
  std::string groups;
  bool has_query = false;
  for (const auto& part : rule.target) {
    has_query = has_query || (part.variable ? part.text == "is_args" : part.text.find('?') != std::string::npos);
    if (part.variable && part.text.size() == 1 && text::is_digit(part.text[0]))
      for (auto group = static_cast<char>('1' + groups.size() / 3); group <= part.text[0]; ++group)
        groups.append("\\").append(1, group).append("?");
  }
  std::string out;
  if (!groups.empty())
    out = fmt::format("  http-request deny deny_status 400 unless {{ path -m reg {0} }}\n"
                      "  http-request replace-path {0} '/?{1}'\n  http-request set-var(txn.groups) query\n",
                      escaped_word("(*LIMIT_MATCH=100000)(?i)^(?:" + rule.pattern + ')'), groups);
  // As in nginx, the query of the request is appended unless the target ends with '?'.
  auto target = rule.target;
  const bool drops_query = !target.empty() && target.back().text.ends_with('?');
  if (drops_query) target.back().text.pop_back();
  out += fmt::format("  http-request set-var-fmt(txn.target) {}\n", template_format(target));
  if (!drops_query)
    out += fmt::format("  http-request set-var(txn.target) var(txn.target),concat({},txn.query)"
                       " if {{ var(txn.query) -m len gt 0 }}\n",
                       has_query ? '&' : '?');
  if (rule.redirects) return out + "  http-request redirect code 302 location %[var(txn.target)]\n";
  return out +
         "  http-request set-var(txn.target) str(/),concat(,txn.target) unless { var(txn.target) -m beg / }\n"
         "  http-request deny deny_status 400 if { var(txn.target) -m sub ' ' }\n"
         "  http-request set-pathq %[var(txn.target)]\n" +
         std::string(dot_segment_rule);
}

/// Like nginx, the rules match the decoded path with merged slashes.
std::string path_rule_lines(const std::vector<model::path_rule>& rules) {
  if (rules.empty()) return {};
  constexpr std::string_view decode = "  http-request set-var(txn.rule_path) path,url_dec,regsub(/+,/,g)";
  auto out = fmt::format("{} unless {{ path -m sub %00 }}\n"
                         "  http-request deny deny_status 400 unless {{ var(txn.rule_path) -m found }}\n",
                         decode);
  for (const auto& rule : rules) {
    // The double negation turns an expression that exceeds its limit into a match, so that no denial is skipped.
    const auto matches = fmt::format(" if !{{ var(txn.rule_path) -m reg {} }}",
                                     escaped_word("(*LIMIT_MATCH=100000)^(?!(?s:.*?)(?:" + rule.pattern + "))"));
    if (rule.target.empty()) {
      out += fmt::format("  http-request return status {}{}\n", rule.status, matches);
    } else if (rule.status != 0) {
      out += redirect_line(rule.status, rule.target, matches);
    } else {
      const auto& uri = rule.target.front().text;
      out += fmt::format("  http-request set-pathq {0}{1}\n"
                         "  http-request set-pathq {0}{2}%[var(txn.query)]{1} {{ var(txn.query) -m len gt 0 }}\n{3}\n",
                         verbatim(uri), matches, uri.find('?') == uri.npos ? '?' : '&', decode);
    }
  }
  return out;
}

std::string affinity_lines(const std::string& name, const model::route_options& from) {
  if (!from.affinity || !model::is_field_name(from.affinity->name)) return {};
  // The key is the same on all nodes, so each of them understands the cookies of the others.
  auto out = fmt::format("  dynamic-cookie-key {}\n  cookie {} insert indirect nocache dynamic httponly",
                         backend_name(name.substr(0, name.find(' '))), from.affinity->name);
  for (const auto& attribute : from.affinity->attributes)
    out += " attr " + escaped_word(attribute);
  out += '\n';
  if (from.canary && from.canary->sticky)
    out += fmt::format("  http-after-response add-header Set-Cookie {} if {{ res.cook({}) -m found }}\n",
                       verbatim(fmt::format("{}_canary={}; Path=/; HttpOnly; {}", from.affinity->name,
                                            backend_name(name), fmt::join(from.affinity->attributes, "; "))),
                       from.affinity->name);
  return out;
}

/// The proxy runs in the host's network, so an Ingress must not reach the host's own or link-local addresses with it.
std::string remote_lines(const model::backend& backend, const std::string& host, std::uint16_t port,
                         std::string_view resolvers) {
  if (!model::is_host(host)) return {};
  const bool numeric = policies::services::parse_address(host).has_value();
  return fmt::format("  http-request {} str({})\n"
                     "  http-request deny deny_status 503 unless {{ var(txn.address) -m found }}\n"
                     "  http-request deny deny_status 503 if {{ var(txn.address) -m ip 0.0.0.0/8 127.0.0.0/8"
                     " 169.254.0.0/16 ::/127 fe80::/10 }}\n"
                     "  http-request set-dst var(txn.address)\n  server {} 0.0.0.0:{}{}\n",
                     numeric ? "set-var(txn.address)" : fmt::format("do-resolve(txn.address,{},ipv4)", resolvers), host,
                     remote_server, port, server_options(backend));
}

} // namespace

std::string server_options(const model::backend& backend) {
  if (!backend.options || !backend.options->tls) return backend.http2 ? " proto h2" : "";
  const auto& tls = *backend.options->tls;
  const bool named = model::is_host(tls.name);
  std::string out = backend.http2 ? " ssl alpn h2 proto h2" : " ssl";
  out += tls.ca_pem.empty() ? " verify none" : " verify required ca-file " + text::sha256_hex(tls.ca_pem) + ".pem";
  if (!tls.ca_pem.empty() && named) out += " verifyhost " + tls.name;
  if (tls.send_name && named) out += fmt::format(" sni str({})", tls.name);
  if (!tls.client_pem.empty()) out += " crt " + text::sha256_hex(tls.client_pem) + ".pem";
  return out;
}

std::string options_writer::address_test(const std::vector<std::string>& cidrs) {
  return fmt::format("{{ src -f {} }}", add_file(files_, text::join(cidrs, "\n") + '\n', ".list"));
}

/// The handshake succeeds with any certificate, and only the CA of the host that SNI names has checked it.
std::string options_writer::client_lines(const model::client_auth& client) {
  using mode = model::client_auth::mode;
  if (!model::is_host(client.host) || client.host.starts_with('*')) return "  http-request deny deny_status 503\n";
  auto tls = "verify optional ca-file " + add_file(files_, client.ca_pem, ".pem");
  if (!client.crl_pem.empty()) tls += " crl-file " + add_file(files_, client.crl_pem, ".pem");
  if (client_hosts.try_emplace(client.host, tls).first->second != tls) return "  http-request deny deny_status 503\n";
  auto out = fmt::format("  http-request return status 421 if {{ ssl_fc }} !{{ ssl_fc_sni,lower -m str -- {} }}"
                         " || {{ ssl_fc_is_resumed }}\n",
                         client.host);
  out += "  acl presented ssl_c_used\n  acl verified ssl_c_verify 0\n";
  if (client.verify != mode::unverified) {
    const auto* failed = client.verify == mode::required ? " if !presented || !verified" : " if presented !verified";
    out += client.error_page.empty() ? fmt::format("  http-request deny deny_status 400{}\n", failed)
                                     : redirect_line(302, client.error_page, failed);
  }
  out += "  http-request del-header ssl-client- -m beg\n"
         "  http-request set-header ssl-client-verify NONE\n"
         "  http-request set-header ssl-client-verify FAILED:%[ssl_c_verify] if presented\n"
         "  http-request set-header ssl-client-verify SUCCESS if presented verified\n"
         "  http-request set-header ssl-client-subject-dn %[ssl_c_s_dn(,0,rfc2253)] if presented\n"
         "  http-request set-header ssl-client-issuer-dn %[ssl_c_i_dn(,0,rfc2253)] if presented\n";
  if (client.pass_certificate)
    out += "  http-request set-header ssl-client-cert -----BEGIN%%20CERTIFICATE-----%%0A%[ssl_c_der,base64,url_enc]"
           "%%0A-----END%%20CERTIFICATE-----%%0A if presented\n";
  return out;
}

/// A window of `burst_multiplier` periods allows the same burst and the same average as nginx's leaky bucket.
std::string options_writer::limit_lines(const options& from) {
  const auto& limits = from.limits;
  std::string out, count_lines;
  auto track = [&](int counter, std::int64_t seconds, const std::string& store) {
    const auto table = backend_name(fmt::format("limit {} {} {}", counter, store, from.owner));
    sections_.insert(
        fmt::format("\nbackend {}\n  stick-table type ipv6 size 100k expire {}s store {}\n", table, seconds, store));
    out += fmt::format("  http-request track-sc{} src table {}{}\n", counter, table,
                       limits.exempt.empty() ? "" : " unless " + address_test(limits.exempt));
  };
  if (limits.connections > 0) {
    track(0, 60, "conn_cur");
    out += fmt::format("  http-request deny deny_status 503 if {{ sc0_conn_cur gt {} }}\n", limits.connections);
  }
  for (const int counter : {1, 2}) {
    const auto rate = counter == 1 ? limits.per_minute : limits.per_second;
    const auto window = limits.burst_multiplier * (counter == 1 ? 60 : 1);
    if (rate == 0) continue;
    track(counter, 2 * window, fmt::format("gpc0,gpc0_rate({}s)", window));
    out += fmt::format("  http-request deny deny_status 503 if {{ sc{}_gpc0_rate gt {} }}\n", counter,
                       rate * limits.burst_multiplier);
    count_lines += fmt::format("  http-request sc-inc-gpc0({})\n", counter);
  }
  return out + count_lines;
}

std::string options_writer::basic_lines(const model::basic_auth& basic, const std::string& needed) {
  std::string out, users;
  for (const auto& [user, hash] : basic.crypt_users)
    users += fmt::format("  user {} password {}\n", escaped_word(user), escaped_word(hash));
  if (!users.empty()) {
    const auto list = backend_name(users);
    sections_.insert(fmt::format("\nuserlist {}\n{}", list, users));
    out += fmt::format("  http-request set-var(txn.user_ok) int(1) if {{ http_auth({}) }}\n", list);
  }
  users.clear();
  for (const auto& [user, hash] : basic.apache_users)
    users += fmt::format("{} {}\n", hexadecimal(user), text::encode_base64(hash));
  if (!users.empty()) {
    uses_script_ = true;
    out += fmt::format("  http-request set-var(txn.hash) http_auth_user,hex,map({}),b64dec\n"
                       "  http-request lua.check_password\n",
                       add_file(files_, users, ".list"));
  }
  const auto realm = text::replace_all(text::replace_all(basic.realm, "\\", "\\\\"), "\"", "\\\"");
  return out + fmt::format("  http-request return status 401 content-type text/plain string Unauthorized"
                           " hdr WWW-Authenticate {} if !{{ var(txn.user_ok) -m found }}{}\n",
                           verbatim("Basic realm=\"" + realm + '"'), needed);
}

std::string options_writer::access_lines(const options& from) {
  auto out = limit_lines(from);
  if (!from.denied.empty()) out += fmt::format("  http-request deny if {}\n", address_test(from.denied));
  const auto not_listed = from.allowed ? " !" + address_test(*from.allowed) : "";
  if (from.allowed && !(from.allowed_skip_auth && (from.basic || from.external)))
    out += fmt::format("  http-request deny if{}\n", not_listed);
  if (from.body_bytes_max > 0)
    out += fmt::format("  http-request deny deny_status 413 if {{ req.hdr_val(content-length) gt {} }}\n",
                       from.body_bytes_max);
  const auto needed = from.allowed_skip_auth ? not_listed : "";
  if (from.basic) out += basic_lines(*from.basic, needed) + "  http-request del-header Authorization\n";
  if (from.external) {
    out += external_auth_lines(*from.external, needed);
    uses_external_auth = uses_script_ = true;
  }
  return out;
}

std::string options_writer::backend_lines(const std::string& name, const model::backend& backend) {
  if (!backend.options || backend.treats.refusal != 0) return treatment_lines(backend.treats);
  const auto& from = *backend.options;
  header_bytes_ = std::max(header_bytes_, from.header_bytes);
  if (from.tls && !from.tls->client_pem.empty()) uses_client_certificate_ = true;
  if (from.tls)
    for (const auto* pem : {&from.tls->ca_pem, &from.tls->client_pem})
      if (!pem->empty()) add_file(files_, *pem, ".pem");
  if (!from.remote_host.empty()) {
    sections_.insert("\nresolvers system\n  parse-resolv-conf\n");
    return remote_lines(backend, from.remote_host, from.remote_port, "system");
  }
  std::string out = "  http-request set-var(txn.authority) req.fhdr(host)\n  http-request set-var(txn.uri) pathq\n"
                    "  http-request set-var(txn.query) query\n  http-request del-header Proxy\n"
                    "  http-request set-header X-Scheme %[var(txn.proto)]\n"
                    "  http-request set-header X-Forwarded-Scheme %[var(txn.proto)]\n"
                    "  http-request set-header X-Request-ID %[uuid,regsub(-,,g)]"
                    " unless { req.fhdr(x-request-id) -m found }\n";
  if (from.connect_timeout_s > 0) out += fmt::format("  timeout connect {}s\n", from.connect_timeout_s);
  if (const auto limit = backend.treats.timeout_ms.value_or(0); limit > 3'600'000)
    out += fmt::format("  timeout tunnel {}ms\n", std::min<std::int64_t>(limit, 2'000'000'000));
  if (from.https_only)
    out += "  http-request redirect code 308 location https://%[var(txn.host)]%[pathq]"
           " unless { var(txn.proto) -m str https }\n";
  if (from.client) out += client_lines(*from.client);
  if (from.redirect_status != 0) out += redirect_line(from.redirect_status, from.redirect);
  out += path_rule_lines(from.path_rules);
  // Browsers send CORS preflight requests without credentials, so they are answered before authentication.
  out += treatment_lines(backend.treats);
  out += access_lines(from);
  out += affinity_lines(name, from);
  if (from.rewrite) out += rewrite_lines(*from.rewrite);
  if (!from.host.empty()) out += fmt::format("  http-request set-header Host {}\n", template_format(from.host));
  return out;
}

std::string options_writer::external_name_lines(const settings& how, const model::backend& backend) {
  if (backend.external_name.empty()) return {};
  sections_.insert(fmt::format(
      "\nresolvers cluster\n  accepted_payload_size 4096\n  {}\n",
      how.dns_address.empty() ? "parse-resolv-conf" : "nameserver dns " + text::join_host_port(how.dns_address, 53)));
  return std::string(hop_limit_rule) + "  http-request add-header X-Troupe-Hop 1\n" +
         remote_lines(backend, backend.external_name, backend.external_port, "cluster");
}

std::string options_writer::global_lines(const settings& how) {
  std::string out;
  // One buffer size applies to all connections. Part of it is reserved for the headers that the proxy adds.
  if (header_bytes_ > std::int64_t{8} * 1024)
    out += fmt::format("  tune.bufsize {}\n  tune.maxrewrite 8192\n",
                       std::min(header_bytes_, std::int64_t{128} * 1024) + 16384);
  // A resumed session would carry a certificate that the CA of one host has verified over to another host.
  if (!client_hosts.empty()) out += "  tune.ssl.cachesize 0\n  ssl-default-bind-options no-tls-tickets\n";
  // `default-path` does not apply to the certificate of a server line.
  if (uses_client_certificate_) out += fmt::format("  crt-base '{}'\n", how.directory);
  if (uses_script_)
    out += fmt::format("  lua-load-per-thread '{}/{}'\n", how.directory,
                       add_file(files_, std::string(auth_script), ".lua"));
  return out;
}

std::string options_writer::sections() const { return text::join(sections_, ""); }

} // namespace troupe::net::haproxy
