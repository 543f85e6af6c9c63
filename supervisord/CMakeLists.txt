# SPDX-License-Identifier: GPL-2.0-or-later
# reghad: one library per layer, from the bottom up. Each links only lower layers.
regha_pure(supervisord policy/bundle_consensus policy/bundle_step policy/bundle_trial
  cluster/join_frame cluster/peer_status cluster/request_frame commands/line settings/derive/endpoint_rule
  distribution/registry_schema distribution/registry_endpoint settings/model/router_family
  distribution/yaml_value policy/breaker policy/handover policy/run_policy policy/failover
  policy/storage_policy policy/warm_up policy/operator policy/lb policy/lb_evidence policy/lb_outlier
  policy/hook_state settings/check/check
  settings/check/environment settings/check/probe import/token setup/answers setup/store_garage
  setup/config setup/minio_volumes gc/key
  gc/manifest gc/plan settings/check/retention)
target_link_libraries(supervisord_pure PUBLIC probes_pure)

# The part of import/ that reghad needs to parse keepalived.conf and find its VRIDs.
set(reader import/expand.c import/host.c import/diag.c
  import/other_daemon.c import/text.c import/tree.c)
list(TRANSFORM reader PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
add_library(import_reader STATIC ${reader})
target_link_libraries(import_reader PUBLIC base supervisord_pure)

# regha_layer(DIRECTORY LIBRARY...): a library of the sources in DIRECTORY that no other library has.
get_target_property(elsewhere supervisord_pure SOURCES)
list(APPEND elsewhere ${reader} ${CMAKE_CURRENT_SOURCE_DIR}/import/main.c
  ${CMAKE_CURRENT_SOURCE_DIR}/setup/main.c ${CMAKE_CURRENT_SOURCE_DIR}/setup/tcp_probe.c)
list(APPEND elsewhere ${CMAKE_CURRENT_SOURCE_DIR}/gc/main.c ${CMAKE_CURRENT_SOURCE_DIR}/gc/message.c)
list(APPEND elsewhere ${CMAKE_CURRENT_SOURCE_DIR}/console/manual/main.c)
list(APPEND elsewhere ${CMAKE_CURRENT_SOURCE_DIR}/admin/main.c)
function(regha_layer directory)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${directory}/*.c)
  list(REMOVE_ITEM sources ${elsewhere})
  add_library(${directory} STATIC ${sources})
  target_link_libraries(${directory} PUBLIC base supervisord_pure ${ARGN})
endfunction()

regha_layer(distribution PkgConfig::YAML PkgConfig::SODIUM)
regha_layer(settings distribution probe_credential PkgConfig::LIBCONFIG PkgConfig::SODIUM)
regha_layer(cluster settings PkgConfig::SODIUM)
# The part of setup/ that reghad links.
add_library(setup_reach STATIC setup/tcp_probe.c)
target_link_libraries(setup_reach PUBLIC base)
# The part of gc/ that reghad links.
add_library(gc_message STATIC gc/message.c)
target_link_libraries(gc_message PUBLIC base)
regha_layer(world gc_message import_reader settings cluster probes_pure vrrp_pure vrrp_message kernel_message registry_message)
regha_layer(bundle world probes PkgConfig::SODIUM)
regha_layer(console world PkgConfig::JSON PkgConfig::MICROHTTPD)
regha_layer(configtest console probes setup_reach)
regha_layer(core configtest console bundle probes PkgConfig::SODIUM)
regha_layer(commands core PkgConfig::JSON)

regha_program(reghad main.c)
target_link_libraries(reghad PRIVATE commands)

# Translates keepalived.conf to regha.conf.
regha_layer(import import_reader settings)
regha_program(regha-import import/main.c)
target_link_libraries(regha-import PRIVATE import)

# The commands that change the configuration as root.
regha_layer(admin bundle PkgConfig::CRYPTO PkgConfig::CRYPT PkgConfig::JSON)
regha_program(regha-admin admin/main.c)
target_link_libraries(regha-admin PRIVATE admin)

# reghactl setup.
regha_layer(setup admin setup_reach s3)
regha_program(regha-setup setup/main.c)
target_link_libraries(regha-setup PRIVATE setup)

# The garbage collector. Before glibc 2.34, timer_create() is in librt.
regha_layer(gc gc_message distribution s3 rt)
regha_program(regha-gc gc/main.c)
target_link_libraries(regha-gc PRIVATE gc)

# Generates the lists of regha-metrics(7); see man/CMakeLists.txt.
add_executable(regha-manual console/manual/main.c)
target_link_libraries(regha-manual PRIVATE console probes)
