#include "policies/apiserver/pod_security/subject.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::pod_security {

namespace {

template <class List> std::string quote_all(const List& list) {
  return list.empty() ? std::string() : fmt::format("\"{}\"", fmt::join(list, "\", \""));
}

} // namespace

std::string in_quotes(const names& list) { return quote_all(list); }
std::string in_quotes(const sorted_names& list) { return quote_all(list); }

std::string counted(std::string_view one, std::string_view many, const names& list) {
  return fmt::format("{} {}", list.size() == 1 ? one : many, quote_all(list));
}

std::string setters(bool pod, const names& containers) {
  if (containers.empty()) return pod ? "pod" : "";
  return (pod ? "pod and " : "") + counted("container", "containers", containers);
}

} // namespace troupe::policies::pod_security
