# Many files in one unit of the compiler, which shortens a whole build (docs/internals/decisions/0011).
include_guard()

# Divides files evenly into parts of at most so many; commas separate those of a part.
function(_troupe_divide files most result)
  set(parts "")
  if(files) # Not if all of it is APART.
    list(LENGTH files count)
    math(EXPR units "(${count} + ${most} - 1) / ${most}")
    foreach(unit RANGE 1 ${units})
      math(EXPR begin "${count} * (${unit} - 1) / ${units}")
      math(EXPR length "${count} * ${unit} / ${units} - ${begin}")
      list(SUBLIST files ${begin} ${length} part)
      list(JOIN part "," part)
      list(APPEND parts ${part})
    endforeach()
  endif()
  set(${result} ${parts} PARENT_SCOPE)
endfunction()

# Writes files below the source folder together into one unit; `result` has its path.
function(_troupe_write_unit name files result)
  list(TRANSFORM files REPLACE "^.+$" "#include \"\\0\"\n")
  list(JOIN files "" text)
  set(file ${CMAKE_BINARY_DIR}/units/${name}.cpp)
  file(CONFIGURE OUTPUT ${file} CONTENT "${text}" @ONLY)
  # What seems to hide another name, or to show an unnamed one, is in another file.
  set_source_files_properties(${file} PROPERTIES COMPILE_OPTIONS "-Wno-shadow;-Wno-subobject-linkage")
  set(${result} ${file} PARENT_SCOPE)
endfunction()

# The same into units `name`_1, …, of at most so many files; `result` has the units.
function(_troupe_write_units name files most result)
  set(written "")
  set(number 0)
  _troupe_divide("${files}" ${most} parts)
  foreach(part ${parts})
    math(EXPR number "${number} + 1")
    string(REPLACE "," ";" part ${part})
    _troupe_write_unit(${name}_${number} "${part}" file)
    list(APPEND written ${file})
  endforeach()
  set(${result} "${written}" PARENT_SCOPE)
endfunction()

# Compiles the files of a library together with those of others of its floor that have the same flags, which saves a
# third of the time of a whole build (docs/internals/decisions/0011). The library itself keeps what is APART.
function(_troupe_share_units floor)
  set(shared units_${floor}_${ARG_PCH})
  set_property(GLOBAL APPEND PROPERTY ${shared}_files ${ARG_SOURCES})
  set_property(GLOBAL APPEND PROPERTY ${shared}_links ${ARG_LINKS} ${ARG_PRIVATE_LINKS})
  set_property(GLOBAL APPEND PROPERTY troupe_${floor}_units ${shared})
  set_property(GLOBAL APPEND PROPERTY troupe_in_units ${ARG_NAME})
  if(ARG_APART)
    set_property(GLOBAL APPEND PROPERTY ${shared}_links $<LINK_ONLY:${ARG_NAME}>)
  endif()
  set(shared ${shared} PARENT_SCOPE)
endfunction()

# What a floor sees of the house: itself and what is below it.
set(troupe_floor_policies policies)
set(troupe_floor_storage storage policies)
set(troupe_floor_net net policies)
set(troupe_floor_actors actors storage net policies)
set(troupe_floor_tools tools actors storage net policies)

# A target for the units of libraries with the same flags. `below`: all units that they may need.
function(_troupe_make_unit_target target floor below)
  get_property(files GLOBAL PROPERTY ${target}_files)
  get_property(links GLOBAL PROPERTY ${target}_links)
  get_property(in_units GLOBAL PROPERTY troupe_in_units)
  _troupe_write_units(${target} "${files}" 60 written)
  add_library(${target} STATIC ${written})
  add_dependencies(${target} folders_linked)
  target_include_directories(${target} PRIVATE ${CMAKE_BINARY_DIR}/include/floor_${floor})
  string(REGEX REPLACE "^units_[a-z]+_" "" pch ${target})
  _troupe_use_pch(${target} ${pch})
  # What is in units is seen already.
  list(REMOVE_DUPLICATES links)
  list(REMOVE_ITEM links ${in_units})
  target_link_libraries(${target} PRIVATE troupe_flags ${links})
  list(REMOVE_ITEM below ${target})
  foreach(other ${below})
    target_link_libraries(${target} INTERFACE $<LINK_ONLY:${other}>)
  endforeach()
endfunction()

# Runs when all libraries have said what they have.
function(_troupe_make_units)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  file(GLOB_RECURSE code CONFIGURE_DEPENDS
    policies/*.[ch]pp storage/*.[ch]pp net/*.[ch]pp actors/*.[ch]pp tools/*.[ch]pp)
  add_custom_command(OUTPUT folders_linked.stamp
    COMMAND Python3::Interpreter tools/cmake/links.py
    COMMAND ${CMAKE_COMMAND} -E touch ${CMAKE_BINARY_DIR}/folders_linked.stamp
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} DEPENDS ${code} tools/cmake/links.py COMMENT "Checking who includes whom")
  add_custom_target(folders_linked DEPENDS folders_linked.stamp)
  foreach(floor policies storage net actors tools)
    set(root ${CMAKE_BINARY_DIR}/include/floor_${floor})
    file(MAKE_DIRECTORY ${root})
    set(below "")
    foreach(seen ${troupe_floor_${floor}})
      file(CREATE_LINK ${CMAKE_SOURCE_DIR}/${seen} ${root}/${seen} SYMBOLIC)
      get_property(units GLOBAL PROPERTY troupe_${seen}_units)
      list(APPEND below ${units})
    endforeach()
    list(REMOVE_DUPLICATES below)
    get_property(targets GLOBAL PROPERTY troupe_${floor}_units)
    list(REMOVE_DUPLICATES targets)
    foreach(target ${targets})
      _troupe_make_unit_target(${target} ${floor} "${below}")
    endforeach()
  endforeach()
endfunction()

if(TROUPE_UNITS)
  cmake_language(DEFER CALL _troupe_make_units)
endif()
