troupe_library(NAME tools_bench PCH pure
  SOURCES api_bench.cpp api_client.cpp bench.cpp bench_namespace.cpp closed_loop.cpp etcd_bench.cpp etcd_requests.cpp
          etcd_watches.cpp event_feed.cpp h1_lane.cpp h2_lane.cpp histogram.cpp hollow_bench.cpp idle_bench.cpp
          interrupt.cpp kubeconfig.cpp lane.cpp link.cpp load_plan.cpp loop_report.cpp own_cluster.cpp
          pod_phases.cpp pods_bench.cpp procfs.cpp progress.cpp report.cpp request_pattern.cpp response_scan.cpp
          sample.cpp startup_bench.cpp watch_loop.cpp
  APART machine.cpp
  LINKS policies_api net_http net_process
  PRIVATE_LINKS net_certificates net_owned tools_options PkgConfig::NGHTTP2 policies_documents fmt::fmt)
set(build_type ${CMAKE_BUILD_TYPE})
if(TROUPE_SANITIZE)
  set(build_type "${TROUPE_SANITIZE} sanitized")
endif()
target_compile_definitions(tools_bench PRIVATE TROUPE_VERSION="${PROJECT_VERSION}" TROUPE_BUILD_TYPE="${build_type}")
