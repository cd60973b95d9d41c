#pragma once
#include "net/certificates/certificate.hpp"
#include "net/certificates/disk.hpp"
#include <filesystem>

namespace troupe::net::certificates {

/// These replace a file atomically and durably, with mode 0600 and 0644 respectively.
[[nodiscard]] result<void> save_private(const std::filesystem::path& file, std::string_view text);
[[nodiscard]] result<void> save_public(const std::filesystem::path& file, std::string_view text);
/// At most 8 MiB.
[[nodiscard]] result<std::string> load(const std::filesystem::path& file);

/// `<stem>.crt` and `<stem>.key` in `folder`.
[[nodiscard]] result<void> save(const credential& what, const std::filesystem::path& folder, const std::string& stem,
                                   disk& files = local_disk());
/// The same for a pair that is in use: after a crash in the middle `load_credential` gives the old or the new pair.
[[nodiscard]] result<void> replace(const credential& what, const std::filesystem::path& folder,
                                   const std::string& stem,
                                   disk& files = local_disk());
/// Completes a `replace` that was cut off.
[[nodiscard]] result<credential> load_credential(const std::filesystem::path& folder, const std::string& stem,
                                   disk& files = local_disk());

} // namespace troupe::net::certificates
