#include "policies/framework/metrics/exposition.hpp"
#include <fmt/format.h>

namespace troupe::policies::metrics {

void exposition::family(std::string_view name, std::string_view type, std::string_view help) {
  name_ = name;
  head_ = fmt::format("# HELP {0} {2}\n# TYPE {0} {1}\n", name, type, help);
}

void exposition::line(std::string_view suffix, const labels& by, double value, std::int64_t at_us) {
  text_ += std::exchange(head_, {});
  text_.append(name_).append(suffix);
  char before = '{';
  for (auto& [name, content] : by) {
    text_.append(1, std::exchange(before, ',')).append(name).append("=\"");
    for (char c : content) {
      if (c == '\\' || c == '"') text_ += '\\';
      if (c == '\n')
        text_ += "\\n";
      else
        text_ += c;
    }
    text_ += '"';
  }
  if (!by.empty()) text_ += '}';
  constexpr double exact = 9007199254740992; // Of a double, every smaller whole number.
  if (value >= 0 && value < exact && value == static_cast<double>(static_cast<std::uint64_t>(value)))
    text_ += fmt::format(" {}", static_cast<std::uint64_t>(value));
  else
    text_ += fmt::format(" {}", value);
  if (at_us != 0) text_ += fmt::format(" {}", at_us / 1000);
  text_ += '\n';
}

void exposition::histogram(const labels& by, const std::vector<double>& bounds,
                           const std::vector<std::uint64_t>& counts, double sum) {
  std::uint64_t below = 0;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    below += counts[i];
    auto bound = i < bounds.size() ? fmt::format("{}", bounds[i]) : std::string("+Inf");
    auto with = by;
    with.emplace_back("le", bound);
    line("_bucket", with, static_cast<double>(below));
  }
  line("_sum", by, sum);
  line("_count", by, static_cast<double>(below));
}

std::string health_slis(const std::vector<health_sample>& current, const std::vector<health_sample>& totals) {
  exposition out;
  out.family("kubernetes_healthcheck", "gauge", "[STABLE] Whether a health check passes.");
  for (const auto& each : current)
    out.add({{"name", each.check}, {"type", each.endpoint}}, each.passed ? 1 : 0);
  out.family("kubernetes_healthchecks_total", "counter", "[STABLE] Number of health checks that ran, by result.");
  for (const auto& each : totals)
    out.add({{"name", each.check}, {"status", each.passed ? "success" : "error"}, {"type", each.endpoint}}, each.count);
  return std::move(out).text();
}

} // namespace troupe::policies::metrics
