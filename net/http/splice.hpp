#pragma once
#include "net/http/byte_stream.hpp"

namespace troupe::net::http {

/// Starts both streams and passes the bytes of each to the other, as fast as that takes them, until one of them ends.
void splice(const byte_stream_ptr& one, const byte_stream_ptr& other);

} // namespace troupe::net::http
