# Every decision, as pure functions: no input or output, no clock, no thread, no actor.
foreach(dir mutations api routing schema strategy defaulting validation coverage warnings patch printing pod_security admission kinds authorization static_pods queueing supervision pipeline volumes scheduling controllers cluster election node devices services network joining oci metrics chaos inspection)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${dir}/CMakeLists.txt)
    add_subdirectory(${dir})
  endif()
endforeach()

add_subdirectory(documents)
add_subdirectory(audit)
add_subdirectory(managed_fields)
add_subdirectory(kubectl)
