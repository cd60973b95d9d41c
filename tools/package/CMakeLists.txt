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

# What it runs with is said once, for those who build it, too.
file(READ ${CMAKE_SOURCE_DIR}/tools/packages packages)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tools/packages)
if(NOT packages MATCHES "\nrun=\"([^\"]+)\"")
  message(FATAL_ERROR "tools/packages does not say what the program runs with")
endif()
string(REGEX REPLACE "[ \n]+" ", " TROUPE_RUNS_WITH "${CMAKE_MATCH_1}")

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME troupe)
set(CPACK_PACKAGE_VERSION ${PROJECT_VERSION})
set(CPACK_PACKAGE_CONTACT "The authors of Troupe <troupe@localhost>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Kubernetes-compatible cluster in one binary")
set(CPACK_PACKAGE_DESCRIPTION "Troupe works with kubectl, client libraries and manifests unchanged. The API server,
store, scheduler, controllers and container runtime are one binary. A cluster
can run on one machine or on many.")
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR})
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_INSTALL_CMAKE_PROJECTS "${CMAKE_BINARY_DIR};troupe;troupe;/")
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
    OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "${TROUPE_RUNS_WITH}")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "kubernetes-client, haproxy, restic, slirp4netns, tzdata, uidmap")
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "umoci, bash-completion, wireguard-tools, wireguard-go")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(scripts ${CMAKE_CURRENT_SOURCE_DIR}/debian)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${scripts}/postinst ${scripts}/prerm ${scripts}/postrm ${scripts}/conffiles)
include(CPack)

# `package`, which CPack makes, would build all tests first.
add_custom_target(deb COMMAND ${CMAKE_CPACK_COMMAND} --config ${CMAKE_BINARY_DIR}/CPackConfig.cmake
                  WORKING_DIRECTORY ${CMAKE_BINARY_DIR} DEPENDS troupe VERBATIM USES_TERMINAL)
add_custom_target(tarball COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/make-tarball $<TARGET_FILE:troupe> ${CMAKE_BINARY_DIR}
                  DEPENDS troupe VERBATIM USES_TERMINAL)
