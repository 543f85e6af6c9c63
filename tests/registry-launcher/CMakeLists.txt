# SPDX-License-Identifier: GPL-2.0-or-later
# regha_test(PATH LIBRARY...) for each file of registry-launcher
regha_test(registry-launcher/message registry_message)
foreach(name bundle_dir bundle_paths bundle_users fsm fsm_handover gc_runner validation helper_process hook_queue listen allowlist_parse port process report restart program_runner state_file)
  regha_test(registry-launcher/${name} registry_launcher)
endforeach()
target_link_options(registry_launcher_gc_runner_test PRIVATE LINKER:--wrap=registry_supervisor_find_instance
  LINKER:--wrap=registry_bundle_selector_select LINKER:--wrap=registry_allowlist_lookup)
regha_level(root registry-launcher/bundle_dir registry-launcher/helper_process)

# The stand-in for reghad in the Python tests of the launcher.
add_executable(registry_want want.c)
target_link_libraries(registry_want PRIVATE registry_message base strict)
set_target_properties(registry_want PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# The tests of child processes again, where pidfd_open is refused (tests/vrrp/net/refusing.c).
if(NOT REGHA_SANITIZE) # whose runtime must be the first library
  foreach(module supervisord/base/child_job supervisord/base/process registry-launcher/process)
    string(MAKE_C_IDENTIFIER ${module}_test name)
    add_test(NAME ${module}_without_pidfd COMMAND ${name})
    set_tests_properties(${module}_without_pidfd PROPERTIES TIMEOUT 120 LABELS unit
      ENVIRONMENT "LD_PRELOAD=$<TARGET_FILE:refusing>;REGHA_REFUSE=pidfd")
  endforeach()
endif()
