#pragma once
#include "policies/api/typed_document.hpp"

/// What nodes exchange about the failures of pods. Reports have ages instead of times, because the clocks differ.
namespace troupe::policies::pod_failures {

struct pod_addresses {
  std::vector<std::string> ips{};

  static void fields(auto& self, auto field) { field("ips", self.ips); }
};

struct reported_failure {
  std::int64_t kind = 0; ///< A `failure_kind`, or one that only a newer release knows
  std::string subject{}, detail{};
  std::int64_t count = 0;
  std::int64_t first_age_ms = 0, previous_age_ms = 0, last_age_ms = 0;

  static void fields(auto& self, auto field) {
    field("kind", self.kind);
    field("subject", self.subject);
    field("detail", self.detail);
    field("count", self.count);
    field("firstMs", self.first_age_ms);
    field("previousMs", self.previous_age_ms);
    field("lastMs", self.last_age_ms);
  }
};

struct pod_report {
  std::vector<reported_failure> failures{};
  /// When the pod got and lost its address. Only the pod's own node knows this.
  std::optional<std::int64_t> assigned_age_ms{}, released_age_ms{};

  static void fields(auto& self, auto field) {
    field.omit_empty("failures", self.failures);
    field("assignedMs", self.assigned_age_ms);
    field("releasedMs", self.released_age_ms);
  }
};

struct failure_report {
  api::keyed_documents<pod_report> pods{}; ///< By UID. Pods about which the node knows nothing are left out.
  bool serves_dns = false;
  std::string drop_error{};

  static void fields(auto& self, auto field) {
    field("pods", self.pods);
    field("servesDNS", self.serves_dns);
    field("dropError", self.drop_error);
  }
};

} // namespace troupe::policies::pod_failures
