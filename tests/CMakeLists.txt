# SPDX-License-Identifier: GPL-2.0-or-later
# Each folder's tests are listed in its mirror. In a whole check each runs as released and under
# sanitizers, but for two labels: "plain" judges time, or is of no program of ours; "sanitized" takes
# long, and a sanitizer sees more there and misses nothing that it would see without. With "computes",
# too, a test has no deadline and no timer, and only computes: it gives way to the lab.
foreach(folder supervisord/base supervisord supervisord/ctl supervisord/init vrrp vrrp/kernel probes registry-launcher)
  add_subdirectory(${folder})
endforeach()
add_subdirectory(etc)
add_subdirectory(fuzz)
add_subdirectory(interop)
add_subdirectory(kept)

function(regha_lint name script)
  add_test(NAME lint/${name} COMMAND Python3::Interpreter ${CMAKE_SOURCE_DIR}/tests/lint/${script}
    ${ARGN} COMMAND_EXPAND_LISTS)
  set_tests_properties(lint/${name} PROPERTIES LABELS plain)
endfunction()
regha_lint(style style_lint.py ${CMAKE_SOURCE_DIR})
regha_lint(style_fails style_lint_test.py)
if(NOT REGHA_FUZZ) # whose counters are variables in every object
  regha_lint(purity purity.py $<TARGET_OBJECTS:pure>)
endif()
regha_lint(man man.py ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/man/regha-metrics.7)
regha_lint(catalog catalog.py ${CMAKE_SOURCE_DIR})
regha_lint(purity_fails purity_test.py ${CMAKE_C_COMPILER})
set(keys ${CMAKE_SOURCE_DIR}/tests/golden/settings/keys.expected ${CMAKE_SOURCE_DIR}/man/regha.conf.5)
regha_lint(manual_keys manual_keys.py ${keys})
regha_lint(manual_keys_fails manual_keys_test.py ${keys})
regha_lint(build_types build_types_test.py ${CMAKE_SOURCE_DIR} ${CMAKE_C_COMPILER})
set_tests_properties(lint/build_types PROPERTIES LABELS "plain;computes")
