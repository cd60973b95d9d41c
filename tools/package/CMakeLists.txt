# `cmake --install build/release --prefix DIR`, and the Debian package: `cmake --build --preset release --target deb`.
include(GNUInstallDirs)
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME troupe)

install(TARGETS troupe RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
set(doc ${CMAKE_INSTALL_DATADIR}/doc/troupe)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/tools/sample/ DESTINATION ${doc}/examples USE_SOURCE_PERMISSIONS)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/docs ${CMAKE_SOURCE_DIR}/tools/chaos/scenarios DESTINATION ${doc})
install(FILES ${CMAKE_SOURCE_DIR}/README.md DESTINATION ${doc})
install(FILES ${CMAKE_SOURCE_DIR}/LICENSE DESTINATION ${doc} RENAME copyright)

# These depend on where it is installed to, which is known only then, and on what the program says of itself.
set(TROUPE_MADE ${CMAKE_CURRENT_BINARY_DIR}/made)
install(CODE "
  set(program [==[${CMAKE_BINARY_DIR}/troupe]==])
  set(made [==[${TROUPE_MADE}]==])
  set(unit [==[${CMAKE_CURRENT_SOURCE_DIR}/troupe.service]==])
  set(bin [==[${CMAKE_INSTALL_BINDIR}]==])
  set(data [==[${CMAKE_INSTALL_DATADIR}]==])")
install(SCRIPT ${CMAKE_CURRENT_SOURCE_DIR}/install.cmake)

# The release files of this build. tools/release creates all of them.
foreach(format deb tarball)
  add_custom_target(${format} DEPENDS troupe VERBATIM USES_TERMINAL
    COMMAND ${CMAKE_SOURCE_DIR}/tools/release --binary $<TARGET_FILE:troupe> --format ${format} --output ${CMAKE_BINARY_DIR})
endforeach()
