# Built on demand, for the scripts beside it.
add_executable(cel_evaluate EXCLUDE_FROM_ALL cel_evaluate.cpp)
target_link_libraries(cel_evaluate PRIVATE troupe_flags policies_cel)
_troupe_use_pch(cel_evaluate pure)
