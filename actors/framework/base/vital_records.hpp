#pragma once
#include "actors/framework/base/vitals.hpp"
#include <memory>

// Only the actors' stats and their table use these.
namespace troupe::actors {

struct vital_record;
using vital_record_ptr = std::shared_ptr<vital_record>;

[[nodiscard]] vital_record_ptr add_vitals(std::uint64_t actor);
void remove_vitals(std::uint64_t actor);
/// Null for an actor that has ended.
[[nodiscard]] vital_record_ptr find_vitals(std::uint64_t actor);
void record_message(vital_record& record, std::uint64_t actor, const policies::inspection::handled_message& message);

} // namespace troupe::actors
