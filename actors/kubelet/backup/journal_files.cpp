#include "actors/kubelet/backup/journal_files.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/user_files/text_file.hpp"
#include "policies/framework/command_error.hpp"
#include <array>
#include <atomic>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::kubelet {

std::string backup_journal_name(std::size_t number) {
  return number == 0 ? ".backup-journal" : fmt::format(".backup-journal-{}", number);
}

bool backup_journal_exists(const std::string& home, std::size_t number) {
  return runtime::files::exists(home + "/" + backup_journal_name(number));
}

policies::cluster::job_journal read_backup_journal(const std::string& home, std::size_t number) {
  const std::string path = std::filesystem::path(home) / backup_journal_name(number);
  if (!std::filesystem::exists(path)) return {};
  auto saved = policies::cluster::job_journal::decode(unwrap(net::user_files::read_text(path)));
  if (!saved) throw command_error(path + " is damaged; delete it and the .backup-* directories");
  return std::move(*saved);
}

std::shared_ptr<void> try_reserve_backup_journal(std::size_t number) {
  static std::array<std::atomic<bool>, backup_journals_max> reserved{};
  auto& flag = reserved.at(number);
  if (flag.exchange(true)) return nullptr;
  return {&flag, [](std::atomic<bool>* held) { *held = false; }};
}

} // namespace troupe::actors::kubelet
