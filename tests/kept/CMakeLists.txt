# SPDX-License-Identifier: GPL-2.0-or-later
# What former commits stored and what programs rely on, and that this build still has it: CONTRIBUTING.md.
add_test(NAME kept/programs COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/programs_test.py ${CMAKE_SOURCE_DIR} $<TARGET_FILE_DIR:reghad>)
set_tests_properties(kept/programs PROPERTIES LABELS unit)
foreach(name node files peers)
  add_test(NAME kept/${name} COMMAND Python3::Interpreter
    ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py ${CMAKE_BINARY_DIR})
  set_tests_properties(kept/${name} PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized")
endforeach()
set_tests_properties(kept/node PROPERTIES COST 40)
# The prefix lab/ keeps this test, which needs MinIO, out of the quick check.
add_test(NAME lab/kept/s3 COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/s3_test.py ${CMAKE_BINARY_DIR})
set_tests_properties(lab/kept/s3 PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 20)
