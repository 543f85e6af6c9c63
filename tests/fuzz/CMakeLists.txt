# SPDX-License-Identifier: GPL-2.0-or-later
# A libFuzzer target for each parser of untrusted input; needs clang and -DREGHA_FUZZ=ON.
# ctest runs a fixed number of inputs with a fixed seed, so the result does not depend on the
# machine's speed. The numbers take about 10 s per target, and 30 s for the parsers of network
# packets and of messages between processes. To search for new faults:
#   build-clang/tests/NAME_fuzz -max_total_time=3600 DIRECTORY tests/fuzz/corpus/NAME
if(NOT REGHA_FUZZ)
  return()
endif()

# regha_fuzz(NAME RUNS LIBRARY...): NAME_fuzz.c with the seeds in corpus/NAME
function(regha_fuzz name runs)
  add_executable(${name}_fuzz ${name}_fuzz.c)
  target_link_libraries(${name}_fuzz PRIVATE ${ARGN} strict)
  target_link_options(${name}_fuzz PRIVATE -fsanitize=fuzzer)
  set_target_properties(${name}_fuzz PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  add_test(NAME fuzz/${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run $<TARGET_FILE:${name}_fuzz> ${runs}
    ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  set_tests_properties(fuzz/${name} PROPERTIES TIMEOUT 2400 LABELS slow)
endfunction()

# Checks that the fuzzer finds planted off-by-one errors.
add_test(NAME fuzz/planted COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/planted_test.py
  ${CMAKE_BINARY_DIR})
set_tests_properties(fuzz/planted PROPERTIES TIMEOUT 1200 LABELS slow)

regha_fuzz(probe_plain 600000 probes_pure)
regha_fuzz(probe_request 1500000 probes_pure)
regha_fuzz(probe_transaction 100000 probes_pure)
regha_fuzz(probe_verdict 300000 probes_pure)
regha_fuzz(probe_challenge 500000 probes_pure)
regha_fuzz(probe_json 200000 probe_json)
regha_fuzz(probe_pull 500000 certificate probes_pure probe_json)
regha_fuzz(messages 200000 kernel_message vrrp_message registry_message base)
regha_fuzz(vrrp_packet 6000000 vrrp_pure)
regha_fuzz(vrrp_neighbour 2500000 vrrp_pure)
regha_fuzz(segment 2500000 vrrp_pure)
regha_fuzz(registry_yaml 40000 settings)
regha_fuzz(config_edit 40000 settings)
regha_fuzz(settings 15000 host_fixture settings)
regha_fuzz(registry_policy 1000000 registry_launcher_pure)
regha_fuzz(registry_environment 800000 supervisord_base_pure)
regha_fuzz(mountinfo 200000 supervisord_base_pure)
regha_fuzz(vrrp_peer_frame 6000000 vrrp_pure)
regha_fuzz(request_frame 150000 cluster)
regha_fuzz(retired 30000 cluster)
regha_fuzz(join 300000 admin)
regha_fuzz(cli_line 20000 base)
regha_fuzz(control_line 20000 core_fixture commands)
regha_fuzz(http_query 100000 world_fixture commands)
regha_fuzz(bundle 2500000 registry_launcher_pure)
regha_fuzz(peer_status 250000 supervisord_pure)
regha_fuzz(access 200000 supervisord_pure base)
regha_fuzz(bundle_message 2500000 core)
regha_fuzz(upstream 30000 core)
regha_fuzz(admin_tls 50000 admin)
regha_fuzz(firewall_rules 50000 setup)
regha_fuzz(old_registry 20000 setup)
regha_fuzz(issuer 200000 issuer)
regha_fuzz(garage_answer 100000 admin)
regha_fuzz(lmdb 100000 admin)
regha_fuzz(web_archive 50000 supervisord_pure)
regha_fuzz(generation 300000 admin)
regha_fuzz(garage_config 250000 supervisord_pure)
regha_fuzz(gc 250000 gc)
regha_fuzz(snapshot 100000 backup)
regha_fuzz(file_format 100000 supervisord_pure)
regha_fuzz(import 300 host_fixture settings import)
