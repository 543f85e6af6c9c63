# SPDX-License-Identifier: GPL-2.0-or-later
# Targets of libFuzzer, one for each decoder of foreign bytes. With -DREGHA_FUZZ=ON (clang) ctest
# runs each for a few seconds, and a minute each of those that anybody on the network can write to or
# that pass between processes, from its seeds, each time in the same order, so that a check can be
# repeated; to run one for hours, in another order:
#   build-clang/tests/NAME_fuzz -max_total_time=3600 FOLDER tests/fuzz/corpus/NAME
if(NOT REGHA_FUZZ)
  return()
endif()

set(for_a_minute vrrp_packet vrrp_peer_frame messages bundle_message request_frame)

# regha_fuzz(NAME LIBRARY...): NAME_fuzz.c with the seeds in corpus/NAME
function(regha_fuzz name)
  set(found ${CMAKE_CURRENT_BINARY_DIR}/corpus/${name})
  file(MAKE_DIRECTORY ${found})
  add_executable(${name}_fuzz ${name}_fuzz.c)
  target_link_libraries(${name}_fuzz PRIVATE ${ARGN} strict)
  target_link_options(${name}_fuzz PRIVATE -fsanitize=fuzzer)
  set_target_properties(${name}_fuzz PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  set(seconds 10)
  if(name IN_LIST for_a_minute)
    set(seconds 60)
  endif()
  add_test(NAME fuzz/${name} COMMAND ${name}_fuzz -seed=1 -max_total_time=${seconds} -rss_limit_mb=1024
    -artifact_prefix=${CMAKE_CURRENT_BINARY_DIR}/ ${found}
    ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  set_tests_properties(fuzz/${name} PROPERTIES TIMEOUT 300 COST ${seconds} LABELS slow)
endfunction()

# That a mistake of one byte is found at all, in time.
add_test(NAME fuzz/planted COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/planted_test.py
  ${CMAKE_BINARY_DIR})
set_tests_properties(fuzz/planted PROPERTIES TIMEOUT 1200 LABELS slow)

regha_fuzz(probe_plain probes_pure)
regha_fuzz(probe_request probes_pure)
regha_fuzz(probe_verdict probes_pure)
regha_fuzz(probe_challenge probes_pure)
regha_fuzz(probe_json probe_json)
regha_fuzz(probe_pull probes_pure probe_json)
regha_fuzz(messages kernel_message vrrp_message registry_message base)
regha_fuzz(vrrp_packet vrrp_pure)
regha_fuzz(vrrp_neighbour vrrp_pure)
regha_fuzz(segment vrrp_pure)
regha_fuzz(registry_yaml settings)
regha_fuzz(config_edit settings)
regha_fuzz(settings host_fixture settings)
regha_fuzz(registry_policy registry_launcher_pure)
regha_fuzz(registry_environment supervisord_base_pure)
regha_fuzz(vrrp_peer_frame vrrp_pure)
regha_fuzz(request_frame cluster)
regha_fuzz(join admin)
regha_fuzz(control_line core_fixture commands)
regha_fuzz(http_query world_fixture commands)
regha_fuzz(bundle supervisord_base_pure)
regha_fuzz(peer_status supervisord_pure)
regha_fuzz(bundle_message core)
regha_fuzz(admin_tls admin)
regha_fuzz(generation admin)
regha_fuzz(garage_config supervisord_pure)
regha_fuzz(gc gc)
regha_fuzz(import host_fixture settings import)
