#pragma once
#include "policies/apiserver/warnings/warnings.hpp"

namespace troupe::policies::warnings {

namespace json = api::json;

/// An object that is written, and what was there before; null on create.
struct change {
  const json::object& body;
  const json::object* old;

  [[nodiscard]] bool creates() const { return !old; }
  /// Warnings about a template are repeated only when something else than metadata or status has changed.
  [[nodiscard]] bool respecified() const {
    return !old || api::int_at(body, {"metadata", "generation"}) != api::int_at(*old, {"metadata", "generation"});
  }
  [[nodiscard]] const json::object& spec() const {
    static const json::object empty;
    auto* found = api::object_at(body, {"spec"});
    return found ? *found : empty;
  }
  [[nodiscard]] bool annotated(std::string_view key) const {
    auto* all = api::object_at(body, {"metadata", "annotations"});
    return all && all->contains(key);
  }
};

/// What Kubernetes says of single kinds, for the table of kinds (policies/apiserver/registry).
namespace of {
void claim(texts& out, const change& c);
void cron_job(texts& out, const change& c);
void daemon_set(texts& out, const change& c);
void endpoint_slice(texts& out, const change& c);
void endpoints(texts& out, const change& c);
void ingress(texts& out, const change& c);
void job(texts& out, const change& c);
void network_policy(texts& out, const change& c);
void node(texts& out, const change& c);
void pod(texts& out, const change& c);
void pod_template(texts& out, const change& c);
void replicated(texts& out, const change& c);
void resource_quota(texts& out, const change& c);
void runtime_class(texts& out, const change& c);
void service(texts& out, const change& c);
void service_account(texts& out, const change& c);
void stateful_set(texts& out, const change& c);
void storage_capacity(texts& out, const change& c);
void storage_class(texts& out, const change& c);
void volume(texts& out, const change& c);
} // namespace of

} // namespace troupe::policies::warnings
