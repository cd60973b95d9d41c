#include "net/nftables/client.hpp"
#include "net/process/fd.hpp"
#include "net/process/process.hpp"
#include <arpa/inet.h>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <limits>
#include <linux/capability.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace troupe::net::nftables {

namespace {

constexpr std::chrono::minutes nft_timeout{5};
constexpr std::size_t nft_error_bytes_max = 2000; ///< nft repeats the failed command, which can be megabytes long

/// The kernel's generations from `first` to `last` differ only by calls of `client::update`.
struct alignas(8) update_range {
  std::uint32_t first, last;
};
std::atomic<update_range> own_updates{update_range{0, 0}};

std::uint32_t kernel_generation() {
  struct {
    nlmsghdr header;
    nfgenmsg body;
  } question{};
  question.header.nlmsg_len = sizeof question;
  question.header.nlmsg_type = NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETGEN;
  question.header.nlmsg_flags = NLM_F_REQUEST;
  process::fd kernel(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
  if (!kernel || ::send(kernel.number(), &question, sizeof question, 0) < 0) return 0;
  alignas(nlmsghdr) char answer[1024];
  auto size = ::recv(kernel.number(), answer, sizeof answer, 0);
  nlmsghdr header{};
  if (size < static_cast<ssize_t>(sizeof question)) return 0;
  std::memcpy(&header, answer, sizeof header);
  if (header.nlmsg_type != (NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_NEWGEN)) return 0;
  for (auto at = static_cast<ssize_t>(sizeof question); at + static_cast<ssize_t>(sizeof(nlattr)) <= size;) {
    nlattr attribute{};
    std::memcpy(&attribute, answer + at, sizeof attribute);
    if (attribute.nla_len < sizeof attribute || at + attribute.nla_len > size) return 0;
    std::uint32_t id = 0;
    if ((attribute.nla_type & NLA_TYPE_MASK) == NFTA_GEN_ID && attribute.nla_len >= sizeof attribute + sizeof id) {
      std::memcpy(&id, answer + at + sizeof attribute, sizeof id);
      return ntohl(id);
    }
    at += NLA_ALIGN(attribute.nla_len);
  }
  return 0;
}

error_or<std::string> run_nft(text::command_line argv) {
  auto done = process::run(
      {.argv = std::move(argv), .limit = nft_timeout, .output_limit = std::numeric_limits<std::size_t>::max()});
  if (done.ok()) return std::move(done.out);
  if (done.timed_out) return failure(fmt::format("nft did not finish in {} minutes", nft_timeout.count()));
  if (done.code < 0) return failure("cannot run nft (package nftables): " + done.err);
  if (done.err.empty()) return failure(fmt::format("nft exited with status {}", done.code));
  // Skip the name of the input file, which differs from call to call.
  const auto begin = done.err.find("Error: ");
  return tl::unexpected(done.err.substr(begin == std::string::npos ? 0 : begin, nft_error_bytes_max));
}

/// The commands are passed in a file. Through a pipe, nft would commit the first part of a transaction if this process
/// were killed while writing it.
error_or<std::string> run_nft_script(const std::string& commands) {
  auto failed = [](int number) { return failure(error::from_errno("cannot pass commands to nft", number)); };
  process::fd file(::memfd_create("nft-commands", MFD_CLOEXEC));
  if (!file) return failed(errno);
  const auto text = commands + '\n';
  for (std::string_view rest = text; !rest.empty();) {
    const auto written = ::write(file.number(), rest.data(), rest.size());
    if (written < 0) return failed(errno);
    rest.remove_prefix(static_cast<std::size_t>(written));
  }
  std::error_code error;
  const auto self = std::filesystem::read_symlink("/proc/self", error);
  if (error) return failed(error.value());
  return run_nft({"nft", "--file", fmt::format("/proc/{}/fd/{}", self.string(), file.number())});
}

} // namespace

error_or<std::string> client::run(const std::string& commands) {
  own_updates = update_range{0, 0};
  return run_nft_script(commands);
}

error_or<std::string> client::update(const std::string& commands) {
  const auto before = kernel_generation();
  auto done = run_nft_script(commands);
  if (done && before != 0 && kernel_generation() == before + 1) {
    const auto known = own_updates.load();
    own_updates = update_range{known.last == before ? known.first : before, before + 1};
  }
  return done;
}

error_or<std::string> client::list_rules() { return run_nft({"nft", "--handle", "--terse", "list", "ruleset"}); }

bool permitted() noexcept {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3]{};
  if (::syscall(SYS_capget, &header, data) != 0) return false;
  return data[CAP_TO_INDEX(CAP_NET_ADMIN)].effective & CAP_TO_MASK(CAP_NET_ADMIN);
}

std::uint32_t generation() {
  const auto now = kernel_generation();
  const auto known = own_updates.load();
  return now == known.last ? known.first : now;
}

} // namespace troupe::net::nftables
