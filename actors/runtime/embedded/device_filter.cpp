#include "actors/runtime/embedded/device_filter.hpp"
#include "actors/runtime/interface/files.hpp"
#include <array>
#include <cstddef>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/bpf.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace {

/// The program returns 0 to deny an access. A jump's offset is the number of instructions that it skips.
auto program_that_denies(int major, int minor) {
  constexpr std::uint8_t load = BPF_LDX | BPF_MEM | BPF_W, set = BPF_ALU64 | BPF_K, skip_unless = BPF_JMP | BPF_JNE;
  constexpr int mknod = BPF_DEVCG_ACC_MKNOD << 16 | BPF_DEVCG_DEV_CHAR, type_mask = 0xffff;
  return std::to_array<bpf_insn>({
      {set | BPF_MOV, BPF_REG_0, 0, 0, 1},
      {load, BPF_REG_2, BPF_REG_1, offsetof(bpf_cgroup_dev_ctx, major), 0},
      {skip_unless, BPF_REG_2, 0, 7, major},
      {load, BPF_REG_2, BPF_REG_1, offsetof(bpf_cgroup_dev_ctx, minor), 0},
      {skip_unless, BPF_REG_2, 0, 5, minor},
      {load, BPF_REG_2, BPF_REG_1, offsetof(bpf_cgroup_dev_ctx, access_type), 0},
      {BPF_JMP | BPF_JEQ, BPF_REG_2, 0, 3, mknod},
      {set | BPF_AND, BPF_REG_2, 0, 0, type_mask},
      {skip_unless, BPF_REG_2, 0, 1, BPF_DEVCG_DEV_CHAR},
      {set | BPF_MOV, BPF_REG_0, 0, 0, 0},
      {BPF_JMP | BPF_EXIT, 0, 0, 0, 0},
  });
}

/// The kernel allows an access only if all programs of the cgroup do.
error_or<> attach_device_program(const std::string& cgroup, int major, int minor) {
  const net::process::fd directory(::open(cgroup.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory) return files::errno_failure("open " + cgroup);
  const auto instructions = program_that_denies(major, minor);
  bpf_attr request;
  std::memset(&request, 0, sizeof request); // The kernel rejects a request unless all unused bytes are zero.
  request.prog_type = BPF_PROG_TYPE_CGROUP_DEVICE;
  request.insn_cnt = instructions.size();
  request.insns = reinterpret_cast<std::uintptr_t>(instructions.data());
  request.license = reinterpret_cast<std::uintptr_t>("Apache-2.0");
  const net::process::fd program(static_cast<int>(::syscall(SYS_bpf, BPF_PROG_LOAD, &request, sizeof request)));
  if (!program) return files::errno_failure("load a device filter");

  std::memset(&request, 0, sizeof request);
  request.target_fd = static_cast<std::uint32_t>(directory.number());
  request.attach_bpf_fd = static_cast<std::uint32_t>(program.number());
  request.attach_type = BPF_CGROUP_DEVICE;
  request.attach_flags = BPF_F_ALLOW_MULTI;
  if (::syscall(SYS_bpf, BPF_PROG_ATTACH, &request, sizeof request) != 0)
    return files::errno_failure("attach a device filter to " + cgroup);
  return {};
}

} // namespace

error_or<> deny_character_device(const std::string& cgroup, int major, int minor) {
  if (files::exists(cgroup + "/cgroup.controllers")) return attach_device_program(cgroup, major, minor);
  return files::put(cgroup + "/devices.deny", fmt::format("c {}:{} rwm", major, minor));
}

} // namespace troupe::actors::runtime
