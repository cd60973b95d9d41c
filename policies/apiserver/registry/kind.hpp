#pragma once
#include "policies/apiserver/interface/admission_attributes.hpp"
#include "policies/apiserver/printing/table.hpp"
#include "policies/apiserver/strategy/strategy.hpp"
#include "policies/apiserver/validation/validate.hpp"
#include "policies/apiserver/warnings/warnings.hpp"
#include <span>
#include <string>
#include <string_view>

namespace troupe::policies::kinds {

/// What only the host can tell, with its files and its cryptography. Null: not asked.
struct host_questions {
  bool (*knows_zone)(std::string_view name) = nullptr; ///< a time zone of a schedule
  /// Why a server could not use the certificate with the key, both in base64; empty if it could.
  std::string (*pair_complaint)(std::string_view certificate, std::string_view key) = nullptr;
};

/// What the server does with objects of one kind, beside what the table of resources says of it
/// (`schema::descriptor`). Whatever is missing is what all objects have.
struct kind {
  void (*defaults)(api::json::object& body) = nullptr;
  validation::rules valid{};
  /// The rules are for the form in which the object was sent, not for that in which it is stored.
  bool valid_as_served = false;
  strategy::hooks prepare{};
  /// Notes who sent a new object.
  void (*sent_by)(const admission::user& by, api::json::object& body) = nullptr;
  /// Rules that need the host; they come after all others.
  void (*ask_host)(const host_questions& host, const api::json::object& body, api::field_errors& errors) = nullptr;
  std::string (*advice_of_host)(const host_questions& host, const api::json::object& body) = nullptr;
  warnings::rule warn = nullptr;
  const printing::columns* columns = nullptr;
};

/// The entry of a kind, or one without anything.
[[nodiscard]] const kind& of(const api::group_version_kind& type) noexcept;
struct entry {
  std::string_view group, name;
  kind rules;
};
/// By group, then by name.
[[nodiscard]] std::span<const entry> all() noexcept;

} // namespace troupe::policies::kinds
