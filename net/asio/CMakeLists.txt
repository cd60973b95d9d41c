# The only place that compiles Boost.Asio's own sources; everybody else links it.
troupe_library(NAME net_asio PCH none
  SOURCES asio.cpp
  LINKS Boost::system OpenSSL::SSL OpenSSL::Crypto Threads::Threads spdlog::spdlog)
target_compile_definitions(net_asio PUBLIC BOOST_ASIO_SEPARATE_COMPILATION)
if(TROUPE_SANITIZE MATCHES "thread")
  # Asio's fences are not seen by the sanitizer; its queues are guarded by mutexes, which are.
  target_compile_options(net_asio PUBLIC -Wno-tsan)
endif()
