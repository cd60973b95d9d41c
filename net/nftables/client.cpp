#include "net/nftables/client.hpp"
#include "net/netlink/request.hpp"
#include "net/nftables/batch.hpp"
#include "net/nftables/syntax.hpp"
#include "net/process/fd.hpp"
#include <arpa/inet.h>
#include <atomic>
#include <cerrno>
#include <linux/capability.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace troupe::net::nftables {

namespace {

/// The kernel's generations from `first` to `last` differ only by calls of `commit_update`.
struct alignas(8) update_range {
  std::uint32_t first, last;
};
std::atomic<update_range> own_updates{update_range{0, 0}};

std::uint32_t kernel_generation() {
  const netlink::request<nfgenmsg> question(NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETGEN, NLM_F_ACK);
  std::uint32_t id = 0;
  const auto read = [&](const nlmsghdr* answer) {
    netlink::for_attributes(answer, sizeof(nfgenmsg), [&](const nlattr* each) {
      if (mnl_attr_get_type(each) == NFTA_GEN_ID) id = ntohl(mnl_attr_get_u32(each));
    });
  };
  return netlink::exchange(question.header, read, NETLINK_NETFILTER) == 0 ? id : 0;
}

tl::unexpected<error> rejected(const transaction& changes, const nlmsgerr& cause) {
  constexpr std::size_t command_bytes_max = 300; // One command can have thousands of elements.
  const auto position = cause.msg.nlmsg_seq;
  if (position == 0 || position > changes.commands.size())
    return failure(error::from_errno("the kernel rejected the transaction", -cause.error));
  const auto command = to_text(changes.commands[position - 1]).substr(0, command_bytes_max);
  return failure(error::from_errno(fmt::format("the kernel rejected \"{}\"", command), -cause.error));
}

/// The kernel handles the batch during `send`, and responds only to messages that fail.
error_or<> read_result(int socket, const transaction& changes) {
  alignas(nlmsghdr) std::array<char, 1024> buffer{};
  while (true) {
    const auto size = ::recv(socket, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size < 0 && errno == EAGAIN) return {};
    if (size < 0 && errno == ENOBUFS) continue; // Later errors were lost, but the first one is still queued.
    if (size < 0) return netlink::failure("read the result of the transaction", errno);
    const auto* message = reinterpret_cast<const nlmsghdr*>(buffer.data());
    if (message->nlmsg_type != NLMSG_ERROR) continue;
    const auto& result = *static_cast<const nlmsgerr*>(mnl_nlmsg_get_payload(message));
    if (result.error != 0) return rejected(changes, result);
  }
}

error_or<> send_batch(const transaction& changes) {
  if (changes.empty()) return {};
  const auto batch = encode_batch(changes);
  const process::fd kernel(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
  if (!kernel) return netlink::failure("connect to nf_tables", errno);
  const auto set_option = [&](int level, int name, int number) {
    return ::setsockopt(kernel.number(), level, name, &number, sizeof number) == 0;
  };
  set_option(SOL_NETLINK, NETLINK_CAP_ACK, 1); // Otherwise, each error repeats its whole message.
  // A transaction must fit into the send buffer. In a user namespace, a sysctl of the host limits that.
  const auto size = static_cast<int>(batch.size());
  if (!set_option(SOL_SOCKET, SO_SNDBUFFORCE, size)) set_option(SOL_SOCKET, SO_SNDBUF, size);
  if (::send(kernel.number(), batch.data(), batch.size(), 0) >= 0) return read_result(kernel.number(), changes);
  if (errno != EMSGSIZE) return netlink::failure("send the transaction", errno);
  return failure(error_code::limit_exceeded,
                 fmt::format("the transaction is too large; raise the host's sysctl net.core.wmem_max to {}", size));
}

} // namespace

error_or<> commit(const transaction& changes) {
  if (!changes.empty()) own_updates = update_range{0, 0};
  return send_batch(changes);
}

error_or<> commit_update(const transaction& changes) {
  if (changes.empty()) return {};
  const auto before = kernel_generation();
  auto done = send_batch(changes);
  if (done && before != 0 && kernel_generation() == before + 1) {
    const auto known = own_updates.load();
    own_updates = update_range{known.last == before ? known.first : before, before + 1};
  }
  return done;
}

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
