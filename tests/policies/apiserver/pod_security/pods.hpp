#pragma once
#include "policies/apiserver/pod_security/checks.hpp"
#include <gtest/gtest.h>
#include <string>
#include <vector>

namespace troupe::policies::pod_security {

/// One line of a table: a pod, and what a check says about it as `reason: detail`; empty where it lets it pass.
struct expectation {
  std::string spec;
  std::string said;
  std::string annotations = "{}";
};

inline std::string said(verdict (*check)(const subject&), const std::string& spec,
                        const std::string& annotations = "{}") {
  auto metadata = json::parse("{\"annotations\":" + annotations + "}").as_object(),
       body = json::parse(spec).as_object();
  auto found = check({metadata, body});
  return found ? found->reason + ": " + found->detail : "";
}

inline void expect_all(verdict (*check)(const subject&), const std::vector<expectation>& table) {
  for (auto& line : table)
    EXPECT_EQ(said(check, line.spec, line.annotations), line.said) << line.spec;
}

/// A pod whose containers have these security contexts; their names are a, b, …
inline std::string containers(const std::vector<std::string>& contexts, const std::string& more = "") {
  std::string out = "{" + more + (more.empty() ? "" : ",") + "\"containers\":[";
  for (std::size_t i = 0; i < contexts.size(); ++i)
    out += (i ? "," : "") + std::string("{\"name\":\"") + static_cast<char>('a' + i) +
           "\",\"securityContext\":" + contexts[i] + "}";
  return out + "]}";
}

} // namespace troupe::policies::pod_security
