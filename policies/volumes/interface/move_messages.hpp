#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// The documents that an API server exchanges with the move agents of two nodes.
/// `actors/kubelet/volumes/move_agent.hpp` lists the requests. Hosts of different releases exchange them, so a key
/// never changes.
namespace troupe::policies::cluster {

struct transfer_request {
  std::string move_id{}, handle{}, volume{};
  std::int64_t capacity{};
  std::optional<std::int64_t> bytes{}; ///< For "prepare": the space that the target needs

  static void fields(auto& self, auto field) {
    field("id", self.move_id);
    field("handle", self.handle);
    field("volume", self.volume);
    field("capacity", self.capacity);
    field("bytes", self.bytes);
  }
  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static transfer_request decode(std::string_view encoded);
};

/// Each response has only some of these fields.
struct transfer_response {
  std::int64_t bytes{};        ///< Of "measure". It is between 0 and 256 TiB, so a sum cannot overflow.
  bool is_complete = false;    ///< Of "measure": `bytes` includes all files.
  std::int64_t files{};        ///< Of "read": the files of this pass so far
  std::int64_t copied_bytes{}; ///< Of "read": the bytes of this pass so far
  bool is_done = false;        ///< Of "read" and "write": the pass has ended.
  bool is_hidden = false;      ///< Of "hide"

  static void fields(auto& self, auto field) {
    field.omit_empty("bytes", self.bytes);
    field.omit_empty("complete", self.is_complete);
    field.omit_empty("files", self.files);
    field.omit_empty("copiedBytes", self.copied_bytes);
    field.omit_empty("done", self.is_done);
    field.omit_empty("hidden", self.is_hidden);
  }
  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static transfer_response decode(std::string_view encoded);
};

} // namespace troupe::policies::cluster
