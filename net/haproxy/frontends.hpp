#pragma once
#include "net/haproxy/configuration.hpp"

/// The parts of the configuration for `routing_table::frontends`. What has a name that cannot be written is left out.
namespace troupe::net::haproxy {

[[nodiscard]] std::string hexadecimal(std::string_view bytes);

/// A path with dots for a segment would match one route and mean another to the backend.
inline constexpr std::string_view dot_segment_rule =
    "  http-request deny deny_status 400 if { path -m reg -i '(/|%2f)([.]|%2e){1,2}(/|%2f|$)' }\n";

/// Returns one word of a configuration line, with every byte escaped. HAProxy must not read the word as a format.
[[nodiscard]] std::string escaped_word(std::string_view bytes);

/// Returns a format that yields these bytes.
[[nodiscard]] std::string verbatim(std::string_view bytes);

/// Returns a format for the template. It uses the variables that a backend with options sets first.
[[nodiscard]] std::string template_format(const policies::http_routes::text_template& parts);

/// Adds a file that is named after its content, and returns the name.
std::string add_file(configuration& to, std::string content, std::string_view extension);

/// The lines of a frontend that choose a backend. For HTTP the variables `txn.host` and `txn.path` are set before.
[[nodiscard]] std::string choice_lines(const policies::http_routes::frontend& frontend);

/// The lines of a backend that are not its servers.
[[nodiscard]] std::string treatment_lines(const policies::http_routes::treatment& how);

} // namespace troupe::net::haproxy
