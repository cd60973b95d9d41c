#pragma once
#include "policies/api/documents/words.hpp"
#include "policies/diagnostics/chaos/scenario.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <functional>

namespace troupe::policies::chaos {

[[nodiscard]] inline std::string scalar_text(const api::json::value& v) {
  return v.is_string() ? std::string(v.get_string()) : api::json::serialize(v);
}

/// Reads the fields of a scenario, and keeps the first error.
struct reader {
  static constexpr std::uint64_t number_max = 10'000;
  std::string wrong, wrong_at;

  using field = std::function<void(const std::string& path, const api::json::value&)>;
  using field_map = std::map<std::string, field, std::less<>>;
  void object(const std::string& path, const api::json::value& v, const field_map& fields) {
    auto* o = v.if_object();
    if (!o) return fail(path, "is not a mapping");
    for (auto& m : *o) {
      auto found = fields.find(std::string_view(m.key()));
      auto at = path.empty() ? std::string(m.key()) : path + "." + std::string(m.key());
      if (found != fields.end()) {
        found->second(at, m.value());
        continue;
      }
      std::vector<std::string> known;
      for (auto& each : fields)
        known.push_back(each.first);
      fail(at, "is not a known field", documents::advice_for(m.key(), known));
    }
  }
  void fail(const std::string& path, std::string_view what, std::string_view advice = {}) {
    if (!wrong.empty()) return;
    wrong = fmt::format("{} {}{}{}", path.empty() ? "the scenario" : path, what, advice.empty() ? "" : "; ", advice);
    wrong_at = path;
  }
  field text(std::string& to) {
    return [&, this](const std::string& path, const api::json::value& v) {
      if (v.is_string())
        to = v.get_string();
      else if (v.is_null())
        fail(path, "has no value", "add a value or remove the line");
      else
        fail(path, "is not a string", v.is_object() || v.is_array() ? "" : "put it in quotes");
    };
  }
  std::optional<std::uint64_t> bounded_number(const std::string& path, const api::json::value& v, std::uint64_t least) {
    boost::system::error_code error;
    const auto n = v.is_string() ? troupe::text::parse_integer<std::uint64_t>(v.get_string())
                                 : std::optional(v.to_number<std::uint64_t>(error));
    if (!error && n && *n >= least && *n <= number_max) return n;
    fail(path, fmt::format("is not a number from {} to {}", least, number_max));
    return std::nullopt;
  }
  template <class Number> field number(Number& to, std::uint64_t least = 0) {
    return [&, this, least](const std::string& path, const api::json::value& v) {
      if (const auto n = bounded_number(path, v, least)) to = static_cast<Number>(*n);
    };
  }
  /// Reads a part of the workload. Its presence sets `enabler` to `initial`, which `fields` may override.
  template <class Number> field load(Number& enabler, std::type_identity_t<Number> initial, field_map fields) {
    return [&enabler, initial, this, fields = std::move(fields)](const std::string& path, const api::json::value& v) {
      enabler = initial;
      object(path, v, fields);
    };
  }
  /// Calls `item` for each element of a list.
  field list(const field& item) {
    return [this, item](const std::string& path, const api::json::value& v) {
      if (!v.is_array()) return fail(path, "is not a list");
      for (std::size_t i = 0; i < v.get_array().size(); ++i)
        item(fmt::format("{}[{}]", path, i), v.get_array()[i]);
    };
  }
  field duration(std::uint64_t& to) {
    return [&, this](const std::string& path, const api::json::value& v) {
      auto d = read_duration(scalar_text(v));
      if (d)
        to = *d;
      else
        fail(path, "is not a duration such as 90s, 1.5s or 1h30m, from 0 to 7d");
    };
  }
  field signed_duration(std::int64_t& to) {
    return [&, this](const std::string& path, const api::json::value& v) {
      auto d = read_signed_duration(scalar_text(v));
      if (d)
        to = *d;
      else
        fail(path, "is not a duration such as 90s or -1h30m, of at most 50 years");
    };
  }
};

} // namespace troupe::policies::chaos
