#include "objects.hpp"
#include "policies/proxy/ingress/translation.hpp"

namespace troupe::policies::ingress {
namespace {

using http_routes::path_match;

std::string to_service(const std::string& name, const std::string& port = R"("number": 80)") {
  return R"({"service": {"name": ")" + name + R"(", "port": {)" + port + "}}}";
}
std::string one_rule(const std::string& path, const std::string& backend) {
  return R"("rules": [{"host": "a.example", "http": {"paths": [{"pathType": "Prefix", "path": ")" + path +
         R"(", "backend": )" + backend + "}]}}]";
}
api::object_ptr made_in(int year, const std::string& key, const std::string& spec, const std::string& secrets = "") {
  return named(key, R"("spec": {)" + spec + R"(}, "secrets": {)" + secrets + "}",
               R"("creationTimestamp": ")" + std::to_string(year) + "-01-01T00:00:00Z\"");
}
translation translated(std::initializer_list<api::object_ptr> ingresses) {
  return translate(table_of(ingresses),
                   table_of({named("a/web", R"("spec": {"ports": [{"name": "http", "port": 80}]})"),
                             named("a/away", R"("spec": {"type": "ExternalName"})")}),
                   table_of({named("a/web-1", R"("addressType": "IPv4", "ports": [{"name": "http", "port": 8080}],
                     "endpoints": [{"addresses": ["0.0.0.1"]}, {"addresses": ["0.0.0.2"], "conditions": {"ready": false}}])",
                                   R"("labels": {"kubernetes.io/service-name": "web"})")}),
                   [](std::string_view text) { return std::string(text); });
}
std::string reasons_of(const translation& t) {
  std::string out;
  for (auto& each : t.problems)
    out += each.ingress.name + ":" + each.reason + " ";
  return out;
}

TEST(translation, a_route_leads_to_the_ready_endpoints_of_a_port_by_number_or_name) {
  for (auto* port : {R"("number": 80)", R"("name": "http")"}) {
    auto t = translated({made_in(2020, "a/i", one_rule("/x/", to_service("web", port)))});
    auto& backend = t.table.backends.at(t.table.routes.at({"a.example", "/x", path_match::segments}));
    EXPECT_EQ(backend.endpoints, (std::vector<services::endpoint>{{1, 8080}}));
    EXPECT_EQ(reasons_of(t), "");
  }
}

TEST(translation, what_is_wrong_is_told_and_keeps_its_requests) {
  auto t = translated({made_in(2020, "a/1", one_rule("/1", to_service("none"))),
                       made_in(2020, "a/2", one_rule("/2", to_service("web", R"("number": 81)"))),
                       made_in(2020, "a/3", one_rule("/3", to_service("away"))),
                       made_in(2020, "a/4", one_rule("/4", R"({"resource": {}})")),
                       made_in(2020, "a/5", one_rule("/" + std::string(2000, 'x'), to_service("web")))});
  EXPECT_EQ(reasons_of(t),
            "1:ServiceNotFound 2:ServicePortNotFound 3:UnsupportedBackend 4:UnsupportedBackend 5:PathTooLong ");
  EXPECT_EQ(t.table.routes.size(), 4u);
  EXPECT_TRUE(t.services.contains({"a", "none"})) << "it may come";
}

TEST(translation, the_older_ingress_keeps_path_and_certificate) {
  const std::string tls = R"(, "tls": [{"secretName": "s"}, {"secretName": "gone"}])",
                    secret = R"("s": {"tls.crt": "C"})";
  auto t = translated({made_in(2021, "0/late", one_rule("/x", to_service("web")) + tls, secret),
                       made_in(2020, "a/early", one_rule("/x/", to_service("web")) + tls, secret)});
  EXPECT_EQ(t.table.routes.begin()->second, "a/web:80");
  EXPECT_EQ(t.table.certificates.at(t.table.tls_hosts.at("a.example")).chain_pem, "C");
  EXPECT_EQ(t.table.tls_hosts.at("a.example"), "a/s");
  EXPECT_EQ(reasons_of(t), "late:CertificateConflict late:RouteConflict late:SecretNotFound early:SecretNotFound ");
  for (auto& each : t.problems)
    EXPECT_EQ(each.message.find("early"), std::string::npos) << "names of other namespaces are not told";
}

TEST(translation, a_default_backend_is_for_its_own_hosts_and_for_all_if_no_other_is) {
  auto with_rules =
      made_in(2020, "a/rules", one_rule("/x", to_service("web")) + R"(, "defaultBackend": )" + to_service("web"));
  const http_routes::match own{"a.example", "", path_match::text}, rest{"", "", path_match::text};
  EXPECT_EQ(translated({with_rules}).table.routes.at(rest), "a/web:80");
  auto t = translated(
      {with_rules, made_in(2021, "a/all", R"("defaultBackend": )" + to_service("web", R"("name": "http")"))});
  EXPECT_EQ(t.table.routes.at(own), "a/web:80");
  EXPECT_EQ(t.table.routes.at(rest), "a/web:http");
  EXPECT_EQ(reasons_of(t), "");
}

TEST(translation, paths_with_unenforced_access_control_reach_no_backend_and_no_wider_path) {
  auto guarded = named("a/admin",
                       R"json("spec": {"defaultBackend": )json" + to_service("web") +
                           R"json(, "rules": [{"host": "a.example", "http": {"paths": [
    {"pathType": "ImplementationSpecific", "path": "/admin(/|$)(.*)", "backend": )json" +
                           to_service("web") + "}]}}]}",
                       R"("annotations": {"nginx.ingress.kubernetes.io/auth-type": "basic"})");
  auto t = translated({api::object::make(served_copy(*guarded, both_classes(), {}).value()),
                       made_in(2020, "a/open", one_rule("/", to_service("web")))});
  EXPECT_EQ(reasons_of(t), "admin:AccessControlNotEnforced ");
  EXPECT_TRUE(t.table.routes.contains({"a.example", "/admin", path_match::text}));
  for (auto& [what, backend] : t.table.routes)
    EXPECT_EQ(t.table.backends.at(backend).endpoints.empty(), what.how == path_match::text) << what.path;
}

TEST(translation, the_endpoints_of_one_ingress_are_bounded) {
  std::string ports, endpoints, paths;
  for (int i = 1; i <= 200; ++i) {
    const std::string n = std::to_string(i), comma = i == 1 ? "" : ",";
    ports += fmt::format(R"({0}{{"name": "p{1}", "port": {1}}})", comma, n);
    endpoints += fmt::format(R"({}{{"addresses": ["10.0.0.{}"]}})", comma, n);
    paths += fmt::format(R"({}{{"path": "/{}", "backend": {}}})", comma, n, to_service("web", R"("number": )" + n));
  }
  auto t = translate(
      table_of({made_in(2020, "a/i", R"("rules": [{"http": {"paths": [)" + paths + "]}}]")}),
      table_of({named("a/web", R"("spec": {"ports": [)" + ports + "]}")}),
      table_of(
          {named("a/web-1", R"("addressType": "IPv4", "ports": [)" + ports + R"(], "endpoints": [)" + endpoints + "]",
                 R"("labels": {"kubernetes.io/service-name": "web"})")}),
      {});
  EXPECT_EQ(t.table.backends.at("a/web:100").endpoints.size(), 200u);
  EXPECT_EQ(t.table.backends.at("a/web:101").endpoints.size(), 1u);
  EXPECT_EQ(reasons_of(t), "i:TooManyEndpoints ");
}

TEST(translation, the_backends_of_one_ingress_are_bounded) {
  std::string paths = R"({"path": "/first", "backend": )" + to_service("web") + "}";
  for (int i = 0; i < 1500; ++i)
    paths += R"(,{"path": "/)" + std::to_string(i) + R"(", "backend": )" + to_service("s" + std::to_string(i)) + "}";
  auto t = translated({made_in(2020, "a/big", R"("rules": [{"http": {"paths": [)" + paths + "]}}]"),
                       made_in(2021, "a/small", one_rule("/x", to_service("web", R"("name": "http")")))});
  EXPECT_EQ(t.table.routes.size(), 1502u);
  EXPECT_EQ(t.table.backends.size(), 1002u);
  EXPECT_EQ(t.table.routes.at({"", "/1499", path_match::text}), "");
  EXPECT_EQ(t.table.backends.at("a/web:http").endpoints.size(), 1u);
  EXPECT_TRUE(reasons_of(t).ends_with("big:TooManyBackends "));
}

TEST(translation, an_external_name_leads_to_a_host_or_another_service) {
  const auto through = [](const std::string& name, const std::string& port = R"("number": 80)") {
    const auto alias = named("a/alias", R"("spec": {"type": "ExternalName", "externalName": ")" + name +
                                            R"(", "ports": [{"name": "ui", "port": 81, "targetPort": 5000}]})");
    return translate(table_of({made_in(2020, "a/i", one_rule("/", to_service("alias", port)))}), table_of({alias}), {},
                     {});
  };
  EXPECT_EQ(through("nas.lan.").table.backends.at("a/alias:80").external_name, "nas.lan");
  EXPECT_EQ(through("nas.lan").table.backends.at("a/alias:80").external_port, 80);
  EXPECT_EQ(through("nas.lan", R"("name": "ui")").table.backends.at("a/alias:ui").external_port, 5000);
  EXPECT_EQ(reasons_of(through("nas.lan", R"("name": "other")")), "i:ServicePortNotFound ");
  EXPECT_TRUE(through("web.b.svc.cluster.local").services.contains({"b", "web"}));
  for (const auto* name : {"alias.a.svc", "localhost", "127.0.0.1"})
    EXPECT_EQ(reasons_of(through(name)), "i:UnsupportedBackend ") << name;
}

TEST(translation, external_names_can_be_denied) {
  for (const std::string name : {"web.b.svc", "nas.lan"}) {
    const auto alias = named("a/alias", R"("spec": {"type": "ExternalName", "externalName": ")" + name + R"("})");
    const auto t = translate(table_of({made_in(2020, "a/i", one_rule("/", to_service("alias", R"("number": 80)")))}),
                             table_of({alias}), {}, {}, false);
    EXPECT_EQ(reasons_of(t), "i:UnsupportedBackend ");
    EXPECT_EQ(t.table.backends.at("a/alias:80").external_name, "");
    EXPECT_EQ(t.services.size(), 1U);
  }
}

TEST(translation, denying_external_names_keeps_auth_urls_in_their_namespace) {
  const auto web = named("a/web", R"("spec": {"ports": [{"name": "http", "port": 80}]})");
  const auto with_url = [&](const std::string& host) {
    const auto nginx = R"("nginx": {"annotations": {"auth-url": "http://)" + host + R"(/"}})";
    const auto ingress = named("a/i", R"("spec": {)" + one_rule("/", to_service("web")) + "}, " + nginx);
    return translate(table_of({ingress}), table_of({web}), {}, {}, false);
  };
  for (const auto* host : {"db.b.svc", "10.0.0.1", "nas.lan", "db.b"}) {
    const auto t = with_url(host);
    EXPECT_EQ(reasons_of(t), "i:UnsupportedBackend ") << host;
    EXPECT_EQ(t.table.backends.at("auth a/i").options.value().remote_host, "") << host;
    EXPECT_EQ(t.services.size(), 1U) << host;
  }
  for (const auto* host : {"web.a.svc.cluster.local", "$host"})
    EXPECT_EQ(reasons_of(with_url(host)), "") << host;
}

} // namespace
} // namespace troupe::policies::ingress
