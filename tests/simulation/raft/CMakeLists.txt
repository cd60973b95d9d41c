set(raft_helpers tests/storage/raft/describe.cpp tests/storage/raft/invariants.cpp tests/storage/raft/memory_storage.cpp)
troupe_test(simulation_raft_test OPTIMIZED SOURCES cluster.cpp faults.cpp network.cpp simulation_test.cpp EXTRA ${raft_helpers} LINKS policies storage LABELS simulation)
# It is the longest of its kind, and so begins first.
set_tests_properties(simulation_raft_test PROPERTIES COST 1000)
# Members that forget everything, and who keeps them together.
troupe_test(simulation_forgetful_test OPTIMIZED SOURCES forgetful.cpp forgetful_faults.cpp forgetful_test.cpp forgetful_upkeep.cpp EXTRA ${raft_helpers} LINKS policies storage LABELS simulation TIMEOUT 900)
