# SPDX-License-Identifier: GPL-2.0-or-later
# What former commits stored and what programs rely on, and that this build still has it: CONTRIBUTING.md.
add_test(NAME kept/programs COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/programs_test.py ${CMAKE_SOURCE_DIR} $<TARGET_FILE_DIR:reghad>)
set_tests_properties(kept/programs PROPERTIES LABELS "unit;sanitized")

# The full check has no time for these, which repeat parts of other releases. tests/lab/long runs them.
set(long_parts 1039469/n1 1039469/node 1039469/wire 40a66469/n1 40a66469/node 5e29ecbc/setup.txt
  6e95bff9/members 6e95bff9/node 6e95bff9/removal
  98571cfe/members 98571cfe/n1 98571cfe/node 98571cfe/recovery 98571cfe/wire
  66119ef2/members 66119ef2/n1 66119ef2/node 66119ef2/recovery 66119ef2/setup.txt 66119ef2/wire
  00b6d25a/members 00b6d25a/n1 00b6d25a/production 00b6d25a/recovery)

# Adds one test for each release that has `part`, so that the releases can run side by side.
# `build` is the label that selects the build in which the full check runs them.
function(add_kept_tests name part timeout cost build)
  get_filename_component(program ${name} NAME)
  file(GLOB parts CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */${part})
  list(REMOVE_ITEM parts ${long_parts})
  foreach(path IN LISTS parts)
    get_filename_component(release ${path} DIRECTORY)
    add_test(NAME ${name}/${release} COMMAND Python3::Interpreter
      ${CMAKE_CURRENT_SOURCE_DIR}/${program}_test.py ${CMAKE_BINARY_DIR} ${release})
    set_tests_properties(${name}/${release} PROPERTIES
      TIMEOUT ${timeout} COST ${cost} SKIP_RETURN_CODE 77 LABELS "root;${build}")
  endforeach()
endfunction()

add_kept_tests(kept/node node 300 20 sanitized)
add_kept_tests(kept/files n1 300 10 sanitized)
add_kept_tests(kept/peers wire 300 5 sanitized)
add_kept_tests(kept/lines lines 900 20 plain)
# The prefix lab/ keeps the tests that are long or need a store out of the quick check.
add_kept_tests(lab/kept/s3 s3 900 20 sanitized)
add_kept_tests(lab/kept/garage garage 900 30 sanitized)
add_kept_tests(lab/kept/shared shared 900 40 sanitized)
add_kept_tests(lab/kept/removal removal 900 30 plain)
add_kept_tests(lab/kept/members members 900 30 plain)
add_kept_tests(lab/kept/recovery recovery 900 30 plain)
add_kept_tests(lab/kept/formats formats 900 15 plain)
add_kept_tests(lab/kept/setup setup.txt 900 10 plain)
add_kept_tests(lab/kept/states states 900 10 plain)
add_kept_tests(lab/kept/production production 900 20 plain)
add_kept_tests(lab/kept/verification verification 900 20 plain)
