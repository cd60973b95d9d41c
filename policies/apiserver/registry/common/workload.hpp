#pragma once
#include "policies/apiserver/fields/apps_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"
#include <fmt/format.h>

// Shared by the kinds that have a pod template.
namespace troupe::policies::kinds {

inline constexpr int revision_history = 10;

inline void set_template(json::object& spec) {
  if (auto* pod = object_in(spec, "template"))
    if (auto* pod_spec = object_in(*pod, "spec")) set_pod_spec_defaults(*pod_spec);
}

inline constexpr std::string_view pod_names = "Pod names and hostnames";

inline void warn_template(texts& out, const change& c) {
  constexpr field_path at("spec.template");
  if (auto* pod = c.respecified() ? api::object_at(c.spec(), {"template"}) : nullptr) about_pod(out, at, *pod);
}

inline void warn_replicated(texts& out, const change& c) {
  if (c.creates()) about_name(out, c.body, pod_names);
  warn_template(out, c);
}

/// The columns read only fields that have the same path in every workload kind.
inline appsv1::replica_set_field workload_in(const row& r) { return appsv1::replica_set_field(r.body); }

inline json::value template_containers(const row& r) {
  return json::value(container_list(workload_in(r).spec().template_().spec().if_object(), "name"));
}

inline json::value template_images(const row& r) {
  return json::value(container_list(workload_in(r).spec().template_().spec().if_object(), "image"));
}

inline json::value pod_selector(const row& r) {
  return json::value(selector_text(workload_in(r).spec().selector().if_object()));
}

constexpr column containers_column{"Containers",       "string", "", 1, "Names of the containers in the template.",
                                   template_containers};

constexpr column images_column{"Images", "string", "", 1, "Images of the containers in the template.", template_images};

constexpr column selector_column{"Selector", "string", "", 1, "Label selector for the object's pods.", pod_selector};

inline json::value ready_of_wanted(const row& r) {
  return json::value(
      fmt::format("{}/{}", *workload_in(r).status().ready_replicas(), *workload_in(r).spec().replicas()));
}

constexpr column desired_column{
    "Desired", "integer", "", 0, "Desired number of replicas.", [](const row& r) -> json::value {
      return *workload_in(r).spec().replicas();
    }};

constexpr column current_column{
    "Current", "integer", "", 0, "Current number of replicas.", [](const row& r) -> json::value {
      return *workload_in(r).status().replicas();
    }};

constexpr column ready_column{"Ready", "integer", "", 0, "Number of ready replicas.", [](const row& r) -> json::value {
                                return *workload_in(r).status().ready_replicas();
                              }};

} // namespace troupe::policies::kinds
