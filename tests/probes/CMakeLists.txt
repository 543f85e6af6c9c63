# SPDX-License-Identifier: GPL-2.0-or-later
# regha_test(PATH LIBRARY...) for each file of probes
foreach(file challenge echo health target_url params redis_reply reply request schedule verdict verdict_plain verdict_web outcome)
  regha_test(probes/${file} probes_pure)
endforeach()
regha_test(probes/transaction probes_pure)
regha_test(probes/credential probe_credential base)
regha_test(probes/json probe_json)
regha_test(probes/verdict_pull probes_pure probe_json)
regha_test(probes/bucket probes)
regha_test(probes/http_result probes)
regha_test(probes/http_trust probes s3)
target_link_options(probes_http_trust_test PRIVATE -Wl,--wrap=access,--wrap=curl_easy_setopt)
regha_test(probes/set probes base)
target_sources(probes_set_test PRIVATE server.c)
regha_level(slow probes/set)
# It judges how long callbacks take: other tests would be in the way.
set_tests_properties(probes/set PROPERTIES RUN_SERIAL TRUE)

# Runs the probes of the Python tests.
add_executable(probes_print print.c)
target_link_libraries(probes_print PRIVATE probes base strict)
set_target_properties(probes_print PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
