troupe_library(NAME net_owned SOURCES directory.cpp mounts.cpp process.cpp walk.cpp LINKS net_process fmt::fmt)
