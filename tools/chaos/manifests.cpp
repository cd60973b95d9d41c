#include "tools/chaos/manifests.hpp"

namespace troupe::tools::chaos {

json::object manifest(std::string_view api_version, std::string_view kind, std::string_view name, std::string_view ns,
                      json::object spec) {
  json::object out{{"apiVersion", api_version}, {"kind", kind}, {"metadata", {{"name", name}}}};
  if (!ns.empty()) out["metadata"].as_object()["namespace"] = ns;
  if (!spec.empty()) out["spec"] = std::move(spec);
  return out;
}

json::object main_container(std::string_view image) { return {{"name", "main"}, {"image", image}}; }

json::object app_selector(std::string_view app) { return {{"matchLabels", {{"app", app}}}}; }

json::object app_template(std::string_view app, json::object container) {
  json::object out;
  api::ensure_object(out, {"metadata", "labels"})["app"] = app;
  api::ensure_object(out, {"spec"})["containers"].emplace_array().push_back(std::move(container));
  return out;
}

json::object container_patch(json::object container) {
  json::object out;
  api::ensure_object(out, {"template", "spec"})["containers"].emplace_array().push_back(std::move(container));
  return out;
}

json::object replicated(std::string_view kind, std::string_view name, std::string_view ns, json::value replicas,
                        json::object pod) {
  return manifest("apps/v1", kind, name, ns,
                  {{"replicas", std::move(replicas)}, {"selector", app_selector(name)}, {"template", std::move(pod)}});
}

json::object config_map_with_data(std::string_view name, std::string_view ns) {
  auto out = manifest("v1", "ConfigMap", name, ns);
  out["data"].emplace_object()["value"] = "none";
  return out;
}

json::object config_map_with_finalizer(std::string_view name, std::string_view ns) {
  auto out = manifest("v1", "ConfigMap", name, ns);
  out["metadata"].as_object()["finalizers"].emplace_array().emplace_back("troupe.dev/guard");
  return out;
}

json::object foreign_pod(std::uint32_t number, std::string_view ns, json::object container,
                         std::string_view keeper_uid) {
  auto pod = app_template("crowd", std::move(container));
  pod["apiVersion"] = "v1";
  pod["kind"] = "Pod";
  auto& metadata = pod["metadata"].as_object();
  metadata["name"] = "stranger-" + std::to_string(number);
  if (!ns.empty()) metadata["namespace"] = ns;
  metadata["ownerReferences"].emplace_array().push_back(json::object{
      {"apiVersion", "v1"}, {"kind", "ConfigMap"}, {"name", "keeper"}, {"uid", keeper_uid}, {"controller", true}});
  return pod;
}

} // namespace troupe::tools::chaos
