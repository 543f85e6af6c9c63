# SPDX-License-Identifier: GPL-2.0-or-later
# Writes the header OUTPUT with the version of this build. An unchanged header keeps its time.
execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/build-version
  OUTPUT_VARIABLE version OUTPUT_STRIP_TRAILING_WHITESPACE RESULT_VARIABLE status)
if(NOT status EQUAL 0)
  message(FATAL_ERROR "etc/build-version has failed: ${status}")
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "#define REGHA_BUILD_VERSION \"${version}\"\n")
