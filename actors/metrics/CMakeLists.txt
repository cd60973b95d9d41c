troupe_library(NAME actors_metrics PCH actor
  SOURCES collector.cpp instruments.cpp load.cpp process.cpp
  LINKS actors_base actors_directory actors_kubelet_interface policies_api policies_metrics policies_oci)
