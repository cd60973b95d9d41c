#pragma once
#include "objects.hpp"
#include "policies/proxy/ingress/nginx_settings.hpp"

namespace troupe::policies::ingress {

using annotation_list = std::map<std::string, std::string>;

inline std::string undecoded(std::string_view text) { return std::string(text); }

/// Returns the served copy of an Ingress of the class nginx with one path of a.example.
inline api::object_ptr annotated(const std::string& key, const annotation_list& annotations,
                                 const std::string& path = "/") {
  auto body = named(key, R"("spec": {"ingressClassName": "nginx", "rules": [{"host": "a.example", "http": {"paths": [
    {"pathType": "Prefix", "backend": {"service": {"name": "web", "port": {"number": 80}}}, "path": ")" +
                             path + "\"}]}}]}")
                  ->body();
  for (const auto& [name, value] : annotations)
    api::ensure_object(body, {"metadata", "annotations"})[std::string(nginx_prefix) + name] = value;
  const auto secrets = table_of(
      {named("a/users", R"("data": {"auth": "jo:$apr1$s$h:comment\nslow:$2y$31$h\nal:$6$s$h", "other": "private"})"),
       named("a/ca", R"("data": {"ca.crt": "A", "tls.key": "private"})"), named("b/ca", R"("data": {"ca.crt": "B"})")});
  auto copy = served_copy(*api::object::make(std::move(body)), both_classes(), secrets);
  if (!copy) throw std::logic_error("the Ingress is not served");
  return api::object::make(std::move(*copy));
}

inline nginx_settings settings_for(const annotation_list& annotations) {
  auto settings = read_nginx_settings(*annotated("a/i", annotations), undecoded);
  if (!settings) throw std::logic_error("the Ingress has no nginx settings");
  return std::move(*settings);
}

} // namespace troupe::policies::ingress
