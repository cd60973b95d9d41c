troupe_library(NAME actors_devices PCH glue SOURCES *
  LINKS actors_base actors_directory actors_kubelet actors_runtime net_devices policies_devices policies_dra
  PRIVATE_LINKS net_csi policies_node)
