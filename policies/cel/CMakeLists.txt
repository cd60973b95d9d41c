pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET GLOBAL re2)
# Its flags name an older standard of C++ than ours.
set_target_properties(PkgConfig::RE2 PROPERTIES INTERFACE_COMPILE_OPTIONS "")
troupe_library(NAME policies_cel
  SOURCES *
  LINKS policies_api PkgConfig::RE2)
