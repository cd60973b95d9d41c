#pragma once
#include "policies/api/json.hpp"
#include <cstdint>
#include <optional>
#include <string>

namespace troupe::tools::chaos {

/// What a client asked of a register, and what came of it: enough for others to judge whether the registers were
/// linearizable. It is noted when it is asked for, so that those without an answer are there, too.
struct operation {
  enum class outcome : std::uint8_t {
    unknown, ///< it may have happened, or may still happen
    refused, ///< it did not happen
    done,
  };
  std::size_t client = 0;
  std::string key;                           ///< the config map
  std::string token;                         ///< what was written to the client's own field; empty: a read
  std::int64_t after = 0;                    ///< on condition that this is the last revision; 0: on none
  std::uint64_t call_ms = 0;
  std::optional<std::uint64_t> return_ms;    ///< none: the run ended before
  outcome result = outcome::unknown;
  std::int64_t revision = 0;                 ///< of the register, with the answer
  api::json::object data;                    ///< what a read saw, by fields
};

/// The field of the register that only this client writes.
[[nodiscard]] std::string field_of(std::size_t client);
/// One line of JSON, without its end.
[[nodiscard]] std::string line_of(const operation& o);

} // namespace troupe::tools::chaos
