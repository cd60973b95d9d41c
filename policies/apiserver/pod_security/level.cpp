#include "policies/apiserver/pod_security/level.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <optional>

namespace troupe::policies::pod_security {

namespace {

constexpr std::string_view label_prefix = "pod-security.kubernetes.io/";
constexpr std::string_view level_names[] = {"privileged", "baseline", "restricted"};

std::optional<level> parse_level(std::string_view text) {
  auto found = std::find(std::begin(level_names), std::end(level_names), text);
  if (found == std::end(level_names)) return {};
  return static_cast<level>(found - std::begin(level_names));
}

std::optional<int> parse_version(std::string_view text) {
  constexpr std::string_view major = "v1.";
  if (text == "latest") return latest;
  if (!text.starts_with(major)) return {};
  text.remove_prefix(major.size());
  if (!text::all_digits(text) || text.size() > 9 || (text.size() > 1 && text[0] == '0')) return {};
  return text::parse_integer<int>(text);
}

bool about_pods(const json::object& labels) {
  return std::any_of(labels.begin(), labels.end(),
                     [](auto& label) { return std::string_view(label.key()).starts_with(label_prefix); });
}

class label_reader {
public:
  label_reader(const json::object& labels, api::field_errors& errors) : labels_(labels), errors_(errors) {}

  /// True if the label is there; an unreadable one counts as `otherwise`.
  bool read(std::string_view name, level& into, level otherwise) {
    auto text = given(name);
    if (!text) return false;
    auto found = parse_level(*text);
    if (!found) complain(name, *text, "must be one of privileged, baseline, restricted");
    into = found.value_or(otherwise);
    return true;
  }
  bool read(std::string_view name, int& into) {
    auto text = given(name);
    if (!text) return false;
    auto found = parse_version(*text);
    if (!found) complain(name, *text, "must be \"latest\" or \"v1.x\"");
    into = found.value_or(latest);
    return true;
  }

private:
  std::optional<std::string_view> given(std::string_view name) const {
    auto* value = labels_.if_contains(fmt::format("{}{}", label_prefix, name));
    if (!value || !value->is_string()) return {};
    return std::string_view(value->get_string());
  }
  void complain(std::string_view name, std::string_view text, std::string detail) {
    errors_.push_back({api::field_error_type::invalid, fmt::format("metadata.labels[{}{}]", label_prefix, name),
                       api::quote_string(text), std::move(detail)});
  }
  const json::object& labels_;
  api::field_errors& errors_;
};

} // namespace

std::string text_of(const standard& s) {
  auto name = level_names[static_cast<int>(s.what)];
  return s.version == latest ? fmt::format("{}:latest", name) : fmt::format("{}:v1.{}", name, s.version);
}

reading read_labels(const json::object& labels) {
  reading out;
  if (!about_pods(labels)) return out;
  auto& [enforce, audit, warn] = out.asked;
  label_reader reader(labels, out.errors);
  bool enforced = reader.read("enforce", enforce.what, level::restricted) && out.errors.empty();
  reader.read("enforce-version", enforce.version);
  reader.read("audit", audit.what, level::privileged);
  reader.read("audit-version", audit.version);
  bool warned = reader.read("warn", warn.what, level::privileged);
  bool versioned = reader.read("warn-version", warn.version);
  if (!warned && enforced && enforce.what > warn.what) {
    warn.what = enforce.what;
    if (!versioned) warn.version = enforce.version;
  }
  return out;
}

} // namespace troupe::policies::pod_security
