troupe_test(NAME actors_simulation_test PCH actor
  SOURCES disk_test.cpp encryption_test.cpp node_network_test.cpp volatile_test.cpp world_test.cpp
  LINKS actors_simulation
  LABELS actor)
