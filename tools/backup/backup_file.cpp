#include "tools/backup/backup_file.hpp"
#include <fmt/format.h>

namespace troupe::tools::backup {

error_or<storage::backup::summary> verify(const std::string& path,
                                          const std::function<void(const storage::backup::entry&)>& look) {
  auto source = read_from(path);
  if (!source) return tl::unexpected(source.error());
  storage::backup::reader from(std::move(*source));
  auto failed = [&](const storage::backup::error& e) {
    return failure(fmt::format("{}: {}", path, e.text()));
  };
  if (auto head = from.open(); !head) return failed(head.error());
  key_progress line("checked");
  for (;;) {
    auto e = from.next();
    if (!e) return failed(e.error());
    if (!*e) return from.found();
    line.one_more();
    if (look) look(**e);
  }
}

} // namespace troupe::tools::backup
