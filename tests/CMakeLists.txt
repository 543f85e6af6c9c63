# SPDX-License-Identifier: GPL-2.0-or-later
# Each directory lists the tests of the product directory with the same name. README.md explains
# the labels.
add_executable(Python3::Interpreter IMPORTED)
set_target_properties(Python3::Interpreter PROPERTIES IMPORTED_LOCATION ${CMAKE_CURRENT_SOURCE_DIR}/python)
foreach(folder supervisord/base supervisord supervisord/ctl supervisord/init vrrp vrrp/net probes registry-launcher)
  add_subdirectory(${folder})
endforeach()
add_subdirectory(etc)
add_subdirectory(fuzz)
add_subdirectory(interop)
add_subdirectory(kept)

add_test(NAME system/checker COMMAND Python3::Interpreter -B -m unittest system.checker_cases
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/boot)
set_tests_properties(system/checker PROPERTIES LABELS "unit;plain")

function(regha_lint name script)
  add_test(NAME lint/${name} COMMAND Python3::Interpreter ${CMAKE_SOURCE_DIR}/tests/lint/${script}
    ${ARGN} COMMAND_EXPAND_LISTS)
  set_tests_properties(lint/${name} PROPERTIES LABELS "unit;plain")
endfunction()
regha_lint(style style_lint.py ${CMAKE_SOURCE_DIR})
regha_lint(style_fails style_lint_test.py)
regha_lint(source_walks source_walks_test.py)
if(NOT REGHA_SANITIZE) # Sanitizers add variables to every object.
  get_property(pure_objects GLOBAL PROPERTY REGHA_PURE_OBJECTS)
  regha_lint(purity purity.py ${pure_objects})
  regha_level(slow lint/purity)
endif()
regha_lint(man man.py ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/man)
regha_lint(troubleshoot troubleshoot.py ${CMAKE_SOURCE_DIR})
regha_lint(storage_guide storage_guide.py ${CMAKE_SOURCE_DIR})
regha_lint(manual_options manual_options.py ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/bin)
regha_lint(commands commands.py ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/bin)
regha_lint(catalog catalog.py ${CMAKE_SOURCE_DIR})
regha_lint(purity_fails purity_test.py ${CMAKE_C_COMPILER})
set(keys ${CMAKE_SOURCE_DIR}/tests/golden/settings/keys.expected ${CMAKE_SOURCE_DIR}/man/regha.conf.5.md)
regha_lint(manual_keys manual_keys.py ${keys})
regha_lint(manual_keys_fails manual_keys_test.py ${keys})
regha_level(slow lint/purity_fails lint/style_fails)
regha_lint(scenarios scenarios.py ${CMAKE_SOURCE_DIR})
set_tests_properties(lint/scenarios PROPERTIES SKIP_RETURN_CODE 77)
# Debian has no actionlint, so the test exists only where that program is installed.
find_program(ACTIONLINT actionlint)
if(ACTIONLINT)
  file(GLOB workflows CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/.github/workflows/*.yml)
  add_test(NAME lint/workflows COMMAND ${ACTIONLINT} ${workflows})
  set_tests_properties(lint/workflows PROPERTIES LABELS "unit;plain")
endif()
if(NOT REGHA_SANITIZE) # Some tests do not exist under sanitizers.
  regha_lint(registered registered.py ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
endif()
regha_lint(levels levels.py ${CMAKE_CTEST_COMMAND} ${CMAKE_BINARY_DIR})
