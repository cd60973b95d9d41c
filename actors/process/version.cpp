#include "actors/process/version.hpp"
#include "policies/api/json.hpp"
#include "policies/api/release.hpp"
#include "policies/framework/metrics/exposition.hpp"
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

#ifdef __aarch64__
constexpr const char* platform = "linux/arm64";
#else
constexpr const char* platform = "linux/amd64";
#endif

std::string commit_hash() {
  const std::string commit = source_commit();
  return commit.substr(0, commit.find('-'));
}

bool is_dirty() { return std::string_view(source_commit()).ends_with("-dirty"); }

} // namespace

// Test binaries use this definition. The troupe binary overrides it with the one from tools/cmake/Commit.cmake.
[[gnu::weak]] const char* source_commit() { return ""; }

std::string program_version() { return TROUPE_VERSION; }

std::string version_text() {
  const auto hash = commit_hash();
  return fmt::format("troupe " TROUPE_VERSION " (Kubernetes API " TROUPE_KUBERNETES_RELEASE ") commit {}{}",
                     hash.empty() ? "unknown" : hash.substr(0, 12), is_dirty() ? "-dirty" : "");
}

std::string version_document() {
  return api::json::serialize(api::json::object{{"major", TROUPE_KUBERNETES_MAJOR},
                                                {"minor", TROUPE_KUBERNETES_MINOR},
                                                {"emulationMajor", TROUPE_KUBERNETES_MAJOR},
                                                {"emulationMinor", TROUPE_KUBERNETES_MINOR},
                                                {"minCompatibilityMajor", TROUPE_KUBERNETES_MAJOR},
                                                {"minCompatibilityMinor", TROUPE_KUBERNETES_COMPATIBLE_MINOR},
                                                {"gitVersion", TROUPE_KUBERNETES_VERSION "+troupe-" TROUPE_VERSION},
                                                {"gitCommit", commit_hash()},
                                                {"gitTreeState", is_dirty() ? "dirty" : "clean"},
                                                {"buildDate", "1970-01-01T00:00:00Z"},
                                                {"goVersion", "none"},
                                                {"compiler", "clang"},
                                                {"platform", platform}});
}

std::string build_info() {
  policies::metrics::exposition out;
  out.family("kubernetes_build_info", "gauge",
             "[ALPHA] A metric with a constant '1' value labeled by major, minor, git version and platform from which "
             "Kubernetes was built, and platform on which it is running.");
  out.add({{"git_version", TROUPE_KUBERNETES_VERSION "+troupe-" TROUPE_VERSION},
           {"major", TROUPE_KUBERNETES_MAJOR},
           {"minor", TROUPE_KUBERNETES_MINOR},
           {"platform", platform}},
          1);
  return std::move(out).text();
}

} // namespace troupe::actors::cluster
