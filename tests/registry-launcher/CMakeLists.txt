# SPDX-License-Identifier: GPL-2.0-or-later
# regha_test(PATH LIBRARY...) for each file of registry-launcher
regha_test(registry-launcher/message registry_message)
foreach(name bundle_dir bundle_paths bundle_users fsm fsm_handover gc_runner validation helper_process hook_queue listen allowlist_parse port process report restart program_runner state_file)
  regha_test(registry-launcher/${name} registry_launcher)
endforeach()
target_link_options(registry_launcher_gc_runner_test PRIVATE LINKER:--wrap=registry_supervisor_find_instance
  LINKER:--wrap=registry_bundle_selector_select LINKER:--wrap=registry_allowlist_lookup)
regha_level(root registry-launcher/bundle_dir registry-launcher/helper_process)

add_test(NAME lab/registry_go COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/go_test.py)
set_tests_properties(lab/registry_go PROPERTIES TIMEOUT 3600 SKIP_RETURN_CODE 77 LABELS "slow;plain;computes")

add_executable(registry_want want.c)
target_link_libraries(registry_want PRIVATE registry_message base strict)
set_target_properties(registry_want PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_test(NAME lab/launcher_real COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/real_test.py $<TARGET_FILE:regha-launcher> $<TARGET_FILE:registry_want>)
add_test(NAME lab/launcher_start COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/start_test.py $<TARGET_FILE:regha-launcher> $<TARGET_FILE:registry_want>)
add_test(NAME lab/launcher_handover COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/handover_test.py $<TARGET_FILE:regha-launcher> $<TARGET_FILE:registry_want>)
set_tests_properties(lab/launcher_handover PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 30)
add_test(NAME lab/launcher_programs COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/programs_test.py $<TARGET_FILE:regha-launcher> $<TARGET_FILE:registry_want>)
set_tests_properties(lab/launcher_programs PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized")
add_test(NAME lab/launcher_container COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/container_test.py $<TARGET_FILE:regha-launcher> $<TARGET_FILE:registry_want>)
set_tests_properties(lab/launcher_container PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 30)
set_tests_properties(lab/launcher_start PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized")
set_tests_properties(lab/launcher_real PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 50)
if(NOT REGHA_SANITIZE) # whose runtime the machine does not have
  add_test(NAME boot/launcher COMMAND Python3::Interpreter
    ${CMAKE_CURRENT_SOURCE_DIR}/systemd_test.py ${CMAKE_BINARY_DIR} $<TARGET_FILE:registry_want>)
  set_tests_properties(boot/launcher PROPERTIES TIMEOUT 1800 SKIP_RETURN_CODE 77 LABELS root)
endif()
# The same where pidfd_open is refused (tests/vrrp/net/refusing.c).
if(NOT REGHA_SANITIZE) # whose runtime must be the first library
  foreach(module supervisord/base/child_job supervisord/base/process registry-launcher/process)
    string(MAKE_C_IDENTIFIER ${module}_test name)
    add_test(NAME ${module}_without_pidfd COMMAND ${name})
    set_tests_properties(${module}_without_pidfd PROPERTIES TIMEOUT 120 LABELS unit
      ENVIRONMENT "LD_PRELOAD=$<TARGET_FILE:refusing>;REGHA_REFUSE=pidfd")
  endforeach()
  add_test(NAME lab/launcher_refused COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/refused_test.py
    $<TARGET_FILE:regha-launcher> $<TARGET_FILE:registry_want> $<TARGET_FILE:refusing>)
  set_tests_properties(lab/launcher_refused PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;plain")
endif()
