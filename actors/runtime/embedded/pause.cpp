#include "actors/runtime/embedded/pause.hpp"

namespace troupe::actors::runtime {

namespace {
/// The compiled pause/pause.c.
constexpr unsigned char program[] = {
#include TROUPE_PAUSE_PROGRAM
};
} // namespace

std::string_view pause_program() { return {reinterpret_cast<const char*>(program), sizeof program}; }

} // namespace troupe::actors::runtime
