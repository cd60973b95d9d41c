#pragma once
#include "net/nftables/transaction.hpp"

/// The kernel stores these bytes for `nft` and does not read them. `nft` crashes on annotations of a newer version, so
/// Troupe writes only forms that it has understood since 1.0, and never reads the annotations of a set.
namespace troupe::net::nftables {

[[nodiscard]] std::string set_annotations(const add_set& set);
[[nodiscard]] std::string comment_annotation(const std::string& comment);
/// Returns the comment in the annotations of a rule, or an empty string.
[[nodiscard]] std::string_view comment_in(std::string_view annotations);

} // namespace troupe::net::nftables
