# SPDX-License-Identifier: GPL-2.0-or-later
# What is shipped for other programs: alert rules, dashboard, completion.
foreach(name alerts build_packages build_release completion dashboard garage_package garage_patches garage_unit
    distribution_package first_try join_nodes preset purge scripts)
  add_test(NAME etc/${name} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py
    ${CMAKE_SOURCE_DIR})
  set_tests_properties(etc/${name} PROPERTIES TIMEOUT 600 LABELS "unit;plain")
endforeach()
set_tests_properties(etc/first_try PROPERTIES LABELS "root;plain")
set_tests_properties(etc/preset PROPERTIES SKIP_RETURN_CODE 77)
add_test(NAME etc/prefix COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/prefix_test.py
  ${CMAKE_COMMAND} ${CMAKE_BINARY_DIR})
add_test(NAME etc/rpm COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/rpm_test.py
  ${CMAKE_COMMAND} ${CMAKE_BINARY_DIR} ${CMAKE_SOURCE_DIR})
add_test(NAME etc/version COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/version_test.py
  $<TARGET_FILE:reghactl> ${CMAKE_SOURCE_DIR})
add_test(NAME etc/build_version COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/build_version_test.py
  ${CMAKE_SOURCE_DIR})
add_library(failing_sodium MODULE failing_sodium.c)
add_test(NAME etc/secrets COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/secrets_test.py
  $<TARGET_FILE_DIR:reghactl> $<TARGET_FILE:failing_sodium>)
set_tests_properties(etc/prefix etc/secrets etc/version etc/build_version PROPERTIES LABELS "unit;plain")
set_tests_properties(etc/build_release etc/garage_package etc/garage_patches PROPERTIES LABELS "slow;plain")
set_tests_properties(etc/garage_patches PROPERTIES SKIP_RETURN_CODE 77)
set_tests_properties(etc/alerts etc/rpm PROPERTIES TIMEOUT 2400 LABELS "slow;plain;computes")
set_tests_properties(etc/rpm PROPERTIES SKIP_RETURN_CODE 77)
add_test(NAME etc/nodelay COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/nodelay_test.py)
set_tests_properties(etc/nodelay PROPERTIES LABELS "unit;plain" ENVIRONMENT LD_PRELOAD=$<TARGET_FILE:garage-nodelay>)
set_property(TEST etc/completion APPEND PROPERTY ENVIRONMENT REGHA_BIN=${CMAKE_BINARY_DIR}/bin)
add_test(NAME etc/site COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/site_test.py
  ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
set_tests_properties(etc/site PROPERTIES TIMEOUT 2400 SKIP_RETURN_CODE 77 LABELS "slow;plain;computes")
