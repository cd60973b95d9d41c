#pragma once
#include "policies/diagnostics/doctor/finding.hpp"
#include "policies/text/strings.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::doctor {

/// Returns a text such as "kernel=passed mtu=warning", and checks that every problem has a fix.
inline std::string verdicts(const findings& all) {
  std::vector<std::string> out;
  const auto report = report_document(all);
  for (const auto& each : report.at("findings").as_array()) {
    const std::string status(api::string_at(each, {"status"}));
    EXPECT_EQ(api::string_at(each, {"fix"}).empty(), status == "passed") << each;
    out.push_back(std::string(api::string_at(each, {"check"})) + "=" + status);
  }
  return text::join(out, " ");
}

} // namespace troupe::policies::doctor
