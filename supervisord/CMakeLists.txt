# SPDX-License-Identifier: GPL-2.0-or-later
# reghad: one library per layer, from the bottom up. Each links only lower layers.
regha_pure(supervisord policy/bundle_consensus policy/bundle_install policy/bundle_step policy/bundle_trial
  cluster/join_frame cluster/peer_status cluster/request_frame cluster/tlv
  commands/line settings/derive/endpoint_rule settings/model/requirements
  console/health/cause core/state/push_activity settings/model/cluster_state settings/model/protection
  distribution/registry_schema distribution/registry_endpoint settings/model/router_family policy/yield
  distribution/registry_version tools/admin/proxy/tar tools/setup/plan/registry/choice policy/oom/oom
  distribution/yaml_value policy/breaker policy/handover policy/hang policy/run_policy policy/failover
  policy/storage_policy policy/quorum policy/warm_up policy/operator policy/lb/lb policy/lb/evidence policy/lb/outlier
  policy/free_space policy/gc_lease policy/hook_state policy/nfs_policy policy/outdated settings/check/check
  settings/check/environment settings/check/probe keepalived/token tools/setup/model/answers settings/garage_toml
  tools/admin/shared/history tools/admin/shared/step tools/admin/garage/layout tools/setup/system/garage/config
  policy/replica tools/admin/garage/workers tools/admin/monitor/record settings/syntax/toml_edit
  settings/model/upload_cleanup
  tools/setup/model/step tools/setup/model/config tools/setup/model/minio_volumes tools/setup/system/firewall/zone tools/store/key
  policy/backup/pass policy/backup/retention policy/backup/schedule policy/backup/loss policy/backup/merge policy/backup/review
  policy/backup/file_format policy/backup/space tools/admin/revisions/deletion tools/admin/revisions/plan
  tools/admin/revisions/rule tools/admin/revisions/values policy/renewal core/filter/plan
  tools/setup/adopt/netfilter/span tools/setup/plan/plan
  tools/setup/adopt/reply tools/setup/adopt/compose/plan tools/setup/adopt/source/nginx_names
  policy/access/ledger policy/access/record policy/access/result policy/access/route policy/access/streak
  policy/check/regression policy/check/verdict policy/cache/cache tools/gc/eviction/lru
  policy/gc_schedule tools/store/manifest tools/gc/plan tools/gc/removal/revival settings/check/retention settings/check/garage settings/syntax/toml)
target_link_libraries(supervisord_pure PUBLIC probes_pure)

# regha_layer(DIRECTORY LIBRARY...): a library of the sources in DIRECTORY, except the pure ones
# and main.c. It is named after the last part of DIRECTORY.
get_target_property(pure_sources supervisord_pure SOURCES)
function(regha_layer directory)
  get_filename_component(name ${directory} NAME)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${directory}/*.c)
  list(REMOVE_ITEM sources ${pure_sources})
  list(FILTER sources EXCLUDE REGEX "/main\\.c$")
  add_library(${name} STATIC ${sources})
  target_link_libraries(${name} PUBLIC base supervisord_pure ${ARGN})
endfunction()

regha_layer(distribution PkgConfig::YAML PkgConfig::SODIUM)
regha_layer(settings certificate distribution probe_credential PkgConfig::LIBCONFIG PkgConfig::SODIUM)
regha_layer(cluster settings PkgConfig::SODIUM)
regha_layer(keepalived)
regha_layer(world keepalived settings cluster probes_pure vrrp_pure vrrp_message kernel_message registry_message)
regha_layer(bundle world probes PkgConfig::SODIUM PkgConfig::JSON)
regha_layer(console world issuer_message http_listener PkgConfig::JSON)
regha_layer(configtest console probes)
regha_layer(core configtest console bundle issuer_message issuer_token probes PkgConfig::SODIUM)
regha_layer(commands core PkgConfig::JSON)

regha_program(reghad main.c)
target_link_libraries(reghad PRIVATE commands)

# Translates keepalived.conf to regha.conf.
regha_layer(tools/import keepalived settings)
regha_program(regha-import tools/import/main.c)
target_link_libraries(regha-import PRIVATE import)

# Reads and writes a bucket or a directory in the layout of a registry.
regha_layer(tools/store s3 settings PkgConfig::SODIUM)

# Copies images between a registry's storage and a backup.
regha_layer(tools/backup gc PkgConfig::CRYPTO)

# The commands that change the configuration as root.
regha_layer(tools/admin backup bundle gc issuer_token PkgConfig::CRYPTO PkgConfig::CRYPT PkgConfig::JSON)
regha_program(regha-admin tools/admin/main.c)
target_link_libraries(regha-admin PRIVATE admin)

# reghactl setup.
regha_layer(tools/setup admin s3 PkgConfig::SYSTEMD)
regha_program(regha-setup tools/setup/main.c)
target_link_libraries(regha-setup PRIVATE setup)

# The garbage collector. Before glibc 2.34, timer_create() is in librt.
regha_layer(tools/gc cluster store rt)
regha_program(regha-gc tools/gc/main.c)
target_link_libraries(regha-gc PRIVATE gc)

add_subdirectory(issuer)
add_subdirectory(tools/ctl)
add_subdirectory(tools/init)
add_subdirectory(tools/nodelay)

# Generates the lists of regha-metrics(7); see man/CMakeLists.txt.
add_executable(regha-manual console/manual/main.c)
target_link_libraries(regha-manual PRIVATE console probes)
