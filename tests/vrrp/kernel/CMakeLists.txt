# SPDX-License-Identifier: GPL-2.0-or-later
# regha_test(PATH LIBRARY...) for each file of vrrp/kernel
regha_test(vrrp/kernel/message kernel_message)
regha_test(vrrp/kernel/nft kernel)
regha_test(vrrp/kernel/nft_query kernel)
regha_test(vrrp/kernel/announce kernel)
regha_test(vrrp/kernel/nft_elements kernel)
regha_test(vrrp/kernel/announce_frame vrrp_kernel_pure base)
regha_test(vrrp/kernel/observed vrrp_kernel_pure base)
regha_test(vrrp/kernel/announce_rate vrrp_kernel_pure base)
regha_test(vrrp/kernel/challenge_ack kernel)
regha_test(vrrp/kernel/reconcile vrrp_kernel_pure base)
regha_test(vrrp/kernel/reconcile_many vrrp_kernel_pure base)
regha_test(vrrp/kernel/device kernel)
regha_test(vrrp/kernel/link kernel)
regha_test(vrrp/kernel/saved_sysctls kernel)
regha_test(vrrp/kernel/fencing_rules kernel)
regha_test(vrrp/kernel/desired kernel)
regha_test(vrrp/kernel/breaker_rules kernel)
regha_test(vrrp/kernel/syn_hold kernel)
# Only a kernel can show these; root, in namespaces of its own.
add_test(NAME lab/kernel_namespaces COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/namespaces_test.py $<TARGET_FILE:regha-net>)
set_tests_properties(lab/kernel_namespaces PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 100)
add_test(NAME lab/kernel_breaker COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/breaker_test.py $<TARGET_FILE:regha-net>)
set_tests_properties(lab/kernel_breaker PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized")
# A kernel without what a test names.
if(NOT REGHA_SANITIZE) # whose runtime must be the first library
  add_library(refusing MODULE refusing.c)
  target_link_libraries(refusing PRIVATE strict PkgConfig::NL ${CMAKE_DL_LIBS})
  add_test(NAME lab/kernel_refused COMMAND Python3::Interpreter
    ${CMAKE_CURRENT_SOURCE_DIR}/refused_test.py $<TARGET_FILE:regha-net> $<TARGET_FILE:refusing>)
  set_tests_properties(lab/kernel_refused PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;plain")
endif()
add_test(NAME lab/kernel_by_hand COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/by_hand_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(lab/kernel_by_hand PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized")
add_test(NAME lab/kernel_share COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/share_test.py $<TARGET_FILE:regha-net> lapse)
set_tests_properties(lab/kernel_share PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized")
