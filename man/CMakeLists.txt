# SPDX-License-Identifier: GPL-2.0-or-later
# Converts each NAME.SECTION.md to a man page and installs it.
find_program(LOWDOWN lowdown)
if(NOT LOWDOWN)
  message(STATUS "lowdown not found: the man pages will not be built")
  return()
endif()
string(TIMESTAMP date %Y-%m-%d UTC) # CMake honours SOURCE_DATE_EPOCH.

file(GLOB sources CONFIGURE_DEPENDS *.[1-8].md)
foreach(source ${sources})
  get_filename_component(page ${source} NAME_WLE)
  string(REGEX MATCH "[1-8]$" section ${page})
  if(page STREQUAL "regha-metrics.7") # Its lists are generated from the tables in console/fields.
    add_custom_command(OUTPUT ${page}.md DEPENDS regha-manual ${source}
      COMMAND regha-manual ${source} > ${page}.md)
    set(source ${CMAKE_CURRENT_BINARY_DIR}/${page}.md)
  endif()
  add_custom_command(OUTPUT ${page} DEPENDS ${source} convert.cmake links.awk
    COMMAND ${CMAKE_COMMAND} -DLOWDOWN=${LOWDOWN} -DSOURCE=${source} -DPAGE=${page}
      -DVERSION=${PROJECT_VERSION} -DDATE=${date} -P ${CMAKE_CURRENT_SOURCE_DIR}/convert.cmake)
  list(APPEND pages ${CMAKE_CURRENT_BINARY_DIR}/${page})
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section})
endforeach()
add_custom_target(manual ALL DEPENDS ${pages})
add_dependencies(programs manual)
