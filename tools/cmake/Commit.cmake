# cmake -DFROM=SOURCE_DIRECTORY -DTO=FILE -P Commit.cmake: defines `source_commit` of actors/process/version.hpp.
cmake_minimum_required(VERSION 3.25)

set(commit "$Format:%H$") # `git archive` fills this in.
# Git would also find a repository above an unpacked archive, and report an unrelated commit.
if(EXISTS "${FROM}/.git")
  execute_process(COMMAND git -C "${FROM}" describe --always --dirty --abbrev=40 --exclude=*
                  OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE)
endif()
if(NOT commit MATCHES "^[0-9a-f]+(-dirty)?$")
  message(STATUS "The commit of the sources is unknown, so `troupe version` cannot show it")
  set(commit "")
endif()
# An unchanged file keeps its timestamp, so nothing is rebuilt.
file(CONFIGURE OUTPUT "${TO}" CONTENT "namespace troupe::actors::cluster {
const char* source_commit() { return \"${commit}\"; }
}
")
