# SPDX-License-Identifier: GPL-2.0-or-later
# regha_test(PATH LIBRARY...) for each file of vrrp/net
regha_test(vrrp/net/message kernel_message)
regha_test(vrrp/net/nft net)
regha_test(vrrp/net/nft_query net)
regha_test(vrrp/net/announce net)
regha_test(vrrp/net/nft_elements net)
regha_test(vrrp/net/announce_frame vrrp_net_pure base)
regha_test(vrrp/net/observed vrrp_net_pure base)
regha_test(vrrp/net/announce_rate vrrp_net_pure base)
regha_test(vrrp/net/challenge_ack net)
regha_test(vrrp/net/reconcile vrrp_net_pure base)
regha_test(vrrp/net/reconcile_many vrrp_net_pure base)
regha_test(vrrp/net/device net)
regha_test(vrrp/net/link net)
regha_test(vrrp/net/saved_sysctls net)
regha_test(vrrp/net/fencing_rules net)
regha_test(vrrp/net/filter_rules net)
regha_test(vrrp/net/desired net)
regha_test(vrrp/net/breaker_rules net)
regha_test(vrrp/net/syn_hold net)
regha_test(vrrp/net/capacity vrrp_net_pure base)
# Only a net can show these; root, in namespaces of its own.
add_test(NAME lab/kernel_namespaces COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/namespaces_test.py $<TARGET_FILE:regha-net>)
set_tests_properties(lab/kernel_namespaces PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS "root;sanitized" COST 100)
add_test(NAME lab/net_breaker COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/breaker_test.py $<TARGET_FILE:regha-net>)
set_tests_properties(lab/net_breaker PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized")
# A net without what a test names.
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
add_test(NAME lab/net_admission COMMAND Python3::Interpreter
  ${CMAKE_CURRENT_SOURCE_DIR}/admission_test.py $<TARGET_FILE:regha-net>)
set_tests_properties(lab/net_admission PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77 LABELS "root;sanitized")
