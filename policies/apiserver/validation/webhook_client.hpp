#pragma once
#include "policies/apiserver/validation/report.hpp"

/// What admission webhooks, conversion webhooks and API services say alike of the server that they name.
namespace troupe::policies::validation {

/// A WebhookClientConfig: a URL or a Service.
void check_webhook_client(report& out, const field_path& at, const json::object& client);
void check_service_reference(report& out, const field_path& at, const json::object& service);

/// The versions of a review that a webhook reads; one of them must be known.
void check_review_versions(report& out, const field_path& at, const json::array* versions);
/// The first of them that is known; empty if none is.
[[nodiscard]] std::string_view review_version(const json::array* versions) noexcept;

} // namespace troupe::policies::validation
