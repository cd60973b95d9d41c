#include "actors/kubelet/volumes/move_agent.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/kubelet/volumes/project_quota.hpp"
#include "actors/kubelet/volumes/volume_space.hpp"
#include "net/owned/tree_copy.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/volumes/interface/move_messages.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace {

using policies::cluster::transfer_request;
using policies::cluster::transfer_response;

constexpr std::chrono::seconds move_idle_timeout{90};
/// These keep a request short on a slow disk.
constexpr int measured_files_max = 50'000, read_steps_max = 512;

transfer_response measure_for_move(const std::string& path) {
  if (!std::filesystem::is_directory(path)) throw command_error(path + " does not exist");
  int files = 0;
  // A pod can disturb the walk. The size is only an estimate, and the copy reports unreadable files.
  const auto size = measure_volume(path, [&] { return ++files < measured_files_max; });
  return {.bytes = size.bytes, .is_complete = size.complete};
}

struct volume_transfer {
  std::unique_ptr<net::owned::tree_reader> reader{};
  std::unique_ptr<net::owned::tree_writer> writer{};
  bool hidden = false;

  transfer_response read(std::string& out) const {
    if (reader->done()) reader->start(hidden ? net::owned::copy_mode::exact : net::owned::copy_mode::live);
    for (int step = 0; step < read_steps_max && out.size() < volume_chunk_bytes / 2 && !reader->done(); ++step)
      net::owned::encode_change(out, reader->next());
    const auto& totals = reader->totals();
    return {.files = totals.files, .copied_bytes = totals.copied_bytes, .is_done = reader->done()};
  }

  [[nodiscard]] transfer_response write(std::string_view changes) const {
    while (!changes.empty())
      writer->apply(net::owned::decode_change(changes));
    return {.is_done = writer->done()};
  }
};

struct move_agent_state {
  static inline const char* name = "move_agent";
  struct session {
    std::map<std::string, volume_transfer> transfers{}; ///< By handle
    bool idle = false;
  };
  std::string home;
  disk_guard disk; ///< Only the target checks it, so a volume can leave a full node.
  std::size_t memory_bytes = 0;
  std::map<std::string, session> sessions; ///< By the ID of the move

  transfer_response run(std::string_view operation, const transfer_request& request, std::string_view in,
                        std::string& out) {
    const auto &id = request.move_id, &handle = request.handle;
    sessions[id].idle = false;
    if (operation == "move/end") sessions.erase(id);
    if (operation == "move/end" || operation == "move/renew") return {};
    const auto hidden = policies::volumes::hidden_handle(handle, id);
    const std::filesystem::path path = volume_path(home, handle), copy = volume_path(home, hidden);
    auto& transfer = sessions[id].transfers[handle];
    if (operation == "move/measure") return measure_for_move(path);
    if (operation == "move/read" && transfer.reader) return transfer.read(out);
    if (operation == "move/write" && transfer.writer) {
      disk.require_free_space(path.parent_path(), std::ssize(in));
      return transfer.write(in);
    }
    if (operation == "move/hide" && transfer.reader) {
      if (!transfer.hidden && !transfer.reader->is_in_place())
        throw command_error(path.string() + " was replaced during the move");
      transfer.hidden = transfer.hidden || hide_volume(home, hidden, request.volume);
      return {.is_hidden = transfer.hidden};
    }
    if (operation == "move/prepare") {
      prepare_volume_home(home, handle);
      if (std::filesystem::exists(path)) throw command_error(path.string() + " exists already; move it aside");
      disk.require_free_space(path.parent_path(), request.bytes.value_or(0));
    } else if (operation == "move/send") {
      transfer.reader = std::make_unique<net::owned::tree_reader>(path, memory_bytes);
      permit_hiding(home, hidden);
    } else if (operation == "move/receive") {
      std::filesystem::create_directory(copy);
      limit_directory(copy, request.capacity); // Only new files join a quota.
      transfer.writer = std::make_unique<net::owned::tree_writer>(copy, true, memory_bytes);
    } else {
      throw command_error("the node does not know this move, probably because it restarted");
    }
    return {};
  }
};

using move_agent_self = stateful<move_agent_state, volume_agent_actor::base>;

void expire_idle_move(move_agent_self* self, const std::string& id) {
  self->after("expire_idle_move", move_idle_timeout, [self, id] {
    const auto found = self->state.sessions.find(id);
    if (found == self->state.sessions.end()) return;
    if (!std::exchange(found->second.idle, true)) return expire_idle_move(self, id);
    self->state.sessions.erase(found);
  });
}

volume_agent_actor::behavior_type move_agent(move_agent_self* self, std::string home, disk_guard disk,
                                             std::size_t memory_bytes) {
  self->state.disk = std::move(disk);
  self->state.memory_bytes = memory_bytes;
  self->state.home = std::move(home);
  tell_state(self, [self] { return api::json::object{{"moves", self->state.sessions.size()}}; });
  return {
      [self](call_atom, const std::string& operation, const std::string& arguments,
             const std::string& data) -> caf::result<std::string, std::string> {
        const auto request = transfer_request::decode(arguments);
        const auto& id = request.move_id;
        if (!self->state.sessions.contains(id)) expire_idle_move(self, id);
        try {
          std::string out;
          const auto response = self->state.run(operation, request, data, out);
          return {response.encode(), std::move(out)};
        } catch (const std::exception& error) {
          self->state.sessions.erase(id);
          return make_error(errc::runtime_failed, error.what());
        }
      },
  };
}

} // namespace

volume_agent_actor spawn_move_agent(caf::local_actor& parent, const environment& env, std::string home,
                                    disk_guard disk) {
  return spawn_blocking(parent, env, move_agent, std::move(home), std::move(disk), copy_memory_bytes(env));
}

} // namespace troupe::actors::kubelet
