# SPDX-License-Identifier: GPL-2.0-or-later
# Have the linker do what each REPLACE(FUNCTION) of a source says; see replace.h.
function(regha_replace target scope source)
  file(STRINGS ${source} lines REGEX "^REPLACE\\(")
  string(REGEX MATCHALL "[a-z0-9_]+" functions "${lines}")
  list(TRANSFORM functions PREPEND "-Wl,--wrap=")
  target_link_options(${target} ${scope} ${functions})
endfunction()

# A world that stands still, and a host that is the same everywhere.
add_library(world_fixture STATIC world_fixture.c)
target_compile_definitions(world_fixture PRIVATE GOLDEN_DIR="${CMAKE_SOURCE_DIR}/tests/golden")
target_link_libraries(world_fixture PUBLIC strict PkgConfig::CMOCKA vrrp_message registry_message
  probes_pure base)
regha_replace(world_fixture INTERFACE world_fixture.c)
add_library(core_fixture STATIC core_fixture.c)
target_link_libraries(core_fixture PUBLIC world_fixture core)
regha_replace(core_fixture INTERFACE core_fixture.c)
add_library(host_fixture STATIC host_fixture.c)
target_link_libraries(host_fixture PUBLIC settings)
add_subdirectory(simulation)

foreach(floor policy distribution settings import cluster world bundle console configtest core commands)
  file(GLOB tests CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR}/tests ${floor}/*_test.c)
  foreach(test ${tests})
    string(REGEX REPLACE "_test.c$" "" path ${test})
    if(NOT path MATCHES "property$")
      file(STRINGS ${CMAKE_SOURCE_DIR}/tests/${test} fixtures REGEX "^#include \"tests/supervisord/.*_fixture.h\"")
      string(REGEX MATCHALL "[a-z]+_fixture" fixtures "${fixtures}")
      regha_test(${path} ${fixtures} commands import PkgConfig::JSON)
      string(MAKE_C_IDENTIFIER ${path}_test target)
      regha_replace(${target} PRIVATE ${CMAKE_SOURCE_DIR}/tests/${test})
    endif()
  endforeach()
endforeach()
regha_level(slow supervisord/bundle/replication supervisord/policy/bundle_consensus)
set_property(TEST supervisord/bundle/replication supervisord/policy/bundle_consensus APPEND PROPERTY LABELS sanitized)
regha_level(root supervisord/commands/control)
# world_fixture calls into commands, which these tests do not pull in by themselves.
foreach(name lb_outliers lb_ports probe_image)
  target_link_options(supervisord_core_${name}_test PRIVATE -Wl,--undefined=command_register_names_for_metrics)
endforeach()
target_sources(supervisord_core_maintenance_query_test PRIVATE ${CMAKE_SOURCE_DIR}/tests/probes/server.c)
add_test(NAME supervisord/console/page COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/console/page_test.py ${CMAKE_SOURCE_DIR}/tests/golden/page.html)
set_tests_properties(supervisord/console/page PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "slow;plain")
add_test(NAME lab/registry_forms COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/settings/forms_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(lab/registry_forms PROPERTIES TIMEOUT 1200 SKIP_RETURN_CODE 77 LABELS "root;plain" COST 40)
add_test(NAME lab/registry_storage COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/settings/storage_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(lab/registry_storage PROPERTIES TIMEOUT 1200 SKIP_RETURN_CODE 77 LABELS "root;plain" COST 30)
regha_test(supervisord/admin/ca admin)
regha_test(supervisord/admin/cache admin)
regha_test(supervisord/admin/certbot admin)
regha_test(supervisord/admin/htpasswd admin)
regha_test(supervisord/admin/import admin)
regha_test(supervisord/admin/intent admin)
regha_test(supervisord/issuer/grant supervisord_issuer_pure)
regha_test(supervisord/issuer/forwarded issuer)
regha_test(supervisord/issuer/login issuer)
add_test(NAME supervisord/issuer/browser COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/issuer/browser_test.py ${CMAKE_BINARY_DIR}/bin --short)
set_tests_properties(supervisord/issuer/browser PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;plain")
add_test(NAME supervisord/issuer/check COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/issuer/check_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(supervisord/issuer/check PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;plain")
add_test(NAME supervisord/issuer/program COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/issuer/program_test.py ${CMAKE_BINARY_DIR}/bin --short)
set_tests_properties(supervisord/issuer/program PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;sanitized")
add_test(NAME supervisord/admin/tls COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/admin/tls_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(supervisord/admin/tls PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized")
add_test(NAME supervisord/admin/files COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/admin/files_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(supervisord/admin/files PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized")
regha_test(supervisord/admin/join_file admin)
regha_test(supervisord/admin/ticket admin)
regha_test(supervisord/admin/shared admin)
regha_test(supervisord/admin/descent admin)
regha_test(supervisord/admin/revisions admin)
regha_test(supervisord/admin/step admin)
regha_test(supervisord/admin/outcome admin)
regha_test(supervisord/admin/layout admin)
regha_test(supervisord/admin/workers admin)
regha_test(supervisord/admin/block_errors admin)
regha_replace(supervisord_admin_block_errors_test PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/admin/block_errors_test.c)
regha_test(supervisord/admin/monitor admin)
regha_replace(supervisord_admin_monitor_test PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/admin/monitor_test.c)
regha_level(slow supervisord/admin/monitor)
set_property(TEST supervisord/admin/monitor APPEND PROPERTY LABELS sanitized)
regha_test(supervisord/admin/monitor_disk admin)
regha_test(supervisord/admin/monitor_record admin)
regha_test(supervisord/admin/monitor_space admin)
regha_test(supervisord/setup/garage admin)
regha_test(supervisord/setup/metadata setup)
regha_test(supervisord/setup/step setup)
regha_test(supervisord/setup/plan setup)
add_test(NAME supervisord/setup/planning COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/planning_test.py ${CMAKE_BINARY_DIR})
set_tests_properties(supervisord/setup/planning PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "slow;plain")
regha_test(supervisord/setup/filter setup)
add_executable(port_filter_print setup/port_filter_print.c)
target_link_libraries(port_filter_print PRIVATE setup strict)
set_target_properties(port_filter_print PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_test(NAME lab/setup_port_filter COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/port_filter_test.py $<TARGET_FILE:port_filter_print>)
set_tests_properties(lab/setup_port_filter PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 5)
regha_test(supervisord/setup/firewalld setup)
regha_test(supervisord/setup/source setup)
regha_test(supervisord/setup/compose setup)
regha_test(supervisord/setup/setup setup)
target_compile_definitions(supervisord_setup_setup_test PRIVATE
  EXAMPLE="${CMAKE_SOURCE_DIR}/etc/registry-minio.yml")
add_test(NAME lab/setup COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/program_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(lab/setup PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 60)
add_test(NAME lab/setup_stores COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/stores_test.py ${CMAKE_BINARY_DIR}/bin garage)
set_tests_properties(lab/setup_stores PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 10)
add_test(NAME lab/setup_ceph COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/s3_stores_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(lab/setup_ceph PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 10)
add_test(NAME lab/setup_defaults COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/defaults_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(lab/setup_defaults PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;plain" COST 15)
add_test(NAME lab/setup_tuning COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/tuning_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(lab/setup_tuning PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 5)
add_test(NAME lab/setup_names COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/names_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(lab/setup_names PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 5)
add_test(NAME lab/setup_adoption COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/adoption_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(lab/setup_adoption PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 5)
add_test(NAME lab/setup_switch COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/switch_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(lab/setup_switch PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 30)
add_test(NAME lab/setup_actions COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/actions_test.py ${CMAKE_BINARY_DIR} --short)
set_tests_properties(lab/setup_actions PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;plain" COST 15)
add_test(NAME lab/setup_first_day COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/first_day_test.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(lab/setup_first_day PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 5)
add_test(NAME lab/setup_with_a_join_file COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/cluster_test.py ${CMAKE_BINARY_DIR}/bin with_a_join_file)
set_tests_properties(lab/setup_with_a_join_file PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;plain" COST 50)


regha_test(supervisord/backup/parts store)
add_executable(copier_driver backup/copier_driver.c)
target_link_libraries(copier_driver PRIVATE backup strict)
regha_replace(copier_driver PRIVATE backup/copier_driver.c)
set_target_properties(copier_driver PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

regha_test(supervisord/gc/revival gc)
foreach(path admin/shifted_clock gc/bad_sectors gc/intercept random_delays setup/kill_after_action setup/keep_groups)
  get_filename_component(name ${path} NAME)
  add_library(${name} MODULE ${path}.c)
  target_compile_options(${name} PRIVATE -Wall -Wextra -Werror)  # `strict` is for executables
  target_compile_definitions(${name} PRIVATE _GNU_SOURCE)
  set_target_properties(${name} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endforeach()
target_link_libraries(intercept PRIVATE ${CMAKE_DL_LIBS})
target_link_libraries(random_delays PRIVATE ${CMAKE_DL_LIBS})
add_executable(store_driver gc/store_driver.c)
target_link_libraries(store_driver PRIVATE store distribution strict)
set_target_properties(store_driver PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# What is promised under random evidence; and that each promise would be missed.
foreach(path policy/bundle policy/policy)
  string(MAKE_C_IDENTIFIER supervisord/${path}_property_test name)
  add_executable(${name} ${path}_property_test.c)
  target_link_libraries(${name} PRIVATE supervisord_pure base strict)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  add_test(NAME supervisord/${path}_property COMMAND ${name})
  set_tests_properties(supervisord/${path}_property PROPERTIES TIMEOUT 2400 LABELS "slow;sanitized;computes")
endforeach()
