troupe_library(NAME net_http PCH pure
  SOURCES backlog.cpp client.cpp client_session.cpp connection.cpp exchange.cpp gzip.cpp h1_body.cpp h1_encode.cpp
          h1_head.cpp h1_session.cpp h2_session.cpp h2_stream.cpp headers.cpp loop.cpp message.cpp negotiation.cpp
          responder.cpp server.cpp server_core.cpp splice.cpp target.cpp upgraded_stream.cpp
  APART listener.cpp
  LINKS net_tls net_asio
  PRIVATE_LINKS PkgConfig::NGHTTP2 ZLIB::ZLIB fmt::fmt spdlog::spdlog)
