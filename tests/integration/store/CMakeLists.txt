# The program that is killed, and the test that kills it.
add_executable(store_kill_child kill_child.cpp)
target_link_libraries(store_kill_child PRIVATE actors)
troupe_compile_as(store_kill_child actor_test)

troupe_test(store_kill_test SOURCES kill_test.cpp LINKS storage LABELS integration)
target_compile_definitions(store_kill_test PRIVATE STORE_KILL_CHILD="$<TARGET_FILE:store_kill_child>")
add_dependencies(store_kill_test store_kill_child)
