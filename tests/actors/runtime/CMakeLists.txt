troupe_test(NAME actors_runtime_test PCH actor
  SOURCES cgroups_test.cpp archive.hpp fake_backend.hpp hollow_test.cpp host_logs_test.cpp image_pull_test.cpp image_store_test.cpp json_codec_test.cpp layer_stack_test.cpp living_test.cpp log_rotation_test.cpp pods_test.cpp
          session_test.cpp
  LINKS actors_runtime support_registry archive ZLIB::ZLIB
  LABELS actor)
