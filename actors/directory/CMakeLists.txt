troupe_library(NAME actors_directory PCH actor SOURCES behavior.cpp dependencies.cpp LINKS actors_base policies_cluster)
