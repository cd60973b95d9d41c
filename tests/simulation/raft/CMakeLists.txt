set(raft_helpers tests/storage/raft/describe.cpp tests/storage/raft/invariants.cpp tests/storage/raft/memory_storage.cpp)
# One test injects a bug into Raft, which the release library does not allow.
set(injectable ${TROUPE_INJECTABLE})
list(FILTER injectable INCLUDE REGEX "^storage/")
troupe_test(simulation_raft_test OPTIMIZED SOURCES cluster.cpp faults.cpp network.cpp simulation_test.cpp
  EXTRA ${raft_helpers} ${injectable} LINKS policies storage LABELS simulation)
target_compile_definitions(simulation_raft_test PRIVATE TROUPE_MUTATIONS)
# It is the longest of its kind, and so begins first.
set_tests_properties(simulation_raft_test PROPERTIES COST 1000)
# Members that forget everything, and who keeps them together.
troupe_test(simulation_forgetful_test OPTIMIZED SOURCES forgetful.cpp forgetful_faults.cpp forgetful_test.cpp forgetful_upkeep.cpp EXTRA ${raft_helpers} LINKS policies storage LABELS simulation TIMEOUT 900)
