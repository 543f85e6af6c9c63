# SPDX-License-Identifier: GPL-2.0-or-later
# The simulator links the product's libraries. Each REPLACE() in its sources diverts one function.
file(GLOB sources CONFIGURE_DEPENDS *.c)
add_executable(simulator ${sources})
target_link_libraries(simulator PRIVATE host_fixture admin commands)
set_target_properties(simulator PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests
  EXCLUDE_FROM_ALL ${REGHA_FUZZ})
if(CMAKE_C_FLAGS MATCHES "--coverage") # A weak reference alone does not link the function.
  target_link_options(simulator PRIVATE LINKER:--undefined=__gcov_dump)
endif()
foreach(source ${sources})
  regha_replace(simulator PRIVATE ${source})
endforeach()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sources})

# The virtual clock makes the results independent of the machine's speed.
add_test(NAME supervisord/simulation/seeds COMMAND simulator --count $<IF:$<BOOL:${REGHA_SANITIZE}>,12,40>)
set_tests_properties(supervisord/simulation/seeds PROPERTIES TIMEOUT 2400 LABELS "slow;computes")
# Fails early if a command calls a function that is not simulated.
add_test(NAME supervisord/simulation/commands COMMAND simulator --only --with node-addition
  --with node-removal --with key-rotation --with local-edit)
set_tests_properties(supervisord/simulation/commands PROPERTIES TIMEOUT 120 LABELS unit)
