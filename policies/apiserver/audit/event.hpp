#pragma once
#include "policies/api/json.hpp"
#include "policies/api/time.hpp"
#include "policies/apiserver/audit/policy.hpp"
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::policies::audit {

/// A user as UserInfo of authentication.k8s.io shows it.
struct identity {
  std::string name, uid;
  std::vector<std::string> groups;
  std::map<std::string, std::vector<std::string>> extra;
  bool operator==(const identity&) const = default;
};

/// What an event says of the object that a request is about.
struct object_reference {
  std::string resource, ns, name, group, version, subresource;
};

/// The body of a request, as it came.
struct request_body {
  std::string content_type, bytes;
  api::group_version_kind kind; ///< what it should hold; empty for a patch
};

/// One request at one stage.
struct event {
  level at = level::metadata;
  bool omit_managed_fields = false;
  std::string id;
  stage when = stage::request_received;
  std::string uri, verb;
  identity who;
  std::optional<identity> impersonated;
  std::vector<std::string> source_ips;
  std::string user_agent;
  std::optional<object_reference> object;
  int code = 0;                                ///< of the answer; 0: none yet
  std::string message;                         ///< for an answer without a Status
  std::shared_ptr<const std::string> status;   ///< a Status that was the answer, as JSON; may be null
  std::shared_ptr<const request_body> request; ///< may be null
  std::shared_ptr<const std::string> response; ///< the object that was the answer, as JSON; may be null
  api::time_point received, now;
  std::map<std::string, std::string> annotations;
};

/// The event as a line of the log, with its line feed: JSON of audit.k8s.io/v1, members in the order of kube-apiserver.
/// A body that can't be read is left out.
[[nodiscard]] std::string log_line(const event& e);

/// Where a request came from: the proxies that it names, then who sent it. Texts that are no addresses are left out.
[[nodiscard]] std::vector<std::string> source_ips(std::string_view forwarded_for, std::string_view real_ip,
                                                  std::string_view peer);
/// At most 1,024 bytes of what a client calls itself.
[[nodiscard]] std::string shortened_agent(std::string_view agent);

} // namespace troupe::policies::audit
